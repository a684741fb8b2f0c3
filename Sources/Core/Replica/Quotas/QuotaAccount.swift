import EtcdBase
import MVCC

/// Keys, and the bytes of keys and values. Negative for what a write frees.
package struct QuotaAmount: Sendable {
    package var keys: Int64 = 0
    package var bytes: Int64 = 0

    static func += (sum: inout QuotaAmount, other: QuotaAmount) { (sum.keys, sum.bytes) = (sum.keys + other.keys, sum.bytes + other.bytes) }
    static func -= (sum: inout QuotaAmount, other: QuotaAmount) { (sum.keys, sum.bytes) = (sum.keys - other.keys, sum.bytes - other.bytes) }
    static func + (a: QuotaAmount, b: QuotaAmount) -> QuotaAmount { QuotaAmount(keys: a.keys + b.keys, bytes: a.bytes + b.bytes) }
}

/// What the metrics show of one quota.
package struct QuotaReport: Sendable {
    /// As `QuotaRule.readable` writes it.
    package let prefix: String
    package var rule: QuotaRule
    /// What the applied entries have left under the prefix. The bytes are too few while they are being counted.
    package var used = QuotaAmount()
    /// Writes that this member has refused.
    package var refusals: UInt64 = 0

    package var isExceeded: Bool { used.keys > rule.keys ?? .max || used.bytes > rule.bytes ?? .max }
}

/// One prefix with a quota: what it holds, what is on its way there, and whether a further write fits. Owned by the replica's thread.
final class QuotaAccount {
    let prefix: [UInt8]
    var report: QuotaReport
    /// The bytes of the keys before this one are counted. Nil: those of all keys are.
    var uncounted: [UInt8]?
    /// So long writes wait for the end of the count. Afterwards they are judged by what is counted so far.
    var countAwaitedUntil = Instant.distantFuture

    /// The whole size of the puts that this member has proposed and not applied. What they replace may be deleted before them.
    var reserved = QuotaAmount()
    /// Writes wait until nothing is reserved. Later ones line up behind them, or that moment might never come.
    var hasWaiters = false
    /// The most that the prefix should hold after the transaction in flight that `needsFreedRoom`.
    var foreseen: QuotaAmount?
    /// A transaction took other branches than were foreseen, and has left the prefix above its limit. A client could repeat that without end.
    var wasMisjudged = false
    /// Of the request that is being judged.
    var demand = Demand()
    var nextWarning: Instant?

    /// What the puts of one request would add.
    struct Demand {
        /// If it were applied now.
        var growth = QuotaAmount()
        /// If all branches of a transaction ran, and freed nothing.
        var growthMax = QuotaAmount()
        /// If, besides, none of the keys existed.
        var whole = QuotaAmount()
    }

    /// With room for fewer further writes of the same size, a member makes sure that its numbers are up to date.
    private static let nearWrites: Int64 = 16

    init(prefix: [UInt8], rule: QuotaRule) {
        self.prefix = prefix
        report = QuotaReport(prefix: QuotaRule.readable(prefix), rule: rule)
    }

    func covers(_ key: RawSpan) -> Bool {
        let prefix = prefix
        return key.begins(with: prefix.rawSpan)
    }

    // MARK: Judging

    /// Whether `growth` raises a number that, with `others`, then is above its limit. What raises none fits even where a limit is exceeded.
    private func overflows(_ growth: QuotaAmount, with others: QuotaAmount = QuotaAmount()) -> Bool {
        let total = report.used + others + growth
        return growth.keys > 0 && total.keys > report.rule.keys ?? .max || growth.bytes > 0 && total.bytes > report.rule.bytes ?? .max
    }

    var refusesDemand: Bool { overflows(demand.growth) }

    var isNearLimit: Bool {
        let growth = demand.growthMax
        return overflows(growth, with: QuotaAmount(keys: growth.keys * Self.nearWrites, bytes: growth.bytes * Self.nearWrites))
    }

    /// Whether the demand fits depends on what the proposals in flight come to.
    var dependsOnReserved: Bool { reserved.keys > 0 && overflows(demand.growthMax, with: reserved) }

    /// The demand fits only because a transaction frees room, or leaves a branch out. A later overwrite could take the same room again.
    var needsFreedRoom: Bool { overflows(demand.growthMax) }

    /// Nothing is reserved any more.
    func compareWithForeseen() {
        guard let foreseen = foreseen.take() else { return }
        var surplus = report.used
        surplus -= foreseen
        let rule = report.rule
        if surplus.keys > 0 && report.used.keys > rule.keys ?? .max || surplus.bytes > 0 && report.used.bytes > rule.bytes ?? .max {
            wasMisjudged = true
        }
    }

    func awaitsCount(now: Instant) -> Bool { uncounted != nil && report.rule.bytes != nil && now < countAwaitedUntil }

    /// Requires `refusesDemand`.
    var refusal: String {
        let isKeys = overflows(QuotaAmount(keys: demand.growth.keys))
        return "\(usage(inKeys: isKeys)), and the write would add \(isKeys ? demand.growth.keys : demand.growth.bytes)"
    }

    /// The same without numbers, for a user who may not read the whole prefix.
    var briefRefusal: String { "\"\(report.prefix)\" has no room for more \(overflows(QuotaAmount(keys: demand.growth.keys)) ? "keys" : "bytes")" }

    /// Requires `report.isExceeded`.
    var excess: String { usage(inKeys: report.used.keys > report.rule.keys ?? .max) }

    private func usage(inKeys: Bool) -> String {
        let (unit, used, limit) = inKeys ? ("key", report.used.keys, report.rule.keys) : ("byte", report.used.bytes, report.rule.bytes)
        return "\"\(report.prefix)\" holds \(used) \(unit)\(used == 1 ? "" : "s"), its limit is \(limit ?? 0)"
    }

    // MARK: Counting

    /// The keys are known at once. The bytes follow in slices.
    func beginCount(in store: borrowing Store, awaitedUntil: Instant) {
        let rules = QuotaRule.keyPrefix.starts(with: prefix) ? store.countKeys(withPrefix: QuotaRule.keyPrefix) : 0
        let keys = prefix.starts(with: QuotaRule.keyPrefix) ? 0 : store.countKeys(withPrefix: prefix) - rules
        report.used = QuotaAmount(keys: Int64(keys))
        uncounted = keys == 0 ? nil : prefix
        countAwaitedUntil = awaitedUntil
    }

    /// Counts further keys. `keysLeft` is reduced by one for each, and by more for a long one, whose row may have to be read.
    func continueCount(in store: borrowing Store, keysLeft: inout Int) {
        guard let start = uncounted.take() else { return }
        let toTheEnd: [UInt8] = [0]
        store.visitKeys(from: start.rawSpan, rangeEnd: toTheEnd.rawSpan) { key, _, length in
            guard covers(key) else { return false }
            guard keysLeft > 0 else {
                uncounted = key.array
                return false
            }
            keysLeft -= 1
            guard let length, !QuotaRule.isRuleKey(key) else { return true }
            report.used.bytes += Int64(key.byteCount + length)
            keysLeft -= key.byteCount >> 7 + length >> 11
            return true
        }
    }

    /// A key was written or deleted. The count finds the present size of a key that it has yet to reach.
    func note(_ change: QuotaAmount, of key: RawSpan) {
        report.used.keys += change.keys
        if let uncounted, uncounted.compare(key) <= 0 { return }
        report.used.bytes += change.bytes
    }
}
