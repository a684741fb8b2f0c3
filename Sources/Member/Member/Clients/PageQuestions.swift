import EtcdBase
import EtcdHTTP
import MemberPages
import Replica
import Service

/// The plain HTTP requests of one loop that wait for the replica. Loop's thread.
final class PageQuestions: ReplicaAccess {
    private let link: ReplicaLink
    private let shared: SharedStatus
    private var waiting: [StreamHandle: (ReplicaAnswer) -> Void] = [:]
    private var followers: [StreamHandle: (FollowedAnswer) -> Bool] = [:]

    init(_ link: ReplicaLink, _ shared: SharedStatus) {
        self.link = link
        self.shared = shared
    }

    var status: ReplicaStatus { shared.value }
    var isEmpty: Bool { waiting.isEmpty && followers.isEmpty }

    func ask(_ question: ReplicaQuestion, for reply: PageReply, then continuation: @escaping (ReplicaAnswer) -> Void) {
        if link.server.isMemoryFull, GrowingRequest.addsData(question.method, question.message.span) {
            return continuation(.failure(code: GRPCCode.resourceExhausted, text: GrowingRequest.refusal))
        }
        waiting[reply.stream] = continuation
        add(question, reply.stream)
    }

    func follow(_ question: ReplicaQuestion, for reply: PageReply, _ follower: @escaping (FollowedAnswer) -> Bool) {
        followers[reply.stream] = follower
        add(question, reply.stream)
    }

    private func add(_ question: ReplicaQuestion, _ stream: StreamHandle) {
        let token = question.token
        let caller = question.isUserInCertificate ? link.certifiedCaller(stream, token: token.span) : link.caller(stream, token: token.span)
        let message = question.message
        link.add(stream, question.method, message.span, caller: caller)
    }

    /// An answer of the replica to a plain request.
    func deliver(_ response: Response, _ message: Bytes, rest: Bytes?) {
        let stream = StreamHandle(rawValue: response.ticket)
        switch response.kind {
        case .message: answer(stream, .message(message))
        case .failure: answer(stream, .failure(code: Int(response.code), text: message.string))
        case .firstPart:
            // No page asks for so much.
            answer(stream, .failure(code: GRPCCode.resourceExhausted, text: "the answer is too long"))
            link.signal(stream, .answerDropped)
        case .streamMessage:
            guard followers[stream]?(.part(message, shared: rest)) != true else { return }
            followers[stream] = nil
            link.signal(stream, .v2WatchClosed)
        case .end: _ = followers.removeValue(forKey: stream)?(.end)
        case .part, .streamMessages, .file: break
        }
    }

    private func answer(_ stream: StreamHandle, _ answer: ReplicaAnswer) {
        if let continuation = waiting.removeValue(forKey: stream) { return continuation(answer) }
        _ = followers.removeValue(forKey: stream)?(.whole(answer))
    }

    /// The client has left.
    func closed(_ stream: StreamHandle) {
        waiting[stream] = nil
        link.signal(stream, followers.removeValue(forKey: stream) == nil ? .answerDropped : .v2WatchClosed)
    }

    /// The member stops. Clients that get an answer without an event ask again, elsewhere.
    func endFollowers() {
        for (stream, follower) in followers {
            _ = follower(.end)
            link.signal(stream, .v2WatchClosed)
        }
        followers.removeAll()
    }
}
