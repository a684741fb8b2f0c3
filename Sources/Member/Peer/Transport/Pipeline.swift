import EtcdBase
import EtcdHTTP
import EtcdSystem
import Raft

/// Sends Raft messages one by one, each in its own POST, while no stream is up (formats.md §7.2). Loop's thread.
final class Pipeline {
    private unowned let link: PeerLink
    private var queue: [(kind: MessageKind, bytes: Bytes)] = []
    private var running = 0
    private var isStopped = false
    private var warnedOf = ""

    init(_ link: PeerLink) { self.link = link }

    private var transport: PeerTransport { link.transport }

    /// False when too many wait already.
    func send(_ message: borrowing Message) -> Bool {
        let limits = transport.limits
        guard queue.count < limits.pipelineQueueMax, !isStopped else { return false }
        queue.append((message.kind, RaftpbCodec.encode(message)))
        postNext()
        return true
    }

    private func postNext() {
        while running < transport.limits.pipelineConnectionsMax, !queue.isEmpty { post(queue.removeFirst().bytes) }
    }

    private func post(_ bytes: Bytes) {
        running += 1
        let limits = transport.limits
        var request = HTTP1ClientRequest(
            "POST", "/raft", headers: link.requestHeaders + [("Content-Type", "application/protobuf")], body: .bytes(bytes))
        request.headTimeout = limits.readTimeout
        request.stallTimeout = limits.writeTimeout
        request.silenceTimeout = limits.readTimeout
        request.allowsForRoundTrips = true
        let url = link.urlsInOrder.first
        // Nothing is sent twice here, since a proposal that arrives twice would be applied twice. Raft repeats what must arrive.
        transport.client.send(request, to: url.map { [$0] } ?? [], isRepeatable: false) { [weak self] result in
            self?.ended(result, url, bytes.count)
        }
    }

    private func ended(_ result: Result<PooledHTTPClient.Response, HTTP1ClientFailure>, _ url: TransportURL?, _ count: Int) {
        running -= 1
        guard !isStopped else { return }
        switch result {
        case .success(let response) where response.status == 204:
            warnedOf = ""
            link.activate()
            link.metrics.sentBytes.add(UInt64(count))
            if response.header(PeerHeaders.droppedName.lowercased()) != nil { link.lost() }
        case .success(let response):
            let reason = refusal(response)
            link.deactivate("write", on: "pipeline", reason)
            link.lost()
        case .failure(let failure):
            if let url { link.failed(url) }
            link.deactivate("write", on: "pipeline", failure.reason)
            link.lost()
        }
        postNext()
    }

    private func refusal(_ response: PooledHTTPClient.Response) -> String {
        let text = response.body.string.filter { $0 != "\n" }
        let objection = transport.objection(toAnswerOf: link.id, status: response.status, header: { response.header($0) }, text: text)
        if response.status == 412 { warnOnce("request sent was ignored by remote peer", objection ?? text) }
        return objection ?? "unexpected http status \(response.status) (\(text))"
    }

    private func warnOnce(_ message: String, _ error: String) {
        guard warnedOf != error else { return }
        warnedOf = error
        transport.logger.warn(
            message,
            ["local-member-id": "\(transport.identity.memberID.hex)", "remote-peer-id": "\(link.id.hex)", "error": "\(error)"])
    }

    func stop() {
        isStopped = true
        queue.removeAll()
    }
}
