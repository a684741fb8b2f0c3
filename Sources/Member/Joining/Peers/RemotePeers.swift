import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import Peer

/// Requests to other members' peer addresses at start, each with a time limit.
package protocol RemotePeers {
    /// GET `path` at the peer address `url`. `timeout` limits the time to connect, and each silence afterwards.
    func get(_ path: String, at url: String, timeout: Interval) -> Result<RemoteAnswer, RemoteFailure>
}

package struct RemoteAnswer {
    var status: Int
    package var body: Bytes
    /// Of the header X-Etcd-Cluster-ID, if it holds one.
    var clusterID: ClusterID?
    /// Names the web proxy that may have answered in place of the member.
    var proxyNote: String = ""
}

package struct RemoteFailure: Error, Equatable, CustomStringConvertible {
    package var description: String
    /// Something listens there, and TLS has failed, or the connection was closed after the handshake.
    var isOfTLS: Bool = false
}

/// Sends requests over HTTP and waits for the answers.
package struct HTTPRemotePeers: RemotePeers {
    let dialer: Dialer

    package init(dialer: Dialer) {
        self.dialer = dialer
    }

    package func get(_ path: String, at url: String, timeout: Interval) -> Result<RemoteAnswer, RemoteFailure> {
        let address: TransportURL
        do throws(TransportURLError) { address = try TransportURL(url) } catch {
            return .failure(RemoteFailure(description: error.reason))
        }
        var request = HTTP1ClientRequest("GET", path)
        request.connectTimeout = timeout
        request.limitSilence(to: timeout, total: timeout.scaled(by: 5))
        return RemoteAnswer.of(PooledHTTPClient.sendNow(request, to: [address], dialer: dialer), from: address)
    }
}

extension RemoteAnswer {
    static func of(_ outcome: Result<PooledHTTPClient.Response, HTTP1ClientFailure>, from address: TransportURL) -> Result<Self, RemoteFailure> {
        switch outcome {
        case .failure(let failure):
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
}
