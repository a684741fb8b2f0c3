import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// Fetches the files of a `DoctorBundle` from the addresses that an examination has found. The client's thread.
///
/// It requests only pages that contain no secrets. For example, upstream etcd shows its command line in `/debug/vars`, and the arguments of
/// functions in `goroutine?debug=2`.
package final class BundleCollector {
    /// A member may serve its HTTP pages at another address than gRPC (`--listen-client-http-urls`).
    private typealias Source = (directory: String, address: SurveyAddress, pages: SurveyAddress)

    private static let sampleSecondsMax: Int64 = 30

    private let examination: Examination
    private let survey: MemberSurvey
    private var bundle: DoctorBundle = .init()
    private var openRequests: Int = 0

    package init(_ examination: Examination) {
        self.examination = examination
        survey = examination.survey
    }

    /// The CPU profiles cover `time`, which is also the time between the two samples of the metrics.
    package func collect(for time: Interval) -> DoctorBundle {
        let seconds: Int64 = min(max(1, time.milliseconds / 1000), Self.sampleSecondsMax)
        findBalancers()
        let sources: [Source] = findSources()
        for source in sources {
            fetchState(from: source)
            fetchProfiles(from: source, seconds: seconds)
        }
        survey.wait(until: Clock.now + .seconds(seconds)) { openRequests == 0 && bundle.files.isEmpty }
        for source in sources { fetch("/metrics", as: "metrics-2.txt", from: source) }
        survey.wait { openRequests == 0 }
        return bundle
    }

    /// A load balancer leads to one member for as long as the same connection is used. Concurrent requests need several connections.
    private func findBalancers() {
        for address in survey.addresses where address.observations.hasPages {
            for _ in 0...examination.facts.members.count {
                openRequests += 1
                examination.fetchMetrics(address) { [self] metrics in
                    openRequests -= 1
                    if let member = metrics?.memberID { address.members.insert(member) }
                }
            }
        }
        survey.wait { openRequests == 0 }
    }

    /// One address for each member that has answered, and all addresses at which no member has answered.
    private func findSources() -> [Source] {
        let members: [DoctorFacts.Member] = examination.facts.members
        var sources: [Source] = []
        for address in survey.addresses {
            let member: DoctorFacts.Member? = members.first { isAddress(address, of: $0) }
            guard member != nil || !isSecondAddress(address) else { continue }
            let directory: String = "\(sources.count + 1)-\(Self.fileName(member?.label ?? address.endpoint.target))"
            bundle.sources[directory] = address.endpoint.text
            let pages: SurveyAddress? = ([address] + survey.addresses).first { other in
                member.map { other.members == [$0.id] } == true && other.observations.hasPages
            }
            sources.append((directory, address, pages ?? address))
        }
        for member in members where member.listed.clientURLs.isEmpty && survey.route(to: member.id) == nil {
            bundle.missing["member \(member.label)"] = "it has not answered at any endpoint, and its client URL is not known"
        }
        return sources
    }

    private func isAddress(_ address: SurveyAddress, of member: DoctorFacts.Member) -> Bool {
        let advertised: [SurveyAddress] = survey.addresses.filter { $0.isAdvertised(by: member.listed) }
        let direct: SurveyAddress? = (advertised + survey.addresses).first { $0.members == [member.id] }
        return address === (direct ?? advertised.first)
    }

    private func isSecondAddress(_ address: SurveyAddress) -> Bool {
        examination.facts.members.contains { address.members == [$0.id] }
    }

    /// A member's name may contain anything, such as `../`.
    private static func fileName(_ text: String) -> String {
        String(text.prefix(40).map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "-" })
    }

    private func fetchState(from source: Source) {
        for channel in source.address.channels.reversed() {
            call(.status, on: channel, returning: Etcdserverpb.StatusResponse.self, as: "status.json", from: source)
            call(.memberList, on: channel, returning: Etcdserverpb.MemberListResponse.self, as: "members.json", from: source)
        }
        fetchStateWithoutLogin(from: source)
        fetch("/version", as: "version.json", from: source)
        fetch("/metrics", as: "metrics-1.txt", from: source)
        fetch(ClusterTimeline.path, as: "timeline.json", from: source, ifAbsent: "upstream members keep no timeline") { page in
            // The details of events contain keys and user names.
            (try? MemberTimeline(json: page.span)).map { MemberTimeline(member: $0.member, isPartial: true, events: $0.events).json }
        }
    }

    /// etcd-swift members check this call's password themselves, so it gives their state and member list even without a quorum.
    private func fetchStateWithoutLogin(from source: Source) {
        guard examination.facts.listFailure != nil, !examination.client.configuration.user.isEmpty else { return }
        let request: Bytes = survey.signed(Sitepb.SiteRequest(), for: source.address)
        call(.siteState, request, on: source.address.anonymous, returning: Sitepb.SiteResponse.self, as: "state.json", from: source)
    }

    private func fetchProfiles(from source: Source, seconds: Int64) {
        let hint: String = "profiles need --enable-pprof on the member"
        fetch("/debug/pprof/goroutine?debug=1", as: "stacks.txt", from: source, ifAbsent: hint)
        fetch("/debug/pprof/profile?seconds=\(seconds)", as: "cpu.pprof", from: source, ifAbsent: hint, taking: .seconds(seconds))
    }

    private func call<Response: WireMessage>(
        _ method: GRPCMethod, _ request: Bytes = Bytes(), on channel: Channel, returning: Response.Type, as name: String, from source: Source
    ) {
        let path: String = "\(source.directory)/\(name)"
        openRequests += 1
        survey.call(method, request, at: source.address, on: channel) { [self] (answer: MemberSurvey.Answer<Response>) in
            openRequests -= 1
            do throws(ClientError) {
                bundle.add(path, try answer.get().json())
            } catch {
                bundle.missing[path] = channel.connectionError ?? error.message
            }
        }
    }

    /// `content` returns nil if the page is not what was expected.
    private func fetch(
        _ target: String, as name: String, from source: Source, ifAbsent hint: String? = nil, taking time: Interval = .zero,
        content: @escaping (Bytes) -> [UInt8]? = { $0.array }
    ) {
        let path: String = "\(source.directory)/\(name)"
        openRequests += 1
        examination.fetch(target, at: source.pages, taking: time) { [self] result in
            openRequests -= 1
            switch result {
            case .failure(let failure): bundle.missing[path] = failure.reason
            case .success(let page):
                if page.status == 200, let bytes = content(page.body) { return bundle.add(path, bytes) }
                let advice: String = "this address serves no HTTP pages; add the member's --listen-client-http-urls to --endpoints"
                let absence: String? = source.pages.observations.deniesPages ? advice : hint
                bundle.missing[path] = (page.status == 404 ? absence : nil) ?? "unexpected response with HTTP status \(page.status)"
            }
        }
    }
}
