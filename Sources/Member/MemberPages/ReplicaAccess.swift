import EtcdBase
import Replica
import Service

/// All that a page has of the member behind it. Everything is called on the loop's thread, and no answer comes once the client has left.
package protocol ReplicaAccess: AnyObject {
    var status: ReplicaStatus { get }

    /// `continuation` gets the one answer. It may ask again.
    func ask(_ question: ReplicaQuestion, for reply: PageReply, then continuation: @escaping (ReplicaAnswer) -> Void)

    /// For a question whose answer may go on. `follower` returns false when it wants no more parts.
    func follow(_ question: ReplicaQuestion, for reply: PageReply, _ follower: @escaping (FollowedAnswer) -> Bool)
}

/// A request that a page makes for its client.
package struct ReplicaQuestion {
    package let method: RequestMethod
    package let message: Bytes
    /// The client's login; empty without one.
    package let token: Bytes
    /// The name in the client's certificate is its user, as in the v2 API. Elsewhere it never is (`HTTPServer.userName`).
    package let isUserInCertificate: Bool

    package init(_ method: RequestMethod, _ message: Bytes = Bytes(), token: Bytes = Bytes(), isUserInCertificate: Bool = false) {
        self.method = method
        self.message = message
        self.token = token
        self.isUserInCertificate = isUserInCertificate
    }
}

/// What the replica answers to a plain HTTP request.
package enum ReplicaAnswer {
    case message(Bytes)
    case failure(code: Int, text: String)
}

/// Either the whole answer, or parts and then the end.
package enum FollowedAnswer {
    case whole(ReplicaAnswer)
    /// `shared` is the same for many clients.
    case part(Bytes, shared: Bytes?)
    /// The replica has no more, or the member stops.
    case end
}
