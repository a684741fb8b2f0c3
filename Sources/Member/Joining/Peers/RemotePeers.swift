import EtcdBase
import EtcdHTTP
import EtcdNetwork
import Service

/// Requests to other members' peer addresses at start, each with a time limit.
package protocol RemotePeers {
    /// GET `path` at the peer address `url`. `timeout` limits the time to connect, and each silence afterwards.
    func get(_ path: String, at url: String, timeout: Interval) -> Result<RemoteAnswer, RemoteFailure>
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
        return HTTP1ClientRequest(ofPeer: path, timeout: timeout).ask(address, dialer: dialer)
    }
}
