import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import EtcdWire
import TextFormats

/// Gathers `DoctorFacts` with requests that every etcd has and that change nothing. Decides whom to ask, how often and for how long, and
/// leaves the judgement to `Diagnosis`. The client's thread.
///
/// Each address is asked at its own pace, so that a frozen member holds up no other. Answers are filed under the member id that they carry,
/// because an address may lead to any member, or through a proxy to each in turn.
package final class Examination {
    package struct Options {
        /// For each answer.
        package var patience: Interval
        /// Opens connections for HTTP/1.1.
        package var dialer: Dialer
        package var showsProgress = false
        package var visitsPeerPorts = true
        package var isForConsole = false
        /// Why an advertised client URL must not be asked; nil: it may.
        package var objection: (Endpoint) -> String? = { _ in nil }

        package init(patience: Interval, dialer: Dialer) {
            self.patience = patience
            self.dialer = dialer
        }
    }

    /// What is known of one address.
    final class Address {
        let endpoint: Endpoint
        let url: TransportURL?
        /// Those that have answered here.
        var members: Set<UInt64> = []
        var failures: [DoctorFacts.Question: String] = [:]
        var clock: DoctorFacts.ClockOffset?
        var isOfOtherCluster: Bool { otherCluster != nil }
        var otherCluster: Etcdserverpb.ResponseHeader?
        var waitsWithoutData: Bool = false
        /// By the last metrics that it gave.
        var fencedMember: UInt64?

        init(_ endpoint: Endpoint, isTLS: Bool) {
            self.endpoint = endpoint
            url = try? TransportURL((isTLS ? "https://" : "http://") + endpoint.authority)
        }
    }

    /// Something that is done again and again, but not twice at a time.
    private final class Routine {
        let pause: Interval
        let run: (_ done: @escaping () -> Void) -> Void
        var dueAt = Instant(nanoseconds: .min)

        init(_ pause: Interval, _ run: @escaping (_ done: @escaping () -> Void) -> Void) {
            self.pause = pause
            self.run = run
        }
    }

    let client: BlockingClient
    /// For each answer.
    let patience: Interval
    var facts = DoctorFacts()
    private(set) var addresses: [Address] = []
    let options: Options
    private let given: [Endpoint]
    private let http: PooledHTTPClient
    private let listeners: ListenerCheck
    private var routines: [Routine] = []
    private var began = Clock.now
    private var isObserving = false
    /// A wrong password, or endpoints of two clusters.
    private var mistake: ExitError?

    /// How often each member is asked in the shortest observation.
    private static let samples: Int64 = 10
    private static let tick = Interval.milliseconds(20)

    package init(_ client: BlockingClient, _ options: Options) {
        self.client = client
        self.options = options
        patience = options.patience
        given = client.configuration.endpoints
        http = PooledHTTPClient(client.loop, dialer: options.dialer)
        listeners = ListenerCheck(client.loop, patience: options.patience)
        facts.identity = Self.file("--cert", client.configuration.security.certificateFile)
        facts.authorities = Self.file("--cacert", client.configuration.security.authoritiesFile)
        facts.isInContainer = ["/.dockerenv", "/run/.containerenv"].contains { Files.stamp($0) != nil }
        (facts.processManager, facts.isForConsole) = (.current, options.isForConsole)
        facts.compose = ComposeEnvironment()
    }

    private static func file(_ flag: String, _ path: String?) -> DoctorFacts.File? {
        guard let path else { return nil }
        return (try? CertificateSummary.all(inFile: path)).map { .init(flag: flag, path: path, certificates: $0) }
    }

    /// Observes for `least`, and for up to `patience` more while `isInDoubt`. Without a member list, the facts hold only certificates.
    func run(for least: Interval, isInDoubt: (DoctorFacts) -> Bool) throws(ExitError) -> DoctorFacts {
        for endpoint in given { add(endpoint) }
        listMembers()
        if let mistake { throw mistake }
        if facts.members.isEmpty { inferMembers() }
        for (position, member) in facts.members.enumerated() {
            for endpoint in member.listed.clientURLs.map({ Endpoint($0) }) {
                if let objection = options.objection(endpoint) { facts.members[position].failures[.status] = objection } else { add(endpoint) }
            }
        }
        for address in addresses { listeners.check(client: address.endpoint, at: address.url, of: advertiser(address), clusterID: facts.clusterID) }
        if facts.members.isEmpty {
            wait(until: Clock.now + patience) { listeners.isDone }
        } else {
            observe(for: least, isInDoubt: isInDoubt)
            if let mistake { throw mistake }
            compareHashes()
            surveySpace()
        }
        surveyFenced()
        collect()
        return facts
    }

    /// Ends all connections, also those of the client.
    package func close() {
        http.close()
        listeners.close()
        client.close()
    }

    private func add(_ endpoint: Endpoint) {
        guard !addresses.contains(where: { $0.endpoint.place == endpoint.place }) else { return }
        addresses.append(Address(endpoint, isTLS: endpoint.isTLS || endpoint.isIndifferentToTLS && client.configuration.security.isDefault))
    }

    private func advertiser(_ address: Address) -> UInt64? {
        facts.members.first { $0.listed.clientURLs.contains { Endpoint($0).place == address.endpoint.place } }?.id
    }

    // MARK: The member list

    /// Asks also without the user, whose login needs a quorum.
    private func listMembers() {
        var open: [ObjectIdentifier: Int] = [:]
        var anonymous = client.configuration
        (anonymous.user, anonymous.password, anonymous.token) = ("", "", nil)
        var channels: [Channel] = []
        for address in addresses {
            anonymous.endpoints = [address.endpoint]
            let own = client.configuration.user.isEmpty ? [] : [Channel(client.loop, anonymous)]
            channels += own
            for channel in own + [client.channel(to: address.endpoint)] {
                open[ObjectIdentifier(address), default: 0] += 1
                channel.onAttemptFailed = { [self] attempt, status in
                    client.channel.onAttemptFailed?(attempt, status)
                    guard status.message == GRPCError.notSupportedForLearner.text else { return }
                    address.failures[.read] = "\(address.endpoint) is a learner, which does not list the members, so give a voter's address"
                }
                call(.memberList, Etcdserverpb.MemberListRequest(), .read, at: address, on: channel) {
                    [self] (list: Etcdserverpb.MemberListResponse?) in
                    open[ObjectIdentifier(address), default: 0] -= 1
                    if let list { take(list, from: address) }
                }
            }
        }
        wait(until: Clock.now + patience) {
            !facts.members.isEmpty
                || addresses.allSatisfy { open[ObjectIdentifier($0)] == 0 || client.channel(to: $0.endpoint).hasFailedToConnect(mayBeSlow: true) }
        }
        for channel in channels { channel.close() }
    }

    private func take(_ list: Etcdserverpb.MemberListResponse, from address: Address) {
        guard let header = list.header else {
            return address.failures[.read] = "\(address.endpoint) is a proxy that lists itself instead of the members, so give a member's address"
        }
        guard facts.members.isEmpty else { return }
        facts.clusterID = header.clusterID
        facts.members = list.members.ordered { ($0.name, $0.id) < ($1.name, $1.id) }.map { DoctorFacts.Member(listed: $0) }
    }

    /// The list may need a user, and a login needs a quorum. The metrics need neither.
    private func inferMembers() {
        facts.listFailure = addresses.map { failure(.read, at: $0) }.joined(separator: "; ")
        var open = 0
        for address in addresses where connectionError(address) == nil {
            open += 1
            fetchMetrics(address) { [self] metrics in
                open -= 1
                guard facts.members.isEmpty, let metrics, let own = metrics.memberID, metrics[.isLearner] != 1 else { return }
                let peers = metrics.members(.knownPeers, "Remote")
                guard metrics.isOurs || !peers.isEmpty else { return }
                func name(_ id: UInt64) -> String {
                    metrics.series[.awaitedMembers]?.first { $0.label("Remote") == GoText.hex(id) }?.label("name") ?? GoText.hex(id)
                }
                facts.members = Set(peers + [own]).ordered().map { id in .init(listed: .with { ($0.id, $0.name) = (id, name(id)) }) }
            }
        }
        wait(until: Clock.now + patience) { open == 0 || !facts.members.isEmpty }
    }

    // MARK: The observation

    private func observe(for least: Interval, isInDoubt: (DoctorFacts) -> Bool) {
        began = Clock.now
        isObserving = true
        let pause = Interval.nanoseconds(least.nanoseconds / Self.samples)
        for address in addresses {
            // An address that no member advertises may be a proxy's, which has to be asked once for each member.
            let pause = advertiser(address) == nil ? .nanoseconds(pause.nanoseconds / Int64(facts.members.count)) : pause
            for ask in [scrape, askStatus, read] { routines.append(Routine(pause) { ask(address, $0) }) }
        }
        routines.append(Routine(pause, causeSyncs))
        var bar = options.showsProgress ? ProgressBar("observing") : nil
        var lookAt = began + least
        let end = lookAt + patience + (addresses.map { client.channel(to: $0.endpoint).connectAllowance }.max() ?? .zero)
        wait(until: end) {
            bar?.update(Int((Clock.now - began).milliseconds), of: Int((lookAt - began).milliseconds)) { Diagnosis.time(Double($0) / 1000) }
            if options.visitsPeerPorts { checkPeerPorts() }
            guard mistake == nil, Clock.now >= lookAt else { return mistake != nil }
            lookAt = min(end, Clock.now + pause)
            facts.seconds = (Clock.now - began).seconds
            collect()
            return listeners.isDone && !isInDoubt(facts)
        }
        bar?.interrupt()
        facts.seconds = (Clock.now - began).seconds
        (routines, isObserving) = ([], false)
    }

    func wait(until deadline: Instant, _ isOver: () -> Bool) {
        while Clock.now < deadline, !isOver() {
            for routine in routines where routine.dueAt <= Clock.now {
                let next = Clock.now + routine.pause
                routine.dueAt = .distantFuture
                routine.run { routine.dueAt = next }
            }
            client.loop.turn(until: min(deadline, Clock.now + Self.tick))
        }
    }

    /// A loopback address is the member's own only if the member is on this machine.
    private func checkPeerPorts() {
        for member in facts.members where !listeners.hasCheckedPeerPorts(of: member.id) {
            let urls = member.listed.peerURLs.compactMap { try? TransportURL($0) }
            let isLocal = urls.contains { $0.isUnix || $0.host == "localhost" || SocketAddress(numericHost: $0.host, port: 0)?.isLoopback == true }
            guard !isLocal || addresses.contains(where: { $0.members == [member.id] && advertiser($0) == member.id }) else { continue }
            listeners.check(peers: urls, of: member.id)
        }
    }

    private func askStatus(_ address: Address, _ done: @escaping () -> Void) {
        let sent = Clock.now
        call(.status, Etcdserverpb.StatusRequest.with { $0.wantsBackups = true }, .status, at: address) {
            [self] (status: Etcdserverpb.StatusResponse?) in
            defer { done() }
            if let header = status?.header, header.clusterID == facts.clusterID {
                facts.answers.statuses[header.memberID] = status
                facts.views[address.endpoint.text, default: ([], nil)].status = status
            }
            guard isObserving, let status, let position = position(status.header, from: address) else { return }
            facts.members[position].statusSeconds.append((Clock.now - sent).seconds)
            facts.members[position].statuses.append(.init(at: (sent - began).seconds, value: status))
        }
    }

    /// The linearizable member list is the read that needs no permission.
    private func read(_ address: Address, _ done: @escaping () -> Void) {
        let sent = Clock.now
        call(.memberList, Etcdserverpb.MemberListRequest.with { $0.linearizable = true }, .read, at: address) {
            [self] (list: Etcdserverpb.MemberListResponse?) in
            defer { done() }
            if let list, let header = list.header, header.clusterID == facts.clusterID {
                let listed = Set(list.members.map(\.id))
                // A member that has just been removed is no second cluster.
                for removed in facts.answers.lists[header.memberID, default: []].subtracting(listed) { facts.answers.lists[removed] = nil }
                facts.answers.clusterID = header.clusterID
                facts.answers.note(list.members, by: header.memberID)
                facts.answers.confirmed.insert(header.memberID)
                facts.answers.members = list.members
                facts.views[address.endpoint.text, default: ([], nil)].members = list.members
            }
            guard isObserving, let position = position(list?.header, from: address) else { return }
            facts.members[position].reads.append(.init(at: (Clock.now - began).seconds, value: (Clock.now - sent).seconds))
        }
    }

    private func scrape(_ address: Address, _ done: @escaping () -> Void) {
        let sent = (Clock.now - began).seconds
        fetchMetrics(address) { [self] metrics in
            defer { done() }
            guard isObserving, let metrics, let position = facts.members.firstIndex(where: { $0.id == metrics.memberID }) else { return }
            address.members.insert(facts.members[position].id)
            // Answers that come by two addresses may overtake each other.
            guard facts.members[position].scrapes.last?.at ?? -1 < sent else { return }
            facts.members[position].scrapes.append(.init(at: (Clock.now - began).seconds, value: metrics))
        }
    }

    private func fetchMetrics(_ address: Address, _ done: @escaping (ScrapedMetrics?) -> Void) {
        guard case .tcp = address.endpoint.place, let url = address.url else {
            address.failures[.metrics] = "\(address.endpoint) is not a TCP address"
            return done(nil)
        }
        var request = HTTP1ClientRequest("GET", "/metrics")
        request.limitSilence(to: patience)
        request.lookupTimeout = patience
        let sent = Clock.wallNanoseconds
        http.send(request, to: [url], bodyBytesMax: 32 << 20) { result in
            switch result {
            case .failure(let failure):
                address.failures[.metrics] = failure.reason
                done(nil)
            case .success(let response):
                if let clock = DoctorFacts.ClockOffset(date: response.header("date"), sent: sent) {
                    address.clock = address.clock?.narrowed(by: clock) ?? clock
                }
                let metrics = ScrapedMetrics(page: response.body.span.array)
                if metrics.memberID == nil { address.failures[.metrics] = "\(url.text)/metrics is no member's page (status \(response.status))" }
                address.waitsWithoutData = metrics[.waitsWithoutData] == 1
                address.fencedMember = [["fenced"], ["diverged"]].contains(metrics.labels(.status, "status")) ? metrics.memberID : nil
                done(metrics)
            }
        }
    }

    /// The list of alarms is read through the log. So every member syncs and applies an entry, also in an idle cluster, and no data changes.
    private func causeSyncs(_ done: @escaping () -> Void) {
        let led = facts.members.filter { $0.status?.leader ?? 0 != 0 }
        guard let member = led.first(where: { $0.status?.leader == $0.id }) ?? led.first(where: \.votes), let address = route(to: member.id) else {
            facts.probeFailure = facts.members.contains { $0.status != nil } ? "there is no leader" : nil
            return done()
        }
        let request = Etcdserverpb.AlarmRequest.with { $0.action = .get }
        client.channel(to: address.endpoint).unary(.alarm, request.encoded(), deadline: Clock.now + patience, repeatable: true) { [self] outcome in
            if case .failure(let status) = outcome { facts.probeFailure = refusal(status) } else { facts.probeFailure = nil }
            done()
        }
    }

    // MARK: Calls

    /// The most direct address at which the member has answered.
    func route(to member: UInt64) -> Address? { addresses.filter { $0.members.contains(member) }.min { $0.members.count < $1.members.count } }

    /// That of the member that has answered, in `facts.members`.
    func position(_ header: Etcdserverpb.ResponseHeader?, from address: Address) -> Int? {
        guard let header else { return nil }
        if facts.clusterID == 0 { facts.clusterID = header.clusterID }
        guard header.clusterID == facts.clusterID else {
            if header.revision >= address.otherCluster?.revision ?? 0 { address.otherCluster = header }
            guard given.contains(address.endpoint) else { return nil }
            mistake = .arguments("the endpoints belong to different clusters: \(GoText.hex(facts.clusterID)), \(GoText.hex(header.clusterID))")
            return nil
        }
        address.members.insert(header.memberID)
        return facts.members.firstIndex { $0.id == header.memberID }
    }

    /// Notes a refusal as the address's failure for `question`.
    func call<Response: WireMessage>(
        _ method: GRPCMethod, _ request: some WireMessage, _ question: DoctorFacts.Question, at address: Address, on channel: Channel? = nil,
        _ done: @escaping (Response?) -> Void
    ) {
        (channel ?? client.channel(to: address.endpoint)).unary(method, request.encoded(), deadline: Clock.now + patience) { [self] outcome in
            switch outcome {
            case .success(let bytes): done(try? Response(decoding: bytes))
            case .failure(let status):
                if let refusal = refusal(status), status.message != GRPCError.notSupportedForLearner.text { address.failures[question] = refusal }
                done(nil)
            }
        }
    }

    /// Nil if the call has only had no answer, or found no leader.
    private func refusal(_ status: GRPCStatus) -> String? {
        let error = ClientError(status: status)
        if error.message.contains("authentication failed") { mistake = ExitError(ExitError.Status.badConnection, error.description) }
        if error.message.hasSuffix("user name is empty") { return "the cluster has authentication enabled, so give --user" }
        if error.message.hasSuffix("permission denied") { return "permission denied: that needs the role root" }
        return status.isPassing || status.code == GRPCCode.cancelled || error.message.hasPrefix("context ") ? nil : error.description
    }

    private func connectionError(_ address: Address) -> String? { client.channel(to: address.endpoint).connectionError }

    private func failure(_ question: DoctorFacts.Question, at address: Address) -> String {
        if address.isOfOtherCluster { return "another cluster answers at \(address.endpoint)" }
        if address.waitsWithoutData { return "the member at \(address.endpoint) has no data, and its log says what it waits for" }
        return address.failures[question] ?? "no answer from \(address.endpoint)" + (connectionError(address).map { ": " + $0 } ?? " in time")
    }

    /// Files what is known by address under the members.
    private func collect() {
        facts.now = Clock.wallNanoseconds / 1_000_000_000
        let foreign = addresses.filter(\.isOfOtherCluster).map(\.endpoint.text)
        facts.listeners = listeners.found.filter { !foreign.contains($0.url) }
        for (position, member) in facts.members.enumerated() {
            facts.members[position].clocks[.peerPort] = listeners.clocks[member.id]
            guard let address = route(to: member.id) ?? addresses.first(where: { advertiser($0) == member.id }) else { continue }
            if address.members == [member.id] { facts.members[position].clocks[.dateField] = address.clock }
            (facts.members[position].waitsWithoutData, facts.members[position].successor) = (address.waitsWithoutData, address.otherCluster)
            facts.members[position].failures.merge(address.failures) { _, new in new }
            facts.members[position].failures[.status] = failure(.status, at: address)
        }
    }
}
