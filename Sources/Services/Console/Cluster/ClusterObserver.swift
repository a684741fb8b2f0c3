import Doctor
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Gateway

/// Keeps one picture of the cluster for all open consoles, and decides whom to ask for it, how often and for how long. Its own thread.
///
/// It polls `/metrics` and `/readyz/linearizable_read`, which need no login, add nothing to the Raft log and are not audited. Calls with a
/// caller's token are rare (`ClusterObserver+Callers.swift`). A `MemberSurvey` keeps the addresses, and the routes to the members.
final class ClusterObserver {
    enum Work: Sendable {
        case question(ClusterDesk.Question, token: String, ClusterDesk.Done)
        case diagnosed(PlainAnswer, namesKeys: Bool)
        case endpoints([Endpoint])
    }

    private struct Wait {
        let deadline: Instant
        let isOver: () -> Bool
        let then: () -> Void
    }

    private(set) var settings: ClusterDesk.Settings
    let history: ClusterHistory
    let openQuestions: OpenQuestions
    let inbox: Mailbox<Work>
    private let loop: EventLoop
    /// For requests with a token, and without.
    let http: PooledHTTPClient
    private let anonymous: PooledHTTPClient
    /// To all configured endpoints. It is used only for logins of the own user.
    private(set) var main: Channel
    private var survey: MemberSurvey
    /// Those of the survey. The configured ones come first.
    private(set) var addresses: [MemberAddress] = []
    private var waits: [Wait] = []

    /// The member list, and what came with it. Only for callers that are admitted.
    var listed: ClusterDesk.ServingMember.View = ([], 0, 0)
    var clusterID: UInt64 = 0
    /// By token.
    var callers: [String: Caller] = [:]
    var doctor = DoctorState()
    var sharedReports: [SharedReport] = []

    private var askedAt = Instant.never
    var polledAt = Instant.never
    private var sampleEndsAt = Instant.never
    private var outline: [[UInt64]] = []
    private let accessPoll = MemberAddress.Poll()
    /// The HTTP status with which a page for root answers a stranger. No metric tells whether authentication is enabled.
    private var accessStatus = 0

    /// The longest silence of each request, as in `etcdctl cluster status`.
    static let patience = Interval.seconds(2)
    /// For this long, all callers get the same picture.
    static let pollPauseMin = Interval.milliseconds(1500)
    /// Without a caller. It is shorter than a sample of the history, so that each has all members.
    private static let pollPauseMax = Interval.seconds(4)
    /// Between the Status calls to a member whose metrics cannot be read.
    static let statusPause = Interval.seconds(10)

    init(_ settings: ClusterDesk.Settings, _ history: ClusterHistory, _ openQuestions: OpenQuestions, _ loop: EventLoop) {
        self.settings = settings
        self.history = history
        self.openQuestions = openQuestions
        self.loop = loop
        inbox = Mailbox(waker: loop.waker)
        http = PooledHTTPClient(loop, dialer: settings.httpDialer)
        anonymous = PooledHTTPClient(loop, dialer: settings.anonymousDialer ?? settings.httpDialer)
        (main, survey) = Self.connect(loop, settings.client)
        clusterID = settings.member?.clusterID ?? 0
    }

    private static func connect(_ loop: EventLoop, _ client: ClientConfiguration) -> (Channel, MemberSurvey) {
        let main = Channel(loop, client)
        return (main, MemberSurvey(main, MemberSurvey.Options()) { Channel(loop, client.with(only: $0), login: main.login) })
    }

    // MARK: The thread

    func run() {
        var batch: [Work] = []
        while true {
            inbox.drain(into: &batch)
            for work in batch {
                switch work {
                case .question(let question, let token, let done): answer(question, for: caller(token), done)
                case .diagnosed(let report, let namesKeys): diagnosed(report, namesKeys: namesKeys)
                case .endpoints(let endpoints): settings.setEndpoints(endpoints)
                }
            }
            batch.removeAll()
            let next = keepHistory()
            while let position = waits.firstIndex(where: { $0.deadline <= Clock.now || $0.isOver() }) { waits.remove(at: position).then() }
            loop.turn(until: waits.reduce(next) { min($0, $1.deadline) })
        }
    }

    /// `isOver` is asked after each turn.
    func wait(until deadline: Instant = .distantFuture, for isOver: @escaping () -> Bool, then: @escaping () -> Void) {
        waits.append(Wait(deadline: deadline, isOver: isOver, then: then))
    }

