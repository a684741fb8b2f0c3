import EtcdBase
import Raft

/// The delays that a `SteadyCondition` adds to links and disks.
extension World {
    /// The approximate size of a message without its entries, including the packet headers.
    private static let messageOverheadBytes: Int = 100

    /// The condition that currently slows the link between two members, if any.
    func condition(between from: Int, and to: Int) -> SteadyCondition? {
        guard faultsActive, let condition = profile.condition else { return nil }
        return condition.affects(from) || condition.affects(to) ? condition : nil
    }

    func addedSyncTime(of slot: Int) -> Interval { condition(between: slot, and: slot)?.syncTime ?? .zero }

    /// The added time for a transfer that has its own connection.
    func addedTransferTime(bytes: Int = 0, from: Int, to: Int) -> Interval {
        guard let condition = condition(between: from, and: to) else { return .zero }
        return .nanoseconds(condition.roundTrip.nanoseconds / 2) + condition.transferTime(bytes: bytes)
    }

    /// Queues a message on a slow link, and returns its arrival time.
    ///
    /// Appends have their own connection. A message waits for all earlier messages of its connection, but only for those packets of the other
    /// connection that are in the link's queue.
    func enqueue(_ message: Message, from: Int, to: Int, under condition: SteadyCondition) -> Instant {
        let isAppend: Bool = message.kind == .append
        let link: Links.Link = links[from, to]
        let ownEnd: Instant = isAppend ? link.appendsSentAt : link.othersSentAt
        let otherEnd: Instant = isAppend ? link.othersSentAt : link.appendsSentAt
        let start: Instant = max(now, ownEnd, min(otherEnd, now + condition.queueTime))
        let bytes: Int = message.entries.reduce(Self.messageOverheadBytes) { $0 + $1.data.count }
        let end: Instant = start + condition.transferTime(bytes: bytes)
        if isAppend {
            links[from, to].appendsSentAt = end
        } else {
            links[from, to].othersSentAt = end
        }
        return end + addedTransferTime(from: from, to: to)
    }
}
