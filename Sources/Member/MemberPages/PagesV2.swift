import APIV2
import EtcdBase
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Membership
import Replica
import Service
import StoreV2

/// The v2 API (http.tsv, v2.md). `APIV2` reads the requests and makes the answers; the replica decides and checks who asks.
package final class PagesV2 {
    private let replica: any ReplicaAccess
    private let clusterID: ClusterID
    private let memberID: MemberID
    private let name: String
    private let metrics: MetricsV2
    private let traffic: MemberTraffic

    package init(_ replica: any ReplicaAccess, clusterID: ClusterID, memberID: MemberID, name: String, metrics: MetricsV2, traffic: MemberTraffic) {
        self.replica = replica
        self.clusterID = clusterID
        self.memberID = memberID
        self.name = name
        self.metrics = metrics
        self.traffic = traffic
    }

    package var routes: [HTTPRoute] { [HTTPRoute("/v2/*", methods: [], serve)] }

    private func serve(_ request: HTTPRequest, _ reply: PageReply) {
        let path: RequestPath
        do throws(RequestPath.Refusal) { path = try RequestPath(request.target) } catch { return respondV2(reply, error.answer) }
        if let key = path.remainder(after: "/v2/keys") { return serveKeys(reply, request, key) }
        let status = replica.status
        let members = MemberCalls(members: status.members, removed: status.removedMembers, leader: status.leader)
        if let rest = path.remainder(after: "/v2/members") { return converse(reply, members.conversation(request, path: rest), request.token) }
        if path.text == "/v2/machines" { return respondV2(reply, members.machines(method: request.method)) }
        if let rest = path.remainder(after: "/v2/auth"), let conversation = UserCalls.conversation(request, path: rest) {
            return converse(reply, conversation, request.token)
        }
        if let name = path.remainder(after: "/v2/stats"), ["/self", "/leader", "/store"].contains(name) {
            return serveStatistics(reply, request.method, name, status)
        }
        reply.sendText(404, PageReply.notFoundText)
    }

    private func respondV2(_ reply: PageReply, _ answer: PlainAnswer) {
        reply.send(PlainAnswer(status: answer.status, headers: answer.headers + [clusterHeader], body: answer.body))
    }

    private var clusterHeader: (String, String) { ("X-Etcd-Cluster-Id", clusterID.hex) }

    // MARK: Keys

    private func serveKeys(_ reply: PageReply, _ request: HTTPRequest, _ key: String) {
        guard KeysRequest.methods.contains(request.method) else { return respondV2(reply, .methodNotAllowed(KeysRequest.methods)) }
        let keys: KeysRequest
        do throws(V2Error) { keys = try KeysRequest(request, key: key, now: Clock.wallNanoseconds) } catch { return respondV2(reply, error.answer) }
        // With `quorum` etcd answers at once, as if it had not been asked to wait.
        if keys.message.wait { return wait(reply, request, keys) }
        let method = keys.message.quorum && request.method == "GET" ? "QGET" : request.method
        metrics.received(method)
        let began = Clock.now
        replica.ask(Self.question(.v2, keys.message, of: request), for: reply) { [self] answer in
            let made: PlainAnswer
            switch answer {
            case .message(let bytes): made = KeysReply.make(bytes, omitsNodes: keys.omitsNodes)
            case .failure(_, let text): made = V2Error(.raftInternal, text).answer
            }
            metrics.answered(method, status: made.status, after: Clock.now - began)
            respondV2(reply, made)
        }
    }

    private static func question(_ method: RequestMethod, _ message: Etcdserverpb.Request, token: Bytes) -> ReplicaQuestion {
        // Unlike behind the gateway, a certificate is the client's own here.
        ReplicaQuestion(method, message.encoded(), token: token, isUserInCertificate: true)
    }

    private static func question(_ method: RequestMethod, _ message: Etcdserverpb.Request, of request: HTTPRequest) -> ReplicaQuestion {
        ReplicaQuestion(method, message.encoded(), token: request.token, isUserInCertificate: !request.isOfConsole)
    }

    // MARK: Waiting for events

    private func wait(_ reply: PageReply, _ request: HTTPRequest, _ keys: KeysRequest) {
        // nginx would hold the events of a stream back.
        let headers: [(String, String)] = keys.message.stream ? [clusterHeader, ("X-Accel-Buffering", "no")] : [clusterHeader]
        replica.follow(Self.question(.v2Watch, keys.message, of: request), for: reply) { [self] answer in tell(reply, answer, headers) }
    }

    /// The head of the answer, then events. A client that does not read its stream loses it, and asks again from the index it has.
    private func tell(_ reply: PageReply, _ answer: FollowedAnswer, _ headers: [(String, String)]) -> Bool {
        switch answer {
        case .whole(.message(let bytes)): respondV2(reply, KeysReply.make(bytes, omitsNodes: false))
        case .whole(.failure(_, let text)): respondV2(reply, V2Error(.raftInternal, text).answer)
        case .part(let head, nil):
            reply.begin(200, KeysReply.headers(V2Answer(decoding: head.span)) + headers)
            return true
        case .part(_, let event?) where reply.hasRoom:
            reply.write(event)
            return true
        case .part, .end: reply.end()
        }
        return false
    }

    // MARK: Calls with several questions

    private func converse(_ reply: PageReply, _ conversation: Conversation, _ token: Bytes) {
        proceed(reply, conversation, conversation.next(), token)
    }

    private func proceed(_ reply: PageReply, _ conversation: Conversation, _ step: Conversation.Step, _ token: Bytes) {
        guard case .ask(let question) = step else {
            if case .end(let answer) = step { respondV2(reply, answer) }
            return
        }
        let isOfStore = if case .store = question { true } else { false }
        replica.ask(Self.question(question, token: token), for: reply) { [self] answer in
            var conversation = conversation
            let next: Conversation.Step
            switch answer {
            case .message(let bytes): next = conversation.answered(isOfStore ? Conversation.Answer(ofStore: bytes) : .message(bytes))
            case .failure(let code, let text): next = conversation.answered(.failure(code: code, text: text))
            }
            proceed(reply, conversation, next, token)
        }
    }

    private static func question(_ question: Conversation.Question, token: Bytes) -> ReplicaQuestion {
        switch question {
        case .store(let request): Self.question(.v2, request, token: token)
        case .hash(let password): ReplicaQuestion(.v2PasswordHash, Bytes(password))
        case .addMember(let request): ReplicaQuestion(.memberAdd, request.encoded())
        case .removeMember(let request): ReplicaQuestion(.memberRemove, request.encoded())
        case .updateMember(let request): ReplicaQuestion(.memberUpdate, request.encoded())
        }
    }

    // MARK: Statistics

    private func serveStatistics(_ reply: PageReply, _ method: String, _ name: String, _ status: ReplicaStatus) {
        guard method == "GET" else { return respondV2(reply, .methodNotAllowed(["GET"])) }
        switch name {
        case "/self":
            let own: PlainAnswer = StatisticsV2.answer(
                name: self.name, id: memberID, isLeader: status.isLeader, leader: status.leader, startedAt: traffic.startedAt,
                ledSince: traffic.ledSince, received: traffic.receivedCount, sent: traffic.sentCount, now: Clock.wallNanoseconds)
            respondV2(reply, own)
        case "/leader":
            guard status.isLeader else { return respondV2(reply, .notLeader) }
            let followers = status.members.filter { $0.id != memberID }.map { member in
                let latency = traffic.latency(of: member.id)
                return StatisticsV2.Follower(
                    id: member.id, current: latency.current, average: latency.average, deviation: latency.deviation, minimum: latency.minimum,
                    maximum: latency.maximum, failures: latency.failures, successes: latency.successes)
            }
            respondV2(reply, StatisticsV2.answer(leader: memberID, followers))
        default:
            replica.ask(ReplicaQuestion(.v2Statistics), for: reply) { [self] answer in
                switch answer {
                case .message(let json): respondV2(reply, PlainAnswer(status: 200, headers: [("Content-Type", "application/json")], body: json))
                case .failure(_, let text): respondV2(reply, V2Error(.raftInternal, text).answer)
                }
            }
        }
    }
}
