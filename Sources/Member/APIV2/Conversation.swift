import EtcdBase
import EtcdHTTP
import EtcdWire
import StoreV2

/// A call that needs answers of the replica before it can be answered itself.
///
/// Its rules are straight code that asks for what it needs. With each new answer the code runs again from its beginning, over the
/// answers known so far. So it must depend on nothing else: not on the time, not on chance.
package struct Conversation {
    package typealias Rules = (inout Dialogue) throws(Interruption) -> PlainAnswer

    private let rules: Rules
    private var answers: [Answer] = []

    package init(_ rules: @escaping Rules) { self.rules = rules }

    package enum Step {
        /// To be answered by `answered`.
        case ask(Question)
        case end(PlainAnswer)
    }

    package func next() -> Step {
        var dialogue = Dialogue(answers)
        do throws(Interruption) { return .end(try rules(&dialogue)) } catch {
            switch error {
            case .question(let question): return .ask(question)
            case .refusal(let answer): return .end(answer)
            }
        }
    }

    package mutating func answered(_ answer: Answer) -> Step {
        answers.append(answer)
        return next()
    }

    package enum Question: Equatable {
        case store(Etcdserverpb.Request)
        /// The hash under which a password is to be stored.
        case hash(password: String)
        case addMember(Etcdserverpb.MemberAddRequest)
        case removeMember(Etcdserverpb.MemberRemoveRequest)
        case updateMember(Etcdserverpb.MemberUpdateRequest)
    }

    package enum Answer {
        /// An event as JSON, a hash, or the encoded response of a call about members.
        case message(Bytes)
        /// The tree has refused the request.
        case refused(V2Error)
        /// The call has failed otherwise: a gRPC status and its text.
        case failure(code: Int, text: String)
    }

    /// What ends a run of the rules early.
    package enum Interruption: Error {
        case question(Question)
        case refusal(PlainAnswer)

        static func refused(_ status: Int, _ text: String) -> Interruption { .refusal(MessageAnswer.failure(status, text)) }
    }

    package struct Dialogue {
        private let answers: [Answer]
        private var position = 0

        fileprivate init(_ answers: [Answer]) { self.answers = answers }

        mutating func ask(_ question: Question) throws(Interruption) -> Answer {
            guard position < answers.count else { throw .question(question) }
            defer { position += 1 }
            return answers[position]
        }
    }
}

extension Conversation.Dialogue {
    /// The event, or the tree's refusal. Other failures end the call.
    mutating func store(_ request: Etcdserverpb.Request) throws(Conversation.Interruption) -> Result<V2Node, V2Error> {
        switch try ask(.store(request)) {
        case .message(let json): return .success(try Self.node(json.span))
        case .refused(let error) where error.code == .unauthorized: throw .refused(401, error.cause)
        case .refused(let error): return .failure(error)
        case .failure(_, let text): throw .refused(500, text)
        }
    }

    /// The tree may hold more than the reader takes: other members have other bounds.
    private static func node(_ json: RawSpan) throws(Conversation.Interruption) -> V2Node {
        do throws(JSONError) {
            var reader = try JSONReader(json)
            return try V2Event(reading: &reader).node
        } catch {
            throw .refused(500, "the records cannot be read: \(error)")
        }
    }

    /// With users and roles in force, only those who have the role root go on. All of `/2` is theirs alone. After a fresh check, the reads that
    /// follow are linearizable too.
    mutating func requireRoot(isFresh: Bool = true) throws(Conversation.Interruption) {
        _ = try store(.with { ($0.method, $0.path, $0.quorum) = ("GET", "/2", isFresh) })
    }
}

extension Conversation.Answer {
    /// What the replica answers to a v2 request.
    package init(ofStore answer: Bytes) {
        let head = V2Answer(decoding: answer.span)
        let body = answer.slice(V2Answer.headBytes, count: answer.count - V2Answer.headBytes)
        guard head.status >= 300 else {
            self = .message(body)
            return
        }
        do throws(JSONError) {
            var reader = try JSONReader(body.span)
            self = .refused(try V2Error(reading: &reader))
        } catch {
            self = .failure(code: 13, text: "the refusal cannot be read: \(error)")
        }
    }
}

extension V2Error {
    init(reading json: inout JSONReader) throws(JSONError) {
        self.init(.raftInternal, "")
        guard try json.beginObject() else { return }
        while let member = try json.nextMember() {
            switch member {
            case "errorCode": code = try json.uint32().flatMap { Code(rawValue: UInt16(clamping: $0)) } ?? .raftInternal
            case "cause": cause = try json.string() ?? ""
            case "index": index = try json.uint64() ?? 0
            default: try json.skip()
            }
        }
    }
}