    /// Goes on polling for as long as the history reaches back, and then closes all connections. Returns when to call it again.
    private func keepHistory() -> Instant {
        let now = Clock.now
        guard now < askedAt + ClusterHistory.span else {
            if !addresses.isEmpty { rest() }
            return .distantFuture
        }
        if now >= polledAt + Self.pollPauseMax { poll {} }
        // A member ends the samples itself, from its start.
        guard settings.member == nil else { return polledAt + Self.pollPauseMax }
        if now >= sampleEndsAt {
            history.endSample()
            sampleEndsAt = now + ClusterHistory.interval
        }
        return min(sampleEndsAt, polledAt + Self.pollPauseMax)
    }

    private func rest() {
        survey.keep(only: [])
        for client in [http, anonymous] { client.close() }
        main.close()
        (main, survey) = Self.connect(loop, settings.client)
        (addresses, callers) = ([], [:])
        publishAdmitted()
        accessPoll.end(isLate: false)
    }

    private func answer(_ question: ClusterDesk.Question, for caller: Caller, _ done: @escaping ClusterDesk.Done) {
        askedAt = Clock.now
        // The leader may have changed a moment ago.
        if case .leader = question { polledAt = .never }
        if case .cluster(let since) = question, let shared = sharedReport(since: since, for: caller) { return done(shared) }
        look(as: caller) { [self] in
            switch question {
            case .cluster(let since): done(share(since: since, for: caller))
            case .doctor(let isFresh): requireMonitor(caller, mayRemember: false, done) { [self] in diagnose(as: caller, isFresh: isFresh, done) }
            case .leader(let target): moveLeader(to: target, as: caller, done)
            case .defragment(let target): defragment(target, as: caller, done)
            case .timeline: timeline(as: caller, done)
            case .top(let request): top(request, as: caller, done)
            case .watches: requireMonitor(caller, mayRemember: true, done) { [self] in watches(as: caller, done) }
            }
        }
    }

    /// Brings the picture up to date. Each step is mostly over at once; the first look needs them all, since each finds what the next asks.
    private func look(as caller: Caller, then: @escaping () -> Void) {
        poll { [self] in
            admit(caller) { [self] in
                poll(onlyNew: true) { [self] in
                    if caller.isAdmitted { for address in addresses where address.wasPolled { askStatus(address, as: caller) } }
                    awaitPolls(then)
                }
            }
        }
    }

    // MARK: Addresses

    /// The most direct address at which the member has answered.
    func route(to member: UInt64) -> MemberAddress? {
        survey.route(to: member, preferring: listed.members.first { $0.id == member }.map(urls) ?? []).flatMap { address($0.endpoint) }
    }

    /// None for the serving member, which is asked at its listener.
    func urls(of member: Etcdserverpb.Member) -> [Endpoint] { member.id == settings.member?.id ? [] : member.clientURLs.map { Endpoint($0) } }

    func address(_ endpoint: Endpoint) -> MemberAddress? { addresses.first { $0.endpoint == endpoint } }

    /// Follows the member list, and returns the addresses that are worth polling: one for each member, and all that may lead to a missing one.
    private func chooseAddresses() -> [MemberAddress] {
        if let member = settings.member { listed = member.view() }
        let configured = settings.client.endpoints
        survey.keep(only: configured + listed.members.flatMap(urls))
        addresses = survey.addresses.map { address($0.endpoint) ?? MemberAddress($0) }
        if let pages = settings.member?.pages { addresses.first?.surveyed.url = settings.client.url(of: pages) }
        var wanted = listed.members.isEmpty || settings.member != nil ? configured : []
        for member in listed.members where !member.clientURLs.isEmpty {
            let advertised = urls(of: member)
            if let known = route(to: member.id)?.endpoint, advertised.contains(known) {
                wanted.append(known)
            } else {
                wanted += advertised + configured
            }
        }
        for address in addresses where !wanted.contains(address.endpoint) { address.forget() }
        return addresses.filter { wanted.contains($0.endpoint) }
    }

    // MARK: Polls

    private func poll(onlyNew: Bool = false, then: @escaping () -> Void) {
        let isDue = !onlyNew && Clock.now >= polledAt + Self.pollPauseMin
        if isDue { polledAt = Clock.now }
        for address in chooseAddresses() where isDue || !address.wasPolled {
            address.wasPolled = true
            readMetrics(address)
            confirmRead(address)
        }
        if isDue || accessStatus == 0 { checkAccess() }
        awaitPolls { [self] in
            // A slow first answer must not look like a cluster that is down.
            wait(for: hasFirstAnswer) { [self] in
                noteChanges()
                then()
            }
        }
    }

    /// Or none is to be expected.
    private func hasFirstAnswer() -> Bool {
        addresses.contains { $0.reading != nil } || addresses.allSatisfy { $0.metricsPoll.isLate || !$0.metricsPoll.isRunning }
    }

