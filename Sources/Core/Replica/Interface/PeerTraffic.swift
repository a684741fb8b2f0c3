import EtcdBase
import Histories
import Raft

/// A database on its way to a member that has fallen behind the log.
package struct SendSnapshotEffect: Sendable {
    package var to: MemberID
    /// A message of kind snapshot, with its metadata and the v2 store's JSON.
    package var message: Message
    /// The state at the message's index.
    package var file: SnapshotFile

    package init(to: MemberID, message: Message, file: SnapshotFile) {
        self.to = to
        self.message = message
        self.file = file
    }
}

/// A question to another member, over HTTP to any of its peer URLs.
package struct PeerCall: Sendable, Equatable {
    package var id: UInt64
    package var to: MemberID
    /// One of `RequestMethod.peer…`: the other member's replica gets the same method and the same bytes.
    package var question: RequestMethod
    package var body: Bytes
    /// That of the client for which a member asks. The official leader promotes a learner for administrators alone.
    package var token: Bytes

    package init(id: UInt64, to: MemberID, _ question: RequestMethod, _ body: Bytes = Bytes(), token: Bytes = Bytes()) {
        self.id = id
        self.to = to
        self.question = question
        self.body = body
        self.token = token
    }
}

package enum PeerAnswer: Sendable, Equatable {
    /// The body of an answer with status 200.
    case body(Bytes)
    /// Any other HTTP status, with the body's text.
    case status(Int, String)
    /// The connection failed, or the answer was lost or too late.
    case unreachable(String)

    /// Nil unless the status was 200.
    var successfulBody: Bytes? { if case .body(let body) = self { body } else { nil } }
}

/// The members to connect to, and the members whose messages are ignored.
package struct PeerList: Sendable, Equatable {
    package struct Peer: Sendable, Equatable {
        package var id: MemberID
        package var peerURLs: [String]

        package init(id: MemberID, peerURLs: [String]) {
            self.id = id
            self.peerURLs = peerURLs
        }
    }

    /// The other members, ascending by id.
    package var members: [Peer]
    package var removed: Set<MemberID>
    /// The log has not named this member yet. So it has just joined, and `members` may lack anybody, its leader too.
    package var isJoining: Bool
    /// What this member tells them about itself.
    package var history: MemberHistory?

    package init(members: [Peer] = [], removed: Set<MemberID> = [], isJoining: Bool = false) {
        self.members = members
        self.removed = removed
        self.isJoining = isJoining
    }
}
