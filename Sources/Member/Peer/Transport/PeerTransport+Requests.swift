import EtcdBase
import EtcdHTTP
import EtcdSystem
import Replica

/// What members ask each other besides raft messages: the members, versions, leases, hashes. `PeerRoute` lists the questions.
extension PeerTransport {
    func answerMember(_ stream: StreamHandle, _ request: HTTPRequest, _ path: String) {
        if path == "/members" {
            guard allow("GET", stream, request) else { return }
            return respond(stream, 200, delegate.membersJSON, [clusterHeader, ("Content-Type", "application/json")])
        }
        guard let route = PeerRoute.of(path: path) else { return refuseUnknownPage(stream, path) }
        let isLease = route.question == .peerLeaseKeepAlive || route.question == .peerLeaseTimeToLive
        guard allow(route.verb, stream, request, isLease ? "Method not allowed" : "Method Not Allowed") else { return }
        switch route.question {
        case .peerVersion: respond(stream, 200, delegate.versionJSON, headers(route))
        case .peerPromote:
            let text = path.dropFirst(route.path.count)
            guard !text.hasPrefix("+"), let id = UInt64(text) else {
                return refuse(stream, 404, "member \(text) not found in cluster", [clusterHeader])
            }
            ask(stream, route, Bytes(String(id)))
        case .peerHashKV:
            if let cluster = request.header("x-etcd-cluster-id"), !cluster.isEmpty, cluster != identity.clusterID.hex {
                return refuse(stream, 412, "cluster ID mismatch", [clusterHeader])
            }
            ask(stream, route, request.body)
        default:
            guard request.body.count <= limits.leaseRequestBytesMax else { return refuse(stream, 413, "request body too large") }
            ask(stream, route, request.body)
        }
    }

    private func ask(_ stream: StreamHandle, _ route: PeerRoute, _ body: Bytes) {
        guard requests.count < limits.requestsMax else { return refuse(stream, 503, "too many requests of peers wait") }
        requests[stream] = route
        delegate.requested(PeerRequest(token: stream.rawValue, question: route.question, body: body))
    }

    /// Answers a request of a peer. A status that is not 200 goes with its text; one that has no text of its own in etcd (500 to a
    /// promotion) is given etcd's JSON.
    package func answer(_ token: UInt64, _ answer: PeerAnswer) {
        assert(loop.isOwnedByThisThread)
        let stream = StreamHandle(rawValue: token)
        guard let route = requests.removeValue(forKey: stream) else { return streamedCalls.answer(token, answer) }
        switch answer {
        case .body(let body): respond(stream, 200, body, headers(route))
        case .status(500, _) where route.question == .peerPromote:
            respond(stream, 500, Bytes("{\"message\":\"Internal Server Error\"}"), headers(route))
        case .status(let status, let text): refuse(stream, status, text, route.namesCluster ? [clusterHeader] : [])
        case .unreachable(let text): refuse(stream, 500, text)
        }
    }

    func isTakenByOwner(_ stream: StreamHandle, _ request: HTTPRequest) -> Bool {
        guard let owner = server?.certificateOwner(stream) else { return false }
        return delegate.takes(
            PeerPage(token: stream.rawValue, method: request.method, path: request.path, body: request.body, owner: owner, removed: removed))
    }

    package func answer(page token: UInt64, _ answer: PeerAnswer) {
        assert(loop.isOwnedByThisThread)
        let stream: StreamHandle = .init(rawValue: token)
        switch answer {
        case .body(let body): respond(stream, 200, body, [("Content-Type", "text/plain; charset=utf-8")])
        case .status(let status, let text): refuse(stream, status, text)
        case .unreachable(let text): refuse(stream, 500, text)
        }
    }

    private func headers(_ route: PeerRoute) -> [(String, String)] {
        (route.namesCluster ? [clusterHeader] : []) + [("Content-Type", route.contentType)]
    }

    // MARK: Our questions

    /// Asks a member; the delegate's `answered` gets the answer.
    package func call(_ call: PeerCall) {
        assert(loop.isOwnedByThisThread)
        if !streamedCalls.ask(call) { callOverHTTP(call) }
    }

    func callOverHTTP(_ call: PeerCall) {
        let queue = peers[call.to]?.calls[call.question] ?? PeerCallQueue(self)
        peers[call.to]?.calls[call.question] = queue
        queue.add(call)
    }

    /// Sends a question whose turn has come.
    func perform(_ call: PeerCall, done: @escaping (Result<PeerAnswer, HTTP1ClientFailure>) -> Void) {
        guard let peer = peers[call.to], !peer.urls.isEmpty else {
            return done(.failure(HTTP1ClientFailure(.connect, "member \(call.to.hex) is not known")))
        }
        var request = PeerTransport.request(call, identity)
        request.limitSilence(to: limits.callTimeout)
        // The second of two equal promotions is refused; the other questions may be asked again.
        let isRepeatable = call.question != .peerPromote
        client.send(request, to: peer.urlsInOrder, bodyBytesMax: limits.callResponseBytesMax, isRepeatable: isRepeatable) {
            [weak self] result in
            if let self { done(result.map { self.answer(to: call, in: $0) }) }
        }
    }

    private func answer(to call: PeerCall, in response: PooledHTTPClient.Response) -> PeerAnswer {
        guard response.status == 200 else { return .status(response.status, PeerTransport.line(response.body)) }
        // A member of another cluster may have the address and the id, and must not shut this one out.
        if call.question == .peerState, !isOfCluster(response, call.to) { return .unreachable("the member at this address has other data") }
        return .body(response.body)
    }

    private func isOfCluster(_ response: PooledHTTPClient.Response, _ id: MemberID) -> Bool {
        response.header("x-etcd-cluster-id") == identity.clusterID.hex
            && objection(toAnswerOf: id, status: response.status, header: { response.header($0) }, text: "") == nil
    }

    static func line(_ body: Bytes) -> String {
        let text = body.string
        return text.hasSuffix("\n") ? String(text.dropLast()) : text
    }

    private static func request(_ call: PeerCall, _ identity: PeerIdentity) -> HTTP1ClientRequest {
        let route = PeerRoute.of(call.question)
        guard !route.carriesBodyInPath else {
            let login = call.token.isEmpty ? [] : [("Authorization", call.token.string)]
            return HTTP1ClientRequest(route.verb, route.path + call.body.string, headers: login)
        }
        guard !call.body.isEmpty else { return HTTP1ClientRequest(route.verb, route.path) }
        let header = route.verb == "POST" ? ("Content-Type", "application/protobuf") : ("X-Etcd-Cluster-ID", identity.clusterID.hex)
        return HTTP1ClientRequest(route.verb, route.path, headers: [header], body: .bytes(call.body))
    }
}
