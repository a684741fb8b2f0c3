import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import EtcdWire
import StateMachine
import TestSupport
import Testing

@testable import Member
@testable import Replica

/// The Lock service on a client loop whose replica is the test.
@Suite struct LockServiceTests {
    private let loop: EventLoop
    private let client: ClientLoop
    private let replica = ReplicaInbox()
    private let listener: Listener

    init() throws {
        loop = try EventLoop()
        client = ClientLoop(
            index: 0, audience: .clients, loop: loop, limits: HTTPLimits(), group: ServerGroup(), replica: replica, shared: SharedStatus(),
            metrics: MemberMetrics(), logger: .silent, routes: { _ in [] }, onDrained: {})
        listener = try Listener(.loopback(port: 0))
        try client.server.serve(listener)
    }

    private struct Question {
        var request: Request
        var token: String
        var message: Bytes
    }

    /// What the replica is asked, once there are `count` requests.
    private func questions(_ count: Int, _ socket: RawSocket) throws -> [Question] {
        var found: [Question] = []
        var inputs: [ReplicaInput] = []
        let limit = Clock.now + .seconds(60)
        while found.count < count, Clock.now < limit {
            loop.turn(until: Clock.now + .milliseconds(1))
            socket.pump()
            replica.inbox.drain(into: &inputs)
            for case .requests(let batch) in inputs.map(\.kind) {
                found += batch.requests.map { request in
                    let token = batch.block.span.subscripted(batch.caller(of: request).token)
                    return Question(
                        request: request, token: String(decoding: token.array, as: UTF8.self), message: Bytes(batch.block, request.range))
                }
            }
            inputs.removeAll()
        }
        try #require(found.count == count)
        return found
    }

    private func answer(_ question: Question, _ message: Etcdserverpb.TxnResponse) {
        let responses = ResponseBuilder()
        responses.answer(question.request.ticket, message)
        for batch in responses.take() { client.answers.post(batch) }
    }

    private func response(_ revision: Int64, succeeded: Bool = true, _ results: [Mvccpb.KeyValue?]) -> Etcdserverpb.TxnResponse {
        .with {
            $0.header = .with { $0.revision = revision }
            $0.succeeded = succeeded
            $0.responses = results.map { pair in .with { $0.response = .responseRange(.with { $0.kvs = pair.map { [$0] } ?? [] }) } }
        }
    }

    @Test func `each question of a lock is asked in its caller's name, also when the caller has left`() throws {
        let socket = try RawSocket(to: listener.address)
        let body = #"{"name":"bg==","lease":5}"#
        socket.send("POST /v3/lock/lock HTTP/1.1\r\nHost: x\r\nAuthorization: secret.7\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)")
        let entering = try questions(1, socket)[0]
        #expect(entering.request.method == .txn && entering.token == "secret.7")
        let holder = Mvccpb.KeyValue.with {
            $0.key = Array("n/1".utf8)
            $0.createRevision = 3
        }
        answer(entering, response(9, [nil, holder]))
        let checking = try questions(1, socket)[0]
        #expect(checking.request.method == .txn && checking.token == "secret.7")
        answer(checking, response(9, [holder]))
        let watches = try questions(2, socket)
        #expect(watches.allSatisfy { $0.request.method == .watch && $0.token == "secret.7" })

        socket.close()
        let leaving = try questions(1, socket)[0]
        #expect(leaving.request.method == .txn && leaving.token == "secret.7")
        let deletion = try Etcdserverpb.TxnRequest(decoding: leaving.message)
        #expect(deletion.compare.first?.targetUnion == .modRevision(9))
        #expect(deletion.success.first?.request == .requestDeleteRange(.with { $0.key = Array("n/5".utf8) }))
        // The member may have no leader just now. Its answer decides whether the deletion is asked for again.
        let refusal = ResponseBuilder()
        refusal.fail(leaving.request.ticket, .timeout)
        for batch in refusal.take() { client.answers.post(batch) }
        let again = try questions(1, socket)[0]
        #expect(again.message == leaving.message && again.token == "secret.7")
        answer(again, response(10, []))
        loop.turn(until: Clock.now + .seconds(60))
        var inputs: [ReplicaInput] = []
        replica.inbox.drain(into: &inputs)
        guard case .requests(let last)? = inputs.last?.kind else { return #expect(Bool(false), "the replica was told nothing") }
        #expect(last.requests.isEmpty && last.signals == [FlowSignal(ticket: again.request.ticket, .watchClosed)])
        #expect(client.coordinated.streams.isEmpty)
    }
}
