import EtcdBase
import EtcdNetwork

/// The members that a gateway passes connections on to, and which of them gets the next one.
///
/// Among those that can be reached and are fit, the lowest priority number comes first, and within it the weights decide (RFC 2782). Members without
/// weights take turns. Does no I/O.
struct TunnelTargets {
    private struct Target {
        let record: ServiceRecord
        var isReachable = true
        /// Nil as long as the members cannot be asked.
        var isFit: Bool?
        /// A slow member keeps its connections, but gets new ones only if no faster member is fit.
        var isSlow: Bool = false
    }

    private var targets: [Target]
    private var turn = 0
    private var random: RandomSource

    init(_ records: [ServiceRecord], seed: UInt64) {
        targets = records.map { Target(record: $0) }
        random = RandomSource(seed: seed)
    }

    var records: [ServiceRecord] { targets.map(\.record) }
    var unreachable: [ServiceRecord] { targets.filter { !$0.isReachable }.map(\.record) }

    /// True if that changes what was known.
    mutating func set(_ record: ServiceRecord, isReachable: Bool) -> Bool {
        guard let index = targets.firstIndex(where: { $0.record == record }), targets[index].isReachable != isReachable else { return false }
        targets[index].isReachable = isReachable
        return true
    }

    mutating func set(_ record: ServiceRecord, isFit: Bool, isSlow: Bool = false) {
        for index in targets.indices where targets[index].record == record {
            targets[index].isFit = isFit
            targets[index].isSlow = isSlow
        }
    }

    /// Whether a connection to this member should end: it is unfit or no longer listed, and another is known to be fit.
    func hasBetter(than record: ServiceRecord) -> Bool {
        let fit: [Target] = targets.filter { $0.isFit == true }
        return fit.contains(where: \.isReachable) && !fit.contains { $0.record.target == record.target && $0.record.port == record.port }
    }

    /// Replaces the members; what is known of those that stay is kept.
    mutating func replace(with records: [ServiceRecord]) {
        targets = records.map { record in targets.first { $0.record == record } ?? Target(record: record) }
    }

    /// The member for a connection that `tried` could not take. Those that were unfit or unreachable come last: they may be back.
    mutating func next(after tried: [ServiceRecord]) -> ServiceRecord? {
        let left = targets.filter { !tried.contains($0.record) }
        let reachable = left.filter(\.isReachable)
        let fit: [Target] = reachable.filter { $0.isFit != false }
        return choose(([fit.filter { !$0.isSlow }, fit, reachable].first { !$0.isEmpty } ?? left).map(\.record))
    }

    private mutating func choose(_ records: [ServiceRecord]) -> ServiceRecord? {
        guard let first = records.map(\.priority).min() else { return nil }
        let candidates = records.filter { $0.priority == first }
        let total = candidates.reduce(0) { $0 + Int($1.weight) }
        // Beside others with weights, a member of weight 0 gets very few connections.
        let unweighted = candidates.filter { $0.weight == 0 }
        if total == 0 || !unweighted.isEmpty && Int.random(in: 0..<100, using: &random) == 0 {
            turn += 1
            return unweighted[turn % unweighted.count]
        }
        var rest = Int.random(in: 0..<total, using: &random)
        for candidate in candidates {
            rest -= Int(candidate.weight)
            if rest < 0 { return candidate }
        }
        return candidates.last
    }
}
