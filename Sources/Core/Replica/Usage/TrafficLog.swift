import EtcdBase

/// The requests of the last minutes, by key, user and address. Decides which requests are counted. It has no influence on what they do.
///
/// Counting a request costs about as much as serving it. So all are counted only up to `operationsPerSecond`, after a burst of `burst`. Beyond
/// that a random sample is, in which each stands for several. The cost is thus a fixed share of one processor, whatever the load is.
struct TrafficLog {
    /// What was counted from `began` on, for `periodLength` at most.
    struct Period {
        let began: Instant
        var keys = TrafficTable()
        var users = TrafficTable()
        var addresses = TrafficTable()
        var isSampled = false
    }

    /// To whom an operation is counted.
    struct Source {
        var key: TrafficTable.Name
        /// Empty if it is not known.
        var user: Bytes
        var address: Bytes
        /// For how many operations it stands.
        var weight: Int64
    }

    static let secondsMax: Int64 = 300
    private static let periodLength = Interval.seconds(10)
    private static let (operationsPerSecond, burst) = (2_000, 10_000)

    /// One in 2^`level` short requests is counted.
    private var level = 0
    /// Of a linear congruential generator. The replica's own random numbers stay as they would be without the counting.
    private var random: UInt64 = 0
    /// Operations that were counted beyond the steady rate.
    private var debt = 0
    private var agedAt: Instant
    private var current: Period
    /// Oldest first.
    private var past: [Period] = []

    init(now: Instant) {
        agedAt = now
        current = Period(began: now)
    }

    /// For how many requests this one is to be counted; 0: not at all. The chance grows with the bytes, or one large request would spoil their sum.
    @inline(__always)
    mutating func weight(bytes: Int) -> Int64 {
        random = random &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
        let weight = Int64(1) &<< max(0, level &- (Int.bitWidth &- (bytes >> 12).leadingZeroBitCount))
        return Int64(truncatingIfNeeded: random >> 32) & (weight &- 1) == 0 ? weight : 0
    }

    mutating func add(_ counts: TrafficTable.Counts, to source: Source) {
        current.keys.add(source.key, counts, times: source.weight)
        if !source.user.isEmpty { current.users.add(.init(source.user), counts, times: source.weight) }
        if !source.address.isEmpty { current.addresses.add(.init(source.address), counts, times: source.weight) }
        if source.weight > 1 { current.isSampled = true }
        setDebt(debt + 1)
    }

    /// To be called with each tick.
    mutating func age(now: Instant) {
        if now - current.began >= Self.periodLength {
            past.append(exchange(&current, with: Period(began: now)))
            past.removeFirst(past.count - periods(of: .seconds(Self.secondsMax), now: now).count + 1)
        }
        setDebt(max(0, debt - Int((now - agedAt).seconds * Double(Self.operationsPerSecond))))
        agedAt = now
    }

    private mutating func setDebt(_ operations: Int) {
        debt = operations
        level = debt < Self.burst ? 0 : min(24, 1 + (debt - Self.burst) / 200)
        if level > 0 { current.isSampled = true }
    }

    /// The fewest periods that cover the time up to now, or all; oldest first.
    func periods(of time: Interval, now: Instant) -> [Period] {
        let all = past + [current]
        return Array(all[(all.lastIndex { now - $0.began >= time } ?? 0)...])
    }
}
