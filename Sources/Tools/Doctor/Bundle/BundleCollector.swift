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
    private typealias Source = (directory: String, address: Examination.Address, pages: Examination.Address)

    private static let sampleSecondsMax: Int64 = 30
    private static let pageBytesMax: Int = 32 << 20

    private let examination: Examination
    private let http: PooledHTTPClient
    private var bundle: DoctorBundle = .init()
    private var openRequests: Int = 0
    private var anonymousChannels: [Channel] = []

    package init(_ examination: Examination) {
        self.examination = examination
        http = PooledHTTPClient(examination.client.loop, dialer: examination.options.dialer)
    }

    /// The CPU profiles cover `time`, which is also the time between the two samples of the metrics.
    package func collect(for time: Interval) -> DoctorBundle {
        let seconds: Int64 = min(max(1, time.milliseconds / 1000), Self.sampleSecondsMax)
        let sources: [Source] = findSources()
        for source in sources {
            fetchState(from: source)
            fetchProfiles(from: source, seconds: seconds)
        }
        examination.wait(until: Clock.now + .seconds(seconds)) { openRequests == 0 && bundle.files.isEmpty }
        for source in sources { fetch("/metrics", as: "metrics-2.txt", from: source) }
        examination.wait(until: .distantFuture) { openRequests == 0 }
        http.close()
        for channel in anonymousChannels { channel.close() }
        return bundle
    }

    /// One address for each member that has answered, and all addresses at which no member has answered.
    private func findSources() -> [Source] {
        let members: [DoctorFacts.Member] = examination.facts.members
        var sources: [Source] = []
        for address in examination.addresses {
            let member: DoctorFacts.Member? = members.first { isAddress(address, of: $0) }
            guard member != nil || !isSecondAddress(address) else { continue }
            let directory: String = "\(sources.count + 1)-\(Self.fileName(member?.label ?? address.endpoint.target))"
            bundle.sources[directory] = address.endpoint.text
            let pages: Examination.Address? = ([address] + examination.addresses).first { other in
                member.map { other.members == [$0.id] } == true && other.failures[.metrics] == nil
            }
            sources.append((directory, address, pages ?? address))
        }
        for member in members where member.listed.clientURLs.isEmpty && examination.route(to: member.id) == nil {
            bundle.missing["member \(member.label)"] = "it has not answered at any endpoint, and its client URL is not known"
        }
        return sources
    }

    private func isAddress(_ address: Examination.Address, of member: DoctorFacts.Member) -> Bool {
        let advertised: [Examination.Address] = examination.addresses.filter { other in
            member.listed.clientURLs.contains { Endpoint($0).place == other.endpoint.place }
        }
        let direct: Examination.Address? = (advertised + examination.addresses).first { $0.members == [member.id] }
        return address === (direct ?? advertised.first)
    }

    private func isSecondAddress(_ address: Examination.Address) -> Bool {
        examination.facts.members.contains { address.members == [$0.id] }
    }

    /// A member's name may contain anything, such as `../`.
    private static func fileName(_ text: String) -> String {
        String(text.prefix(40).map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "-" })
    }

    private func fetchState(from source: Source) {
        for channel in channels(to: source.address.endpoint) {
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
        let login: ClientConfiguration = examination.client.configuration
        guard examination.facts.listFailure != nil, !login.user.isEmpty, let channel = channels(to: source.address.endpoint).last else { return }
        let request: Sitepb.SiteRequest = .with { ($0.user, $0.password) = (login.user, login.password) }
        call(.siteState, request.encoded(), on: channel, returning: Sitepb.SiteResponse.self, as: "state.json", from: source)
    }

    private func fetchProfiles(from source: Source, seconds: Int64) {
        let hint: String = "profiles need --enable-pprof on the member"
        fetch("/debug/pprof/goroutine?debug=1", as: "stacks.txt", from: source, ifAbsent: hint)
        fetch("/debug/pprof/profile?seconds=\(seconds)", as: "cpu.pprof", from: source, ifAbsent: hint, taking: .seconds(seconds))
    }

    /// Includes a channel without the user, because a login needs a quorum.
    private func channels(to endpoint: Endpoint) -> [Channel] {
        let client: BlockingClient = examination.client
        var anonymous: ClientConfiguration = client.configuration
        guard !anonymous.user.isEmpty else { return [client.channel(to: endpoint)] }
        (anonymous.user, anonymous.password, anonymous.token) = ("", "", nil)
        anonymous.endpoints = [endpoint]
        let channel = Channel(client.loop, anonymous)
        anonymousChannels.append(channel)
        return [client.channel(to: endpoint), channel]
    }

    private func call<Response: WireMessage>(
        _ method: GRPCMethod, _ request: Bytes = Bytes(), on channel: Channel, returning: Response.Type, as name: String, from source: Source
    ) {
        let path: String = "\(source.directory)/\(name)"
        openRequests += 1
        channel.unary(method, request, deadline: Clock.now + examination.patience) { [self] outcome in
            openRequests -= 1
            do throws(ClientError) {
                bundle.add(path, try Response(answer: outcome).json())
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
        guard case .tcp = source.pages.endpoint.place, let url = source.pages.url else {
            bundle.missing[path] = "\(source.pages.endpoint) is not a TCP address"
            return
        }
        var request = HTTP1ClientRequest("GET", target)
        request.limitSilence(to: examination.patience + time)
        request.lookupTimeout = examination.patience
        openRequests += 1
        http.send(request, to: [url], bodyBytesMax: Self.pageBytesMax) { [self] result in
            openRequests -= 1
            switch result {
            case .failure(let failure): bundle.missing[path] = failure.reason
            case .success(let page):
                if page.status == 200, let bytes = content(page.body) { return bundle.add(path, bytes) }
                let hasPages: Bool = source.pages.failures[.metrics] == nil
                let absence: String? =
                    hasPages ? hint : "this address serves no HTTP pages; add the member's --listen-client-http-urls to --endpoints"
                bundle.missing[path] = (page.status == 404 ? absence : nil) ?? "unexpected response with HTTP status \(page.status)"
            }
        }
    }
}
