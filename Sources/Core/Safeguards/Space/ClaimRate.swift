import EtcdBase

/// Bounds the transactions that pass without room (`Quota.isCompactionClaim`): a hundred at once, and then about a megabyte of them a day.
struct ClaimRate {
    private var paidUntil = Instant(nanoseconds: 0)

    private static let price = Interval.seconds(10)
    private static let burst: Int64 = 100

    mutating func take(now: Instant) -> Bool {
        let next = max(paidUntil, now) + Self.price
        guard next <= now + Self.price.scaled(by: Self.burst) else { return false }
        paidUntil = next
        return true
    }
}
