import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import EtcdWire
import TextFormats

/// Gathers `DoctorFacts` with requests that every etcd has and that change nothing. Decides what its `MemberSurvey` asks, how often and for how
/// long, and leaves the judgement to `Diagnosis`. The client's thread.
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

    /// What an examination notes about one address.
    struct Observations {
        var failures: [DoctorFacts.Question: String] = [:]
        var clock: DoctorFacts.ClockOffset?
        var waitsWithoutData: Bool = false
        /// By the last metrics that it gave.
        var fencedMember: UInt64?
        /// That member is not fenced, and resumes when the peer with other data stops.
        var onlyWaits: Bool = false
        /// Whether it has ever given a member's metrics.
        var hasPages: Bool = false
        var metricsAttempts: Int = 0
        /// Whether it has answered that it has no metrics page, as a port for gRPC alone does.
        var deniesPages: Bool = false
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
    let survey: MemberSurvey
    let options: Options
    private let http: PooledHTTPClient
    private let listeners: ListenerCheck
    private var began = Clock.now
    private var isObserving = false
    /// A wrong password, or endpoints of two clusters.
    private var mistake: ExitError?

    /// How often each member is asked in the shortest observation.
    private static let samples: Int64 = 10
    /// Well below `Diagnosis.silenceSeconds`, or a member would seem silent between two questions.
    private static let pauseMax: Interval = .milliseconds(500)

    package init(_ client: BlockingClient, _ options: Options) {
        self.client = client
        self.options = options
        patience = options.patience
        var asking = MemberSurvey.Options(timeout: patience)
        (asking.mergesPlaces, asking.onAttemptFailed) = (true, client.channel.onAttemptFailed)
        survey = MemberSurvey(client, asking)
        http = PooledHTTPClient(client.loop, dialer: options.dialer)
        listeners = ListenerCheck(client.loop, patience: options.patience)
        facts.identity = Self.file("--cert", client.configuration.security.certificateFile)
        facts.authorities = Self.file("--cacert", client.configuration.security.authoritiesFile)
        facts.keyFile = client.configuration.security.keyFile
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
        listMembers()
        if let mistake { throw mistake }
        if facts.members.isEmpty { inferMembers() }
        for (position, member) in facts.members.enumerated() {
            for endpoint in member.listed.clientURLs.map({ Endpoint($0) }) {
                if let objection = options.objection(endpoint) {
                    facts.members[position].failures[.status] = objection
                } else {
                    _ = survey.address(endpoint)
                }
            }
        }
        for address in survey.addresses {
            listeners.check(client: address.endpoint, at: address.url, of: advertiser(address), clusterID: facts.clusterID)
        }
        if facts.members.isEmpty {
            survey.wait(until: Clock.now + patience) { listeners.isDone }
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
        survey.keep(only: [])
        client.close()
    }

    private func advertiser(_ address: SurveyAddress) -> UInt64? { facts.members.first { address.isAdvertised(by: $0.listed) }?.id }

    // MARK: The member list

    /// Asks also without the user, whose login needs a quorum.
    private func listMembers() {
        for address in survey.addresses {
            for channel in address.channels {
                survey.askMembers(at: address, linearizable: false, on: channel) { [self] in _ = response($0, to: .read, at: address) }
            }
        }
        survey.wait(until: Clock.now + patience) { !survey.answers.members.isEmpty || !survey.addresses.contains { $0.isAwaited(mayBeSlow: true) } }
        facts.clusterID = survey.answers.clusterID
        facts.members = survey.answers.members.ordered { ($0.name, $0.id) < ($1.name, $1.id) }.map { DoctorFacts.Member(listed: $0) }
        for address in survey.addresses {
            let learner: String = "\(address.endpoint) is a learner, which does not list the members, so give a voter's address"
            if let advice = address.proxyAdvice ?? (address.refusesAsLearner ? learner : nil) { address.observations.failures[.read] = advice }
        }
    }

    /// The list may need a user, and a login needs a quorum. The metrics need neither.
    private func inferMembers() {
        facts.listFailure = survey.addresses.map { failure(.read, at: $0) }.joined(separator: "; ")
        var open = 0
        for address in survey.addresses where address.channel.connectionError == nil {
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
        survey.wait(until: Clock.now + patience) { open == 0 || !facts.members.isEmpty }
    }

    // MARK: The observation

    private func observe(for least: Interval, isInDoubt: (DoctorFacts) -> Bool) {
        began = Clock.now
        isObserving = true
        var routines: [Routine] = []
        let pause = min(Self.pauseMax, .nanoseconds(least.nanoseconds / Self.samples))
        for address in survey.addresses {
            // An address that no member advertises may be a proxy's, which has to be asked once for each member.
            let pause = advertiser(address) == nil ? .nanoseconds(pause.nanoseconds / Int64(facts.members.count)) : pause
            for ask in [scrape, askStatus, read] { routines.append(Routine(pause) { ask(address, $0) }) }
        }
        routines.append(Routine(pause, causeSyncs))
        var bar = options.showsProgress ? ProgressBar("observing") : nil
        var lookAt = began + least
        let end = lookAt + patience + (survey.addresses.map { $0.channel.connectAllowance }.max() ?? .zero)
        survey.wait(until: end) {
            bar?.update(Int((Clock.now - began).milliseconds), of: Int((lookAt - began).milliseconds)) { Diagnosis.time(Double($0) / 1000) }
            if options.visitsPeerPorts { checkPeerPorts() }
            for routine in routines where routine.dueAt <= Clock.now {
                let next = Clock.now + routine.pause
                routine.dueAt = .distantFuture
                routine.run { routine.dueAt = next }
            }
            guard mistake == nil, Clock.now >= lookAt else { return mistake != nil }
            lookAt = min(end, Clock.now + pause)
            facts.seconds = (Clock.now - began).seconds
            collect()
            return listeners.isDone && !awaitsMetrics && !isInDoubt(facts)
        }
        bar?.interrupt()
        facts.seconds = (Clock.now - began).seconds
        isObserving = false
    }

    /// One request may be lost, so a second one is awaited if a member has answered but has given no metrics.
    private var awaitsMetrics: Bool {
        let attempts: Int = facts.members.contains { $0.answeredAt != nil && $0.scrapes.isEmpty } ? 2 : 1
        return survey.addresses.contains { !$0.observations.hasPages && $0.observations.metricsAttempts < attempts }
    }

    /// A loopback address is the member's own only if the member is on this machine.
    private func checkPeerPorts() {
        for member in facts.members where !listeners.hasCheckedPeerPorts(of: member.id) {
            let urls = member.listed.peerURLs.compactMap { try? TransportURL($0) }
            let isLocal = urls.contains { $0.isUnix || $0.host == "localhost" || SocketAddress(numericHost: $0.host, port: 0)?.isLoopback == true }
            guard !isLocal || survey.addresses.contains(where: { $0.members == [member.id] && advertiser($0) == member.id }) else { continue }
            listeners.check(peers: urls, of: member.id)
        }
    }

    private func askStatus(_ address: SurveyAddress, _ done: @escaping () -> Void) {
        let sent = Clock.now
        survey.askStatus(.with { $0.wantsBackups = true }, at: address) { [self] answer in
            defer { done() }
            guard let status = response(answer, to: .status, at: address) else { return }
            if status.header?.clusterID == survey.answers.clusterID { facts.views[address.endpoint.text, default: ([], nil)].status = status }
            guard isObserving, let position = position(status.header, from: address) else { return }
            facts.members[position].statusSeconds.append((Clock.now - sent).seconds)
            facts.members[position].statuses.append(.init(at: (sent - began).seconds, value: status))
        }
    }

    private func read(_ address: SurveyAddress, _ done: @escaping () -> Void) {
        let sent = Clock.now
        survey.askMembers(at: address, linearizable: true) { [self] answer in
            defer { done() }
            guard let list = response(answer, to: .read, at: address) else { return }
            if list.header?.clusterID == survey.answers.clusterID { facts.views[address.endpoint.text, default: ([], nil)].members = list.members }
            guard isObserving, let position = position(list.header, from: address) else { return }
            facts.members[position].reads.append(.init(at: (Clock.now - began).seconds, value: (Clock.now - sent).seconds))
        }
    }

    private func scrape(_ address: SurveyAddress, _ done: @escaping () -> Void) {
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

    func fetchMetrics(_ address: SurveyAddress, _ done: @escaping (ScrapedMetrics?) -> Void) {
        let sent = Clock.wallNanoseconds
        fetch("/metrics", at: address) { result in
            address.observations.metricsAttempts += 1
            switch result {
            case .failure(let failure):
                address.observations.failures[.metrics] = failure.reason
                done(nil)
            case .success(let response):
                if let clock = DoctorFacts.ClockOffset(date: response.header("date"), sent: sent) {
                    address.observations.clock = address.observations.clock?.narrowed(by: clock) ?? clock
                }
                address.observations.deniesPages = response.status == 404
                let metrics = ScrapedMetrics(page: response.body.span.array)
                if metrics.memberID == nil {
                    address.observations.failures[.metrics] = "\(address.url?.text ?? "")/metrics is no member's page (status \(response.status))"
                } else {
                    address.observations.hasPages = true
                }
                address.observations.waitsWithoutData = metrics[.waitsWithoutData] == 1
                address.observations.onlyWaits = metrics.labels(.status, "status") == ["diverged"]
                address.observations.fencedMember = [["fenced"], ["diverged"]].contains(metrics.labels(.status, "status")) ? metrics.memberID : nil
                done(metrics)
            }
        }
    }

    /// The list of alarms is read through the log. So every member syncs and applies an entry, also in an idle cluster, and no data changes.
    private func causeSyncs(_ done: @escaping () -> Void) {
        let led = facts.members.filter { $0.status?.leader ?? 0 != 0 && survey.route(to: $0.id)?.objection == nil }
        guard let member = led.first(where: { $0.status?.leader == $0.id }) ?? led.first(where: \.votes), let address = survey.route(to: member.id)
        else {
            facts.probeFailure = facts.members.contains { $0.status != nil } ? "there is no leader" : nil
            return done()
        }
        let request = Etcdserverpb.AlarmRequest.with { $0.action = .get }
        address.channel.unary(.alarm, request.encoded(), deadline: Clock.now + patience, repeatable: true) { [self] outcome in
            if case .failure(let status) = outcome { facts.probeFailure = refusal(ClientError(status: status)) } else { facts.probeFailure = nil }
            done()
        }
    }

    // MARK: Calls

    /// That of the member that has answered, in `facts.members`.
    func position(_ header: Etcdserverpb.ResponseHeader?, from address: SurveyAddress) -> Int? {
        let member: UInt64? = survey.file(header, from: address)
        facts.clusterID = survey.answers.clusterID
        if let header, member == nil, survey.given.contains(where: { $0 === address }) {
            mistake = .arguments("the endpoints belong to different clusters: \(GoText.hex(facts.clusterID)), \(GoText.hex(header.clusterID))")
        }
        return facts.members.firstIndex { $0.id == member }
    }

    /// Notes a refusal as the address's failure for `question`.
    func response<Response>(_ answer: MemberSurvey.Answer<Response>, to question: DoctorFacts.Question, at address: SurveyAddress) -> Response? {
        if case .failure(let error) = answer, let refusal = refusal(error), error.known != .notSupportedForLearner {
            address.observations.failures[question] = refusal
        }
        return try? answer.get()
    }

    /// `time`: how long the member needs to make the page.
    func fetch(_ target: String, at address: SurveyAddress, taking time: Interval = .zero, _ done: @escaping PooledHTTPClient.Done) {
        guard address.url != nil else { return done(.failure(HTTP1ClientFailure(.malformed, "\(address.endpoint) is not a TCP address"))) }
        var request = HTTP1ClientRequest("GET", target)
        request.limitSilence(to: patience + time)
        survey.fetch(request, at: address, with: http, patience: patience, bytesMax: 32 << 20, done)
    }

    /// Nil if the call has only had no answer, or found no leader.
    private func refusal(_ error: ClientError) -> String? {
        if error.message.contains("authentication failed") { mistake = ExitError(ExitError.Status.badConnection, error.description) }
        if error.lacksUser {
            return "the cluster has authentication enabled, " + (client.configuration.user.isEmpty ? "so give --user" : "and a login needs a quorum")
        }
        if error.message.hasSuffix("permission denied") { return "permission denied: that needs the role root" }
        let hasPassed: Bool = error.isUnavailable || error.isTimeout || error.code == GRPCCode.cancelled || error.message.hasPrefix("context ")
        return hasPassed ? nil : error.description
    }

    private func failure(_ question: DoctorFacts.Question, at address: SurveyAddress) -> String {
        if address.otherCluster != nil { return "another cluster answers at \(address.endpoint)" }
        if let reason = address.waitReason { return reason }
        return address.observations.failures[question] ?? "no answer from \(address.endpoint)"
            + (address.channel.connectionError.map { ": " + $0 } ?? " in time")
    }

    /// Files what is known by address under the members.
    private func collect() {
        facts.now = Clock.wallNanoseconds / 1_000_000_000
        facts.answers = survey.answers
        let foreign = survey.addresses.filter { $0.otherCluster != nil }.map(\.endpoint.text)
        facts.listeners = listeners.found.filter { !foreign.contains($0.url) }
        for (position, member) in facts.members.enumerated() {
            facts.members[position].clocks[.peerPort] = listeners.clocks[member.id]
            guard let address = survey.route(to: member.id) ?? survey.addresses.first(where: { advertiser($0) == member.id }) else { continue }
            if address.members == [member.id] { facts.members[position].clocks[.dateField] = address.observations.clock }
            (facts.members[position].waitsWithoutData, facts.members[position].successor) = (
                address.observations.waitsWithoutData, address.otherCluster
            )
            facts.members[position].failures.merge(address.observations.failures) { _, new in new }
            facts.members[position].failures[.status] = failure(.status, at: address)
        }
    }
}
