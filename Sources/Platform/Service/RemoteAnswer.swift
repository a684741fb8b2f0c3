import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import EtcdWire

/// What a member has answered at its peer URL. Such a question needs neither a quorum nor a login.
package struct RemoteAnswer {
    package typealias Outcome = Result<RemoteAnswer, RemoteFailure>

    package static let membersPath: String = "/members"

    package var status: Int
    package var body: Bytes
    /// Of the header X-Etcd-Cluster-ID, if it holds one.
    package var clusterID: ClusterID?
    /// Names the web proxy that may have answered in place of the member.
    package var proxyNote: String = ""

    package static func of(_ outcome: Result<PooledHTTPClient.Response, HTTP1ClientFailure>, from address: TransportURL) -> Outcome {
        switch outcome {
        case .failure(let failure):
            // With TLS 1.3, a server judges the client's certificate after the handshake.
            let isClosed: Bool = failure.kind == .closed && address.scheme == .https
            let hint: String = isClosed ? "; it may have refused this member's TLS certificate, in which case its log says why" : ""
            let isOfTLS: Bool = isClosed || ["tls: ", "x509: "].contains { failure.reason.contains($0) }
            return .failure(RemoteFailure(description: "\(failure)\(hint)", isOfTLS: isOfTLS))
        case .success(let response):
            let id = response.header("x-etcd-cluster-id").flatMap { UInt64($0, radix: 16) }
            let note: String = ProxyRules.environment.note(for: address)
            return .success(RemoteAnswer(status: response.status, body: response.body, clusterID: id.map { ClusterID($0) }, proxyNote: note))
        }
    }

    /// Throws unless the status is 200.
    package func accepted() throws(RemoteFailure) -> RemoteAnswer {
        guard status != 200 else { return self }
        let text: String = String(body.string.prefix { !$0.isNewline }.prefix(300).filter { $0.asciiValue ?? 0 >= 32 })
        throw RemoteFailure(description: "HTTP status \(status)\(proxyNote)" + (text.isEmpty ? "" : ": " + text))
    }

    package func members() throws(RemoteFailure) -> [MemberDescription] {
        let list: Bytes = try accepted().body
        do { return try .init(json: list.span) } catch { throw RemoteFailure(description: "the list of members cannot be read: \(error)") }
    }
}

package struct RemoteFailure: Error, Equatable, CustomStringConvertible {
    package var description: String
    /// Something listens there, and TLS has failed, or the connection was closed after the handshake.
    package var isOfTLS: Bool

    package init(description: String, isOfTLS: Bool = false) { (self.description, self.isOfTLS) = (description, isOfTLS) }
}

extension HTTP1ClientRequest {
    /// For a peer URL. `timeout` limits the time to connect, and each silence afterwards.
    package init(_ method: String = "GET", ofPeer path: String, body: Bytes? = nil, timeout: Interval) {
        self = body.map { HTTP1ClientRequest(method, path, body: .bytes($0)) } ?? HTTP1ClientRequest(method, path)
        (lookupTimeout, connectTimeout) = (timeout, timeout)
        limitSilence(to: timeout, total: timeout.scaled(by: 5))
    }

    /// Waits for the answer.
    package func ask(_ url: TransportURL, dialer: Dialer) -> RemoteAnswer.Outcome {
        RemoteAnswer.of(PooledHTTPClient.sendNow(self, to: [url], dialer: dialer), from: url)
    }
}

extension PooledHTTPClient {
    package func askPeer(
        _ path: String = RemoteAnswer.membersPath, at url: TransportURL, timeout: Interval, _ done: @escaping (RemoteAnswer.Outcome) -> Void
    ) {
        send(HTTP1ClientRequest(ofPeer: path, timeout: timeout), to: [url]) { done(RemoteAnswer.of($0, from: url)) }
    }

    /// Asks all at once, since some may be down, and runs the loop until each has answered or failed, or until one answer `isEnough`.
    package func askPeers(
        _ path: String = RemoteAnswer.membersPath, at urls: [TransportURL], timeout: Interval, until isEnough: (RemoteAnswer) -> Bool = { _ in false }
    ) -> [TransportURL: RemoteAnswer.Outcome] {
        var outcomes: [TransportURL: RemoteAnswer.Outcome] = [:]
        for url in Set(urls) { askPeer(path, at: url, timeout: timeout) { outcomes[url] = $0 } }
        let limit: Instant = Clock.now + timeout.scaled(by: 6)
        while outcomes.count < Set(urls).count, Clock.now < limit, !outcomes.values.contains(where: { (try? isEnough($0.get())) == true }) {
            context.loop.turn(until: limit)
        }
        return outcomes
    }
}
