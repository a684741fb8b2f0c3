import EtcdBase

/// An environment that is slow but works, from the start of a run until its faults end. The values are limited to those with which upstream
/// etcd's timers allow an election, and a request takes less than the request timeout.
package struct SteadyCondition: Sendable, CustomStringConvertible {
    /// The election timeout is ten heartbeat intervals.
    var heartbeatInterval: Interval = .milliseconds(100)
    var roundTrip: Interval = .zero
    /// The rate of each direction of a link. Nil if it is unlimited.
    var bitsPerSecond: Int64?
    /// The longest time that a packet waits in the queue of a link.
    var queueTime: Interval = .zero
    var syncTime: Interval = .zero
    /// The only member that is slow. Nil if all members are slow.
    var onlySlot: Int?

    static let electionTicks: Int = 10

    static func draw(_ dice: inout Dice) -> SteadyCondition {
        var condition = SteadyCondition()
        if dice.happens(1, in: 3) { condition.onlySlot = 0 }
        switch dice.below(4) {
        case 0: condition.roundTrip = dice.interval(.milliseconds(100) ... .milliseconds(800))
        case 1:
            condition.heartbeatInterval = .seconds(1)
            condition.roundTrip = dice.interval(.seconds(1) ... .seconds(4))
        case 2:
            condition.roundTrip = dice.interval(.milliseconds(1) ... .milliseconds(100))
            condition.bitsPerSecond = dice.pick([256_000, 1_000_000, 4_000_000, 10_000_000])
            condition.queueTime = dice.interval(.milliseconds(50) ... .milliseconds(500))
        default: condition.syncTime = dice.interval(.milliseconds(300) ... .milliseconds(1500))
        }
        return condition
    }

    func affects(_ slot: Int) -> Bool { onlySlot == nil || onlySlot == slot }

    /// The time that a link needs for `bytes`.
    func transferTime(bytes: Int) -> Interval { bitsPerSecond.map { .microseconds(Int64(bytes) * 8_000_000 / $0) } ?? .zero }

    package var description: String {
        let rate: String = bitsPerSecond.map { "\($0 / 1000) kbit/s with a queue of \(queueTime.milliseconds) ms, " } ?? ""
        let members: String = onlySlot.map { "m\($0 + 1)" } ?? "all members"
        return "round trip \(roundTrip.milliseconds) ms, \(rate)sync \(syncTime.milliseconds) ms, for \(members)"
    }
}
