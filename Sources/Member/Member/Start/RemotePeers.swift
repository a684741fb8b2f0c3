import EtcdBase
import EtcdHTTP
import EtcdPlatform
import Peer

/// Requests to other members' peer addresses at start, each with a time limit.
protocol RemotePeers {
    /// GET `path` at the peer address `url`.
    func get(_ path: String, at url: String, timeout: Interval) -> Result<RemoteAnswer, RemoteFailure>
}

struct RemoteAnswer {
    var status: Int
    var body: Bytes
    /// Of the header X-Etcd-Cluster-ID, if it holds one.
    var clusterID: ClusterID?
}

struct RemoteFailure: Error, Equatable, CustomStringConvertible {
    var description: String
}

/// Sends requests over HTTP and waits for the answers.
struct HTTPRemotePeers: RemotePeers {
    let dialer: Dialer

    func get(_ path: String, at url: String, timeout: Interval) -> Result<RemoteAnswer, RemoteFailure> {
        let address: TransportURL
        do throws(TransportURLError) { address = try TransportURL(url) } catch {
            return .failure(RemoteFailure(description: error.reason))
        }
        var request = HTTP1ClientRequest("GET", path)
        request.deadline = timeout
        switch PooledHTTPClient.sendNow(request, to: [address], dialer: dialer) {
        case .failure(let failure): return .failure(RemoteFailure(description: "\(failure)"))
        case .success(let response):
            let id = response.header("x-etcd-cluster-id").flatMap { UInt64($0, radix: 16) }
            return .success(RemoteAnswer(status: response.status, body: response.body, clusterID: id.map { ClusterID($0) }))
        }
    }
}
