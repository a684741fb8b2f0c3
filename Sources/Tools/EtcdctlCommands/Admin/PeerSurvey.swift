import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import EtcdWire
import MemberFlags
import Service

/// Asks members at their peer URLs, with one machine's certificate, and remembers why an address has not answered.
final class PeerSurvey {
    /// What the member at one address knows about its cluster.
    struct Answer {
        let url: TransportURL
        let cluster: ClusterID
        let members: [Etcdserverpb.Member]

        var sender: Etcdserverpb.Member? { members.first { $0.peerURLs.contains(url.text) } }
    }

    let credentials: TLSCredentials
    private let dialer: Dialer
    private let timeout: Interval
    /// Why an address has not answered when it was last asked for the members.
    private(set) var failures: [TransportURL: String] = [:]

    init(as tls: TLSSettings, from source: SocketAddress?, timeout: Interval = .seconds(3)) {
        credentials = TLSCredentials(.client, tls, purpose: "connections to members", logger: Logger(level: .error))
        (dialer, self.timeout) = (Dialer.secure(credentials, application: nil).from(source), timeout)
    }

    convenience init(as machine: MachineCredentials) { self.init(as: machine.peerTLS, from: machine.settings.source) }

    /// Asks these addresses, and then those that their answers add.
    func follow(_ known: [TransportURL]) -> [Answer] {
        let answers: [Answer] = ask(known)
        let listed: [TransportURL] = answers.flatMap(\.members).flatMap(\.peerURLs).compactMap { try? TransportURL($0) }
        return answers + ask(Array(Set(listed).subtracting(known)))
    }

    func ask(_ urls: [TransportURL]) -> [Answer] {
        let outcomes: [TransportURL: RemoteAnswer.Outcome] = get(RemoteAnswer.membersPath, at: urls)
        return Set(urls).ordered { $0.text < $1.text }.compactMap { url in
            failures[url] = nil
            do throws(RemoteFailure) {
                let answer: RemoteAnswer = try (outcomes[url] ?? .failure(RemoteFailure(description: "no answer in time"))).get()
                let members: [Etcdserverpb.Member] = try answer.members().map(\.message).ordered { $0.id < $1.id }
                return answer.clusterID.map { Answer(url: url, cluster: $0, members: members) }
            } catch { failures[url] = error.description }
            return nil
        }
    }

    /// What the members at these addresses have stored. Upstream members do not tell.
    func states(at urls: [TransportURL]) -> [TransportURL: Sitepb.MemberState] {
        // In one expression with the span, Swift 6.3 releases an answer that was never made if `accepted` throws.
        let answers = get("/members/state", at: urls).compactMapValues { try? $0.get().accepted() }
        return answers.compactMapValues { try? Sitepb.MemberState(decoding: $0.body.span) }
    }

    /// The answers to `MachinePage.state`. A member without credentials, or of the release 1519238d, gives none.
    func machineStates(at urls: [TransportURL]) -> [TransportURL: [String: String]] {
        get(MachinePage.state.rawValue, at: urls).compactMapValues { try? [String: String](labelledIn: $0.get().accepted().body.string) }
    }

    func send(_ method: String, _ path: String, body: Bytes? = nil, to url: TransportURL) -> RemoteAnswer.Outcome {
        HTTP1ClientRequest(method, ofPeer: path, body: body, timeout: .seconds(10)).ask(url, dialer: dialer)
    }

    private func get(_ path: String, at urls: [TransportURL]) -> [TransportURL: RemoteAnswer.Outcome] {
        guard let loop = try? EventLoop() else { return [:] }
        let client = PooledHTTPClient(loop, dialer: dialer)
        defer { client.close() }
        return client.askPeers(path, at: urls, timeout: timeout)
    }
}
