import EtcdBase
import Raft

/// Messages of a leader that only tell followers how far the log is committed. The next entries tell them too. So when little is going on, such a
/// message waits for them a moment: that spares each member a message for every write of a client that writes one key after the other.
///
/// Whoever writes more slowly gains nothing by that. So only the news after one that entries soon followed is held back. A follower's own clients wait for
/// it too: while followers forward requests, it leaves at once.
struct CommitNews {
    /// For how long news is held back at most.
    let wait: Interval
    /// At most one for each follower.
    private var held: [OutgoingMessage] = []
    private var heldSince = Instant(nanoseconds: 0)
    /// When there was news last, and whether entries soon followed the news before.
    private var newsAt = Instant(nanoseconds: 0)
    private var isFollowed = false
    private var promptUntil = Instant(nanoseconds: 0)
    /// Until then more is likely to be held.
    private(set) var expectedUntil = Instant(nanoseconds: 0)
    private static var expectedTime: Interval { .milliseconds(2) }

    private static var promptTime: Interval { .milliseconds(10) }

    init(wait: Interval) { self.wait = wait }

    /// When it leaves at the latest if nothing else does.
    var deadline: Instant { held.isEmpty ? .distantFuture : heldSince + wait }

    /// Looks at what a member has sent.
    mutating func note(_ received: [Message], now: Instant) {
        let isForwarded = received.contains { $0.kind == .proposal || $0.kind == .readIndex }
        if isForwarded { promptUntil = now + Self.promptTime }
    }

    /// Takes the news that waits out of a turn's messages, and puts in what was held for the same members or is due. Messages that wait for the log
    /// stay as they are. `hasAnswers`: what this turn commits was written through this member.
    mutating func sift(_ messages: inout [OutgoingMessage], hasAnswers: Bool, turnWeight: Int, now: Instant) {
        for index in messages.indices where messages[index].after == nil && messages[index].message.kind == .append {
            if messages[index].message.entries.isEmpty { newsAt = now } else { isFollowed = now - newsAt < wait }
        }
        var due: [OutgoingMessage] = []
        if now >= deadline { release(into: &due) }
        defer { if !due.isEmpty { messages.insert(contentsOf: due, at: 0) } }
        let mayWait = hasAnswers && turnWeight <= Replica.Input.lightWeight && isFollowed && now >= promptUntil
        guard mayWait || !held.isEmpty else { return }
        // Newer news does not put off the earlier.
        if held.isEmpty { heldSince = now }
        var leaving: [OutgoingMessage] = []
        leaving.reserveCapacity(messages.count)
        for outgoing in messages {
            let message = outgoing.message
            if outgoing.after == nil, let position = held.firstIndex(where: { $0.message.to == message.to }) {
                let earlier = held.remove(at: position)
                let isRepeated = message.kind == .append && message.term == earlier.message.term && message.commit >= earlier.message.commit
                if !isRepeated { leaving.append(earlier) }
            }
            if mayWait, outgoing.after == nil, message.isCommitNotice {
                expectedUntil = now + Self.expectedTime
                held.append(outgoing)
            } else {
                leaving.append(outgoing)
            }
        }
        messages = leaving
    }

    /// All that is held leaves, before `messages`.
    mutating func release(into messages: inout [OutgoingMessage]) {
        messages.insert(contentsOf: held, at: 0)
        held.removeAll(keepingCapacity: true)
    }
}
