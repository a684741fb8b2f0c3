import EtcdBase
import Raft
import Replica

/// Observes the members. At each step of a member, the world calls these functions in this order, before any answer of that step
/// can reach a client.
package protocol WorldObserver: AnyObject {
    /// A member's process begins.
    func started(_ slot: Int, id: MemberID, at now: Instant)
    /// A message leaves its member: after the write that had to be durable, and before the network may lose it.
    func sent(_ message: borrowing Message, at now: Instant)
    /// A member has adopted a database as of `index`.
    func installed(_ slot: Int, index: LogIndex, at now: Instant)
    /// A member has applied an entry. After a restart it applies again the entries that its database lacks.
    func applied(_ slot: Int, _ entry: Entry, at now: Instant)
    /// A member has these users after it has started or installed a database, and at the end.
    func holds(_ slot: Int, users: HeldUsers, at index: LogIndex, now: Instant)
    /// No member has served renewals for at least this time.
    func stoodStill(from start: Instant, for time: Interval)
    func status(_ slot: Int, isLeader: Bool, term: Term, at now: Instant)
}

/// The clients of a run. The world calls `step` when `nextDeadline` comes and after each answer.
package protocol WorldLoad: AnyObject {
    var nextDeadline: Instant? { get }
    func step(now: Instant, members: [MemberView]) -> [Submission]
    /// One answer, in the order in which the client's connection delivers them.
    func answered(_ answer: Answer, now: Instant)
    /// The process at `slot` has ended, or the connections to it broke: pending requests will not be answered.
    func connectionsLost(_ slot: Int, now: Instant)
    /// No new operations may begin; pending ones may end.
    func quiesce(now: Instant)
    var isIdle: Bool { get }
    /// What it is waiting for; for reports.
    var waitsFor: String { get }
}

/// A member as clients know it.
package struct MemberView: Sendable, Equatable {
    package var slot: Int
    package var id: MemberID
    package var isUp: Bool
    package var isLearner: Bool
}

/// A request of a client to a member. The load chooses the tickets; they must be unique in a run, and below 2^40.
package struct Submission: Sendable {
    package var slot: Int
    /// Nil: the client ends the watch stream of this ticket.
    package var method: RequestMethod?
    package var bytes: Bytes
    package var ticket: UInt64
    package var user: ClientIdentity

    package init(slot: Int, method: RequestMethod?, bytes: Bytes, ticket: UInt64, user: ClientIdentity = .root) {
        self.slot = slot
        self.method = method
        self.bytes = bytes
        self.ticket = ticket
        self.user = user
    }
}

/// An answer, or one message of a stream, as it reaches the client.
package struct Answer: Sendable {
    package var slot: Int
    package var ticket: UInt64
    package var kind: Response.Kind
    /// gRPC status of a failure.
    package var code: Int
    /// The message, or the failure's text.
    package var bytes: [UInt8]

    package var text: String { String(decoding: bytes, as: UTF8.self) }
}
