import EtcdBase
import EtcdWire
import MVCC

/// The quotas on prefixes: reads their rules from the store, and keeps their usage up to date as entries are applied. Owned by the replica's thread.
///
/// Nothing here is replicated or stored, and nothing has an influence on what an entry does. `PrefixQuotas` judges writes before they are
/// proposed. The rules' own keys count for no quota, so that a limit can always be raised.
struct QuotaLedger {
    private(set) var table = QuotaTable()
    /// The rules as they were last read, by prefix. Nil for an invalid one.
    private var known: [[UInt8]: (row: Revision, account: QuotaAccount?)] = [:]
    /// Those whose bytes are still being counted. The last is counted first.
    private var counting: [QuotaAccount] = []
    private let countPatience: Interval

    /// For the log.
    private var warnings: [String] = []
    private var warningsOfInterval: (count: Int, until: Instant)?

    /// Less than a millisecond: the index knows the lengths of all but very long keys and values.
    private static let keysPerTurn = 5000
    /// After a larger deletion the rest of the prefix is counted again in slices, since each deleted row would have to be read now.
    private static let deletionsMax = 10_000
    private static let warningInterval = Interval.seconds(60)
    private static let warningsPerInterval = 20

    /// `countPatience`: how long writes wait for a count.
    init(countPatience: Interval) { self.countPatience = countPatience }

    /// Whether the next turn should follow at once.
    var isCounting: Bool { !counting.isEmpty }

    var reports: [QuotaReport] { table.accounts.map(\.report) }

    // MARK: Rules

    /// After a start, and after a snapshot has replaced the store.
    mutating func rebuild(from store: borrowing Store, now: Instant) {
        readRules(from: store, now: now)
        for account in table.accounts { beginCount(account, in: store, now: now) }
    }

    private mutating func readRules(from store: borrowing Store, now: Instant) {
        var (former, accounts) = (known, [QuotaAccount]())
        known = [:]
        let (start, toTheEnd) = (QuotaRule.keyPrefix, [UInt8(0)])
        store.visitKeys(from: start.rawSpan, rangeEnd: toTheEnd.rawSpan) { key, row, _ in
            guard QuotaRule.isRuleKey(key) else { return false }
            guard let row else { return true }
            guard known.count < QuotaRule.countMax else {
                warn(
                    "there are more than \(QuotaRule.countMax) prefix quotas, and those beyond this limit have no effect; see etcdctl quota list",
                    now: now)
                return false
            }
            let prefix = Array(key.array.dropFirst(QuotaRule.keyPrefix.count))
            let earlier = former.removeValue(forKey: prefix)
            let account = earlier?.row == row ? earlier?.account : read(key, prefix, at: row, into: earlier?.account, store, now: now)
            known[prefix] = (row, account)
            if let account { accounts.append(account) }
            return true
        }
        for account in table.accounts where known[account.prefix]?.account !== account {
            (account.uncounted, account.hasWaiters) = (nil, false)
            warn("the prefix \"\(account.report.prefix)\" has no quota any more", now: now)
        }
        table = QuotaTable(accounts)
    }

    /// A prefix whose rule changes keeps its account. Only a Go member accepts an invalid rule.
    private mutating func read(
        _ key: RawSpan, _ prefix: [UInt8], at row: Revision, into earlier: QuotaAccount?, _ store: borrowing Store, now: Instant
    ) -> QuotaAccount? {
        let value = store.copyValue(at: row)
        let rule: QuotaRule
        do throws(QuotaRule.Fault) { rule = try QuotaRule(key: key, value: value.span) } catch {
            warn(QuotaRule.explain(error, key: key), now: now)
            return nil
        }
        let account = earlier ?? QuotaAccount(prefix: prefix, rule: rule)
        (account.report.rule, account.nextWarning, account.wasMisjudged) = (rule, nil, false)
        if earlier == nil { beginCount(account, in: store, now: now) }
        warnIfExceeded(account, now: now)
        return account
    }

    // MARK: Usage

