import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

extension DoctorFacts {
    /// After a recovery such a member is in no member list, so it is found only at a given endpoint.
    struct Fenced {
        var id: UInt64
        var endpoint: String
        /// Nil if it does not tell, as without the role root.
        var state: Sitepb.MemberState?
        /// The keys that it has changed after the revision that it shares with the cluster.
        var keys: [[UInt8]] = []
        var hasMoreKeys: Bool = false
        /// The addresses of the other side. Nil if the member refuses `etcdctl cluster keep`.
        var otherSide: [String]?
    }
}

extension Examination {
    /// Asks each fenced or waiting member what only it has. A login needs a quorum, so the calls carry the password.
    func surveyFenced() {
        var anonymous: ClientConfiguration = client.configuration
        anonymous.user = ""
        anonymous.password = ""
        for address in addresses {
            guard let id = address.fencedMember, !facts.fenced.contains(where: { $0.id == id }) else { continue }
            anonymous.endpoints = [address.endpoint]
            let channel = Channel(client.loop, anonymous)
            defer { channel.close() }
            var fenced = DoctorFacts.Fenced(id: id, endpoint: address.endpoint.text, state: ask(.siteState, on: channel)?.state)
            if let state = fenced.state, state.sharedRevision > 0, state.sharedRevision < state.revision, let page = ask(.siteLost, on: channel) {
                fenced.keys = page.kvs.map(\.key)
                fenced.hasMoreKeys = !page.done
            }
            fenced.otherSide = ask(.siteKeep, on: channel).map { Set($0.rivals.map(\.address)).ordered() }
            facts.fenced.append(fenced)
        }
    }

    private func ask(_ method: GRPCMethod, on channel: Channel) -> Sitepb.SiteResponse? {
        var request = Sitepb.SiteRequest()
        request.dryRun = true
        request.user = client.configuration.user
        request.password = client.configuration.password
        let deadline: Instant = Clock.now + patience
        var outcome: Result<Bytes, GRPCStatus>?
        channel.unary(method, request.encoded(), deadline: deadline) { outcome = $0 }
        wait(until: deadline) { outcome != nil }
        return outcome.flatMap { try? Sitepb.SiteResponse(answer: $0) }
    }
}
