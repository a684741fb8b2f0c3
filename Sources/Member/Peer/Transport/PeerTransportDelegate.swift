import EtcdBase
import EtcdSystem
import EtcdWire
import Histories
import Raft
import Replica

/// The owner of a transport; called on the loop's thread.
package protocol PeerTransportDelegate: AnyObject {
    /// Raft messages, in the order in which each sender sent them; never of kind snapshot.
    func received(_ messages: [Message])
    /// The same, except that somebody else may have sent them in the member's name.
    func posted(_ messages: [Message])
    /// Why the database that is about to follow this message is not wanted, if it is not.
    func objection(toSnapshot message: Message) -> String?
    /// Whether the database that follows this message can no longer count, because its leader's term is over.
    func isOutdated(snapshot message: Message) -> Bool
    /// Why a database cannot take the place of this member's, if it cannot. Called on a thread of its own, with the whole file.
    var databaseCheck: DatabaseCheck { get }
    /// A snapshot message whose database is durable. The file's content is a `DatabaseTransfer`.
    func received(snapshot message: Message, _ file: SnapshotFile)
    /// A message to this member was lost, or its link was.
    func unreachable(_ id: MemberID)
    /// Called once for each snapshot that was given to `send`.
    func snapshotSent(to id: MemberID, succeeded: Bool)
    /// Called once for each call.
    func answered(_ call: UInt64, _ answer: PeerAnswer)
    /// A peer asks something. Answer with `PeerTransport.answer`, now or later.
    func requested(_ request: PeerRequest)
    /// Returns whether the owner answers this request in place of the transport, now or later, with `PeerTransport.answer(page:_:)`.
    func takes(_ page: PeerPage) -> Bool
    /// A peer has dialled this member, or has answered its dial. While the two refuse each other, that happens at least once a second.
    func met(_ encounter: Encounter)
    /// A peer knows of a later takeover than this member.
    func metSuccessor(_ id: MemberID, _ state: Sitepb.MemberState)
    /// Messages have begun or ceased to reach the member.
    func activityChanged(of id: MemberID, isActive: Bool)
    /// The member has answered a question after that time; nil: it has not.
    func measured(_ id: MemberID, roundTrip: Interval?)
    /// The first of the two streams that this member reads from the other is up, or the last one is lost.
    func link(_ id: MemberID, isUp: Bool)
    /// Both streams from the member have closed, and its address takes no new connection.
    func ended(_ id: MemberID)
    /// The spare that has taken the place of a removed member, if one has.
    func spare(replacing id: MemberID) -> MemberID?
    /// The member's appends come by a new connection from now on. Some may have gone astray before.
    func appendsBegin(from id: MemberID)
    /// A long message from the member is still arriving. Called at most once in each heartbeat interval for each stream.
    func receiving(from id: MemberID)
    /// Why a member with this data directory is refused, if it is. `isConfirmed`: the member's own address has named the directory, and not a request
    /// that anybody can send.
    func judge(_ id: MemberID, incarnation: UInt64, isConfirmed: Bool) -> String?
    var isLeader: Bool { get }
    /// The number of the member's data directory, if it is known.
    func incarnation(of id: MemberID) -> UInt64?
    /// The body of GET /members, as this member knows them.
    var membersJSON: Bytes { get }
    /// The body of GET /version.
    var versionJSON: Bytes { get }
}

package typealias DatabaseCheck = @Sendable (Message, DatabaseTransfer) -> String?

extension PeerTransportDelegate {
    package func objection(toSnapshot message: Message) -> String? { nil }
    package func takes(_ page: PeerPage) -> Bool { false }
    package func isOutdated(snapshot message: Message) -> Bool { false }
    package var databaseCheck: DatabaseCheck { { _, _ in nil } }
    package func posted(_ messages: [Message]) { received(messages) }
    package func activityChanged(of id: MemberID, isActive: Bool) {}
    package func measured(_ id: MemberID, roundTrip: Interval?) {}
    package func link(_ id: MemberID, isUp: Bool) {}
    package func ended(_ id: MemberID) {}
    package func metSuccessor(_ id: MemberID, _ state: Sitepb.MemberState) {}
    package func spare(replacing id: MemberID) -> MemberID? { nil }
    package func appendsBegin(from id: MemberID) {}
    package func receiving(from id: MemberID) {}
    package func judge(_ id: MemberID, incarnation: UInt64, isConfirmed: Bool) -> String? { nil }
    package var isLeader: Bool { false }
    package func incarnation(of id: MemberID) -> UInt64? { nil }
}

/// A peer's question that the replica answers.
package struct PeerRequest: Sendable, Equatable {
    /// Names the request to `PeerTransport.answer`.
    package var token: UInt64
    /// One of `RequestMethod.peer…`, which say what the body holds.
    package var question: RequestMethod
    package var body: Bytes
}

/// A request from a connection that keeps its client's certificate.
package struct PeerPage: Sendable {
    package let token: UInt64
    package let method: String
    package let path: String
    package let body: Bytes
    package let owner: CertificateOwner
    /// The members that the cluster has removed.
    package let removed: Set<MemberID>
}