    /// Takes in the changes from `first` on. To be called right after they were applied, before a compaction can remove the rows that they replace.
    /// Returns whether rules have changed.
    mutating func note(_ changes: borrowing ChangeSet, from first: Int, in store: borrowing Store, now: Instant) -> Bool {
        var (haveRulesChanged, deletions) = (false, 0)
        var toRecount: Set<Int> = []
        let bytes = changes.bytes.span
        for position in first..<changes.changes.count {
            let change = changes.changes[position]
            let key = bytes.subscripted(change.key)
            guard !QuotaRule.isRuleKey(key) else {
                haveRulesChanged = true
                continue
            }
            guard !table.isEmpty, let innermost = table.innermost(key) else { continue }
            if change.isDelete { deletions += 1 }
            if change.isDelete, deletions > Self.deletionsMax {
                toRecount.insert(innermost)
            } else {
                note(Self.growth(by: change, bytes, store), of: key, from: innermost, now: now)
            }
        }
        if !toRecount.isEmpty {
            let table = table
            for innermost in toRecount { table.forEach(from: innermost) { beginCount($0, in: store, now: now) } }
        }
        if haveRulesChanged { readRules(from: store, now: now) }
        return haveRulesChanged
    }

    private static func growth(by change: ChangeSet.Change, _ bytes: RawSpan, _ store: borrowing Store) -> QuotaAmount {
        var growth = QuotaAmount()
        if let previous = change.previous { growth -= QuotaAmount(keys: 1, bytes: Int64(change.key.count + store.valueLength(at: previous))) }
        if !change.isDelete, let row = try? Mvccpb.KeyValue.View(decoding: bytes.subscripted(change.kv)) {
            growth += QuotaAmount(keys: 1, bytes: Int64(change.key.count + row.value.count))
        }
        return growth
    }

    private mutating func note(_ growth: QuotaAmount, of key: RawSpan, from innermost: Int, now: Instant) {
        var isExceeded = false
        table.forEach(from: innermost) { account in
            account.note(growth, of: key)
            if account.report.isExceeded { isExceeded = true }
        }
        guard isExceeded, growth.bytes > 0 else { return }
        let table = table
        table.forEach(from: innermost) { warnIfExceeded($0, now: now) }
    }

    private mutating func beginCount(_ account: QuotaAccount, in store: borrowing Store, now: Instant) {
        let wasCounting = account.uncounted != nil
        account.beginCount(in: store, awaitedUntil: now + countPatience)
        if !wasCounting { counting.append(account) }
    }

    /// One slice of the counts. Returns whether one has ended.
    mutating func continueCounts(in store: borrowing Store, now: Instant) -> Bool {
        var (keysLeft, hasEnded) = (Self.keysPerTurn, false)
        while keysLeft > 0, let account = counting.popLast() {
            account.continueCount(in: store, keysLeft: &keysLeft)
            // They take turns, so that a small prefix does not wait for a large one.
            guard account.uncounted == nil else {
                counting.insert(account, at: 0)
                break
            }
            if known[account.prefix]?.account === account { warnIfExceeded(account, now: now) }
            hasEnded = true
        }
        return hasEnded
    }

    // MARK: Warnings

    mutating func moveWarnings(to log: inout [String]) { if !warnings.isEmpty { log += exchange(&warnings, with: []) } }

    private mutating func warnIfExceeded(_ account: QuotaAccount, now: Instant) {
        guard account.report.isExceeded, isWarningDue(account, now: now) else { return }
        let effect = account.report.rule.onlyWarns ? "this quota only warns" : "writes that add to it are refused"
        warn("prefix quota exceeded: \(account.excess); \(effect)", now: now)
    }

    mutating func noteRefusal(by account: QuotaAccount, now: Instant) {
        account.report.refusals += 1
        guard isWarningDue(account, now: now) else { return }
        warn("a prefix quota has refused a write (\(account.report.refusals) so far): \(account.refusal)", now: now)
    }

    private func isWarningDue(_ account: QuotaAccount, now: Instant) -> Bool {
        if let next = account.nextWarning, now < next { return false }
        account.nextWarning = now + Self.warningInterval
        return true
    }

    private mutating func warn(_ text: String, now: Instant) {
        let (earlier, until) = warningsOfInterval.flatMap { now < $0.until ? $0 : nil } ?? (0, now + Self.warningInterval)
        let count = earlier + 1
        warningsOfInterval = (count, until)
        if count <= Self.warningsPerInterval { warnings.append(text) }
        if count == Self.warningsPerInterval { warnings.append("further warnings about prefix quotas are suppressed for up to a minute") }
    }
}

extension QuotaRule {
    static func explain(_ fault: Fault, key: RawSpan) -> String {
        let name = readable(Array(key.array.prefix(keyPrefix.count + prefixBytesMax)))
        return "the key \"\(name)\" is no valid prefix quota: \(fault); use etcdctl quota set"
    }
}