    private func awaitPolls(_ then: @escaping () -> Void) {
        let polls = addresses.flatMap { [$0.metricsPoll, $0.readPoll, $0.statusPoll] } + [accessPoll]
        wait(until: polls.reduce(.never) { max($0, $1.awaitedUntil) }, for: { polls.allSatisfy { $0.awaitedUntil <= Clock.now } }, then: then)
    }

    private func noteChanges() {
        let readings = addresses.compactMap(\.reading)
        let now = readings.map(\.outline).ordered { $0[0] < $1[0] } + [[UInt64(accessStatus)]]
        if now != outline {
            for caller in callers.values { caller.expire() }
            sharedReports = []
        }
        outline = now
        let members = listed.members.isEmpty ? readings : listed.members.compactMap { route(to: $0.id)?.reading }
        let committed = MemberReading.commitIndex(of: members)
        for reading in members {
            guard let metrics = reading.metrics else { continue }
            history.note(.init(metrics, lag: committed - min(committed, reading.status.raftAppliedIndex), at: reading.at), of: reading.id)
        }
    }

    private func readMetrics(_ address: MemberAddress) {
        if let member = settings.member, address === addresses.first {
            address.reading = MemberReading(page: Array(member.metrics().utf8), after: address.reading)
            return
        }
        get("/metrics", at: address, address.metricsPoll) { result in
            switch result {
            case .success(let response):
                let reading = MemberReading(page: response.body.array, after: address.reading)
                address.lacksMetrics = reading == nil
                address.failure = "it has no metrics of a member (HTTP status \(response.status))"
                if let reading { return address.reading = reading }
            case .failure(let failure):
                address.lacksMetrics = failure.kind == .closed || failure.kind == .malformed
                address.failure = failure.reason
            }
            guard address.lacksMetrics, let status = address.reading, status.metrics == nil, Clock.now < status.at + Self.statusPause.scaled(by: 2)
            else { return address.reading = nil }
        }
    }

    private func confirmRead(_ address: MemberAddress) {
        get("/readyz/linearizable_read", at: address, address.readPoll) { result in
            switch result {
            case .success(let response): address.isConfirmed = response.status == 200 ? true : response.status == 503 ? false : nil
            case .failure(let failure): address.isConfirmed = failure.kind == .timedOut ? false : nil
            }
        }
    }

    private func checkAccess() {
        guard let address = addresses.first(where: { $0.reading?.metrics?.isOurs == true }) else { return }
        get("/debug/watches", at: address, accessPoll) { [self] in accessStatus = (try? $0.get())?.status ?? max(1, accessStatus) }
    }

    private func get(_ path: String, at address: MemberAddress, _ poll: MemberAddress.Poll, _ done: @escaping PooledHTTPClient.Done) {
        guard poll.begin() else { return }
        send(HTTP1ClientRequest("GET", path), to: address, with: anonymous) { result in
            if case .failure(let failure) = result, failure.kind == .timedOut || failure.kind == .slowLookup {
                poll.end(isLate: true)
            } else {
                poll.end(isLate: false)
            }
            if address.wasPolled { done(result) }
        }
    }

    func send(_ request: HTTP1ClientRequest, to address: MemberAddress, with client: PooledHTTPClient, _ done: @escaping PooledHTTPClient.Done) {
        var request = request
        if address === addresses.first { request.host = settings.member?.pagesHost }
        request.limitSilence(to: Self.patience)
        // Nobody waits for a late address, so it gets the client's longer default: it may only be distant.
        if !address.metricsPoll.isLate { request.connectTimeout = Self.patience }
        survey.fetch(request, at: address.surveyed, with: client, patience: Self.patience, done)
    }

    private func askStatus(_ address: MemberAddress, as caller: Caller) {
        let isForAlarms = address.reading?.isOfficial == true
        guard address.lacksMetrics || isForAlarms, Clock.now >= address.statusDueAt, address.statusPoll.begin() else { return }
        address.statusDueAt = Clock.now + (isForAlarms ? Self.pollPauseMin : Self.statusPause)
        call(.status, Etcdserverpb.StatusRequest().encoded(), at: address, as: caller) { outcome in
            address.statusPoll.end(isLate: isForAlarms && outcome.failure?.isPassing == true)
            if isForAlarms {
                let errors: [String] = (try? Etcdserverpb.StatusResponse(answer: outcome))?.errors ?? []
                return address.alarms = errors.filter { ClusterHealth.alarm($0) != nil }
            }
            do throws(ClientError) { address.reading = MemberReading(try Etcdserverpb.StatusResponse(answer: outcome)) } catch {
                address.failure = error.description
            }
        }
    }
}
