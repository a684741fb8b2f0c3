import EtcdBase
import EtcdClientCore
import EtcdHTTP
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
        var onlyWaits: Bool = false
    }
}

extension Examination {
    /// Asks each fenced or waiting member what only it has.
    func surveyFenced() {
        for address in survey.addresses {
            guard let id = address.observations.fencedMember, !facts.fenced.contains(where: { $0.id == id }) else { continue }
            var fenced = DoctorFacts.Fenced(id: id, endpoint: address.endpoint.text, state: ask(.siteState, at: address)?.state)
            if let state = fenced.state, state.sharedRevision > 0, state.sharedRevision < state.revision, let page = ask(.siteLost, at: address) {
                fenced.keys = page.kvs.map(\.key)
                fenced.hasMoreKeys = !page.done
            }
            fenced.otherSide = ask(.siteKeep, at: address).map { Set($0.rivals.map(\.address)).ordered() }
            fenced.onlyWaits = address.observations.onlyWaits
            facts.fenced.append(fenced)
        }
    }

    private func ask(_ method: GRPCMethod, at address: SurveyAddress) -> Sitepb.SiteResponse? {
        try? survey.ask(method, survey.signed(.with { $0.dryRun = true }, for: address), at: address, on: address.anonymous).get()
    }
}
