import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Service

/// The members that the proxy knows, and how they are.
///
/// Asks each member twice a second for its status, and has the channel leave out those that do not answer, have no leader, are learners or
/// have a stalled disk.
/// A member whose answer is only delayed by its link keeps its calls. The others get calls again with their next good answer.
/// Follows DNS records and the cluster's own list of members. Which member gets the next call is for `Channel`. Loop's thread.
final class MemberDirectory: TimerHandler {
    enum State: String {
        /// Not asked yet.
        case unknown
        /// It knows no such question, or wants a login for it.
        case answers
        case leads = "leads"
        case follows = "follows a leader"
        case learner = "is a learner"
        case leaderless = "has no leader"
        case stalled = "has a disk that does not answer"
        /// It cannot be reached, or is silent.
        case away = "does not answer"
        /// It gets no calls even if no other member can take them (`MemberSides`).
        case stranger = "has another cluster or leader than the other members"
        /// It could take calls, but so can one that the operator has chosen. Only `standings` has this state.
        case reserve

        var takesCalls: Bool {
            switch self {
            case .unknown, .answers, .leads, .follows: true
            case .learner, .leaderless, .stalled, .away, .stranger, .reserve: false
            }
        }

        /// It takes calls, and has shown that.
        var isFit: Bool { takesCalls && self != .unknown }
    }

    private(set) var members: [(endpoint: Endpoint, state: State)] = []
    /// `members`, with the reserves marked.
    var standings: [(endpoint: Endpoint, state: State)] { members.map { reserves.contains($0.endpoint) ? ($0.endpoint, .reserve) : $0 } }
    /// The URLs for HTTP requests to the members that have shown that they take calls. Nil if no member has.
    var fitMemberURLs: [TransportURL]? {
        let fit: [Endpoint] = members.filter(\.state.isFit).map(\.endpoint)
        return fit.isEmpty ? nil : fit.compactMap { $0.url(isTLSDefault: channel.configuration.security.isDefault) }
    }
    /// Is called with the endpoints of all members when they have changed.
    var onChange: (([Endpoint]) -> Void)?
    /// Is called when `members` has changed in any way.
    var onState: (() -> Void)?
    /// Members whose answers take longer than a pulse. They keep their work, and get new work only if no other member can take it.
    private(set) var slowMembers: Set<Endpoint> = []
    /// Members that are away because their answer is overdue, and not because they have refused the question.
    private(set) var silentMembers: Set<Endpoint> = []
    /// The time that slow links add to a request on a new connection.
    var connectAllowance: Interval { channel.connectAllowance }
    /// Grows when a member may have been started anew, or begins to get calls.
    private(set) var generation: Int = 0
    /// No member has ever answered over gRPC. They may advertise the ports of `--listen-client-http-urls`.
    var lacksGRPC: Bool { !hasSeenGRPC && !members.isEmpty && members.allSatisfy { $0.state != .unknown } }
    private var hasSeenGRPC: Bool = false

    /// Where the members are, as the cluster or DNS says; empty before that is known.
    private var listed: [Endpoint] = []
    /// What the cluster has said last.
    private var ofCluster: [Endpoint] = []
    /// From the flags, or from DNS.
    private var given: [Endpoint]
    /// An operator has taken these out of DNS, so the cluster's list does not bring them back.
    private var withdrawn: [Endpoint] = []
    /// The voters that the flags omit, as of the cluster's first complete list. If there are any, the given members are the operator's choice.
    /// Otherwise they stand for the whole cluster, also when that grows.
    private var omitted: Set<Endpoint> = []
    private var hasCompleteList: Bool = false
    private var reserves: Set<Endpoint> = []

    private let channel: Channel
    private let source: MemberSource
    private let own: OwnAddresses
    private let logger: Logger
    private let usable: Gauge
    private let known: Gauge
    private let registry: MetricsRegistry
    /// The member that has last answered at each endpoint.
    private var memberIDs: [Endpoint: MemberID] = [:]
    /// Members that have not answered the last question yet, and when it was sent.
    private var asked: [Endpoint: Instant] = [:]
    private var reads: [Endpoint: ConfirmingRead] = [:]
    private var sides: MemberSides = MemberSides()
    /// For how many pulses in a row the other members have contradicted each endpoint.
    private var contradictions: [Endpoint: Int] = [:]
    private var follower: RecordsFollower?
    private let peers: PeerListing?
    private var pages: PooledHTTPClient?
    private var hasWarnedOfLogin: Bool = false
    private var refreshAt = Instant(nanoseconds: .min)
    private var isRefreshing = false
    /// Since when no member has taken calls.
    private var emptySince: Instant?
    /// The member that gets the plain requests.
    private var preferred: Endpoint?

    /// Between two questions to a member, and its longest silence after one. On a fast network, any fault is noticed within twice this time.
    static let pulse = Interval.milliseconds(450)
    /// How long a late answer, or a list of members, is waited for.
    private static let patience: Interval = .seconds(5)
    private static let pulsesBeforeWarning: Int = 4

    init(_ channel: Channel, _ source: MemberSource, _ own: OwnAddresses, metrics: ProxyMetrics, logger: Logger) {
        self.channel = channel
        self.source = source
        self.own = own
        self.logger = logger
        given = channel.configuration.endpoints
        peers = source.peers.map { PeerListing($0, on: channel.loop) }
        registry = metrics.registry
        usable = metrics.registry.gauge("etcd_swift_proxy_members_serving", help: "Members that get calls.")
        known = metrics.registry.gauge("etcd_swift_proxy_members", help: "Members that the proxy knows.")
        members = channel.configuration.endpoints.map { ($0, .unknown) }
        count()
    }

    /// `readsRecords`: false if the caller does, and tells them by `use(recorded:)`.
    func start(readsRecords: Bool = true) {
        channel.onReady = { [weak self] endpoint in
            self?.generation += 1
            self?.sides.noteConnection(to: endpoint)
            self?.ask(endpoint, Clock.now)
        }
        timerFired(0, now: Clock.now)
        guard readsRecords, let records = source.records else { return }
        // Records that cannot be read are no reason to forget the members.
        follower = RecordsFollower(records, channel.loop) { [weak self] found in self?.use(recorded: records.usable(found).map { Endpoint($0) }) }
        follower?.look()
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        _ = channel.loop.schedule(now + Self.pulse, self)
        for member in members { ask(member.endpoint, now) }
        if !isRefreshing, refreshAt <= now { refresh(now) }
        // The members may have moved to other client URLs.
        if peers != nil, emptySince != nil { refreshAt = min(refreshAt, now + .seconds(1)) }
        addKnownOnes(now)
        warnOfStrangers()
    }

    /// Right after an election, a member's new answer may contradict the older answers of the others. That is split brain only if it lasts until all
    /// members have answered again.
    private func warnOfStrangers() {
        contradictions = contradictions.filter { sides.contradicted.contains($0.key) }
        for endpoint in sides.contradicted {
            contradictions[endpoint, default: 0] += 1
            guard contradictions[endpoint] == Self.pulsesBeforeWarning else { continue }
            logger.warn("an endpoint gets no calls", ["endpoint": .string(endpoint.text), "reason": .string(State.stranger.rawValue)])
        }
    }

    // MARK: For plain requests

    /// All members, in the order in which a request should try them; those that get no calls come last.
    ///
    /// The first stays the same while it takes calls: a member answers v2 reads and serializable ones from what it has applied, so a client
    /// reads its own writes only at the member that took them. It is drawn at random, which spreads several proxies over the members.
    func inOrderOfUse() -> [Endpoint] {
        guard !members.isEmpty else { return [] }
        let first = members.firstIndex { $0.endpoint == preferred } ?? Int(Entropy.number() % UInt64(members.count))
        let rotated = (members[first...] + members[..<first]).filter { !isBarred($0.endpoint, $0.state) }
        let serving: [Endpoint] = rotated.filter(\.state.takesCalls).map(\.endpoint)
        let able: [Endpoint] = serving.filter { !slowMembers.contains($0) } + serving.filter(slowMembers.contains)
        let unable: [Endpoint] = rotated.filter { !$0.state.takesCalls }.map(\.endpoint)
        let ordered: [Endpoint] = able.filter { !reserves.contains($0) } + able.filter(reserves.contains) + unable
        preferred = ordered.first
        return ordered
    }

    /// The members whose metrics the proxy may relay. If the operator has chosen members, the metrics of another would hide their outage.
    func inOrderOfScraping() -> [Endpoint] {
        guard source.isUpstreamCommand || !omitted.isEmpty else { return inOrderOfUse() }
        let chosen: [Endpoint] = inOrderOfUse().filter(isGiven)
        return chosen.isEmpty ? given : chosen
    }

    /// It gets no calls even if no other member can take them. Calls that wait would reach a member before its first answer shows its history.
    func isBarred(_ endpoint: Endpoint, _ state: State) -> Bool {
        state == .stranger || (state == .unknown || state == .away) && sides.histories.mayBeOutdated(endpoint.text)
    }

    /// No member has taken calls for so long that waiting for one is no use.
    func isHopeless(_ now: Instant) -> Bool { emptySince.map { $0 + CallQueueBound().patience + connectAllowance <= now } ?? false }

    // MARK: How the members are

    private func ask(_ endpoint: Endpoint, _ now: Instant) {
        if let askedAt = asked[endpoint] {
            if now - askedAt >= Self.pulse { markSlow(endpoint, true) }
            return
        }
        asked[endpoint] = now
        let question = StatusQuestion { [weak self] in self?.conclude(with: $0, of: endpoint, askedAt: now) }
        // With authentication on, etcd gives its status only to users. That it has no leader it says to all who want one.
        let call = GRPCClientCall(GRPCMethod.status.path, metadata: ["hasleader": "true"], question)
        call.isProbe = true
        call.send(TrackedCall.statusRequest)
        call.closeSend()
        if channel.start(call, at: endpoint) {
            return awaitAnswer(to: call, within: Self.pulse) { [weak self] in
                self?.silentMembers.insert(endpoint)
                self?.take(StatusQuestion.Answer(state: .away), of: endpoint)
            }
        }
        asked[endpoint] = nil
        // The proxy has just started, or the member is new.
        let isNew = members.contains { $0.endpoint == endpoint && $0.state == .unknown }
        take(StatusQuestion.Answer(state: isNew && channel.isConnecting(to: endpoint) ? .unknown : .away), of: endpoint)
    }

    /// The call stays open after `onSilence`, because a late answer shows how slow the member is.
    private func awaitAnswer(to call: GRPCClientCall, within limit: Interval, onSilence: @escaping () -> Void) {
        call.limitSilence(to: limit, on: channel.loop) { [loop = channel.loop] in
            call.limitSilence(to: Self.patience, on: loop)
            onSilence()
        }
    }

    private func conclude(with answer: StatusQuestion.Answer, of endpoint: Endpoint, askedAt: Instant) {
        asked[endpoint] = nil
        let isLate: Bool = Clock.now - askedAt >= Self.pulse
        let hasReturned: Bool = answer.state != .away && members.contains { $0.endpoint == endpoint && $0.state == .away }
        let hasAnswered: Bool = answer.state != .away || answer.history != nil
        if hasAnswered { silentMembers.remove(endpoint) }
        markSlow(endpoint, isLate)
        take(answer, of: endpoint)
        // The next answer shows whether the member is slow, or was frozen.
        if isLate, hasReturned { ask(endpoint, Clock.now) }
    }

    private func markSlow(_ endpoint: Endpoint, _ isSlow: Bool) {
        guard slowMembers.contains(endpoint) != isSlow, members.contains(where: { $0.endpoint == endpoint }) else { return }
        slowMembers.formSymmetricDifference([endpoint])
        channel.markSlow(endpoint, isSlow)
        onState?()
    }

    private func take(_ answer: StatusQuestion.Answer, of endpoint: Endpoint) {
        if let callIndex = answer.callIndex { channel.note(callIndex: callIndex, of: endpoint) }
        let isThere: Bool = answer.state != .away && answer.state != .unknown && members.contains { $0.endpoint == endpoint }
        if isThere, !answer.isUnimplemented { hasSeenGRPC = true }
        if let history = answer.history { sides.histories[endpoint.text] = history }
        if let header = answer.history??.header { publish(MemberID(header.memberID), at: endpoint) }
        if let index = answer.callIndex { sides.note(index: index, of: endpoint, leads: answer.state == .leads, among: members.map(\.endpoint)) }
        if isThere { sides.note(answer.side, of: endpoint) } else { sides.forget(endpoint) }
        for stranger in sides.strangers { set(.stranger, of: stranger) }
        if isThere, answer.state.takesCalls, !answer.isOurs { return confirm(answer.state, of: endpoint) }
        reads.removeValue(forKey: endpoint)?.call?.cancel()
        answered(endpoint, answer.state)
    }

    private func publish(_ member: MemberID, at endpoint: Endpoint) {
        let earlier: MemberID? = memberIDs.updateValue(member, forKey: endpoint)
        guard earlier != member else { return }
        if let earlier, !memberIDs.values.contains(earlier) { registry.removeAll(labeled: ClusterMemberMetric.labels(earlier)) }
        registry.gauge(ClusterMemberMetric.name, help: ClusterMemberMetric.help, labels: ClusterMemberMetric.labels(member)).set(1)
    }

    /// The official etcd names a leader that it hears and cannot reach, and may hide from strangers that it is a learner. A read shows both.
    private func confirm(_ state: State, of endpoint: Endpoint) {
        reads[endpoint]?.state = state
        guard reads[endpoint]?.call == nil else { return }
        // With a slow disk or distant peers, this read takes about as long as the last one.
        let limit: Interval = max(Self.pulse, reads[endpoint]?.duration ?? .zero).scaled(by: 2)
        let sentAt: Instant = Clock.now
        let question = ReadQuestion { [weak self] fault in
            guard let self, let state = reads[endpoint]?.state else { return }
            reads[endpoint] = ConfirmingRead(state: state, duration: fault == nil ? min(Clock.now - sentAt, Self.patience) : .zero)
            answered(endpoint, fault ?? state)
        }
        let call = GRPCClientCall(GRPCMethod.memberList.path, metadata: ["hasleader": "true"], question)
        call.send(Self.listRequest)
        call.closeSend()
        reads[endpoint] = ConfirmingRead(state: state, call: call)
        guard channel.start(call, at: endpoint) else { return take(StatusQuestion.Answer(state: .away), of: endpoint) }
        awaitAnswer(to: call, within: limit) { [weak self] in self?.answered(endpoint, .leaderless) }
    }

    /// Linearizable: a member that is behind would list those that are gone.
    private static var listRequest: Bytes { Etcdserverpb.MemberListRequest.with { $0.linearizable = true }.encoded() }

    private func answered(_ endpoint: Endpoint, _ state: State) {
        set(sides.strangers.contains(endpoint) ? .stranger : state, of: endpoint)
    }

    private func set(_ state: State, of endpoint: Endpoint) {
        guard let index = members.firstIndex(where: { $0.endpoint == endpoint }), members[index].state != state else { return }
        let earlier = members[index].state
        members[index].state = state
        // The list of the v2 API shows a learner as a voter.
        if state == .learner { omitted.remove(endpoint) }
        count()
        // The first list has waited for a fit member.
        if source.followsIfAdvertised, ofCluster.isEmpty, state.isFit, !earlier.isFit, !isRefreshing { refresh(Clock.now) }
        if state.takesCalls != earlier.takesCalls {
            if state.takesCalls { generation += 1 }
            // The membership may be the reason.
            if source.followsIfAdvertised { refreshAt = min(refreshAt, Clock.now + Self.pulse) }
            let message = state.takesCalls ? "a member gets calls again" : "a member gets no calls while others can take them"
            if state != .stranger { logger.info(message, ["endpoint": .string(endpoint.text), "reason": .string(state.rawValue)]) }
        }
        adoptListed()
    }

    /// Decides on the reserves, and tells the channel and the metrics who gets calls.
    private func count() {
        let able: Set<Endpoint> = Set(members.filter(\.state.takesCalls).map(\.endpoint))
        let earlier: Set<Endpoint> = reserves
        reserves = !omitted.isEmpty && able.contains(where: isGiven) ? able.filter { !isGiven($0) } : []
        if !earlier.isSubset(of: reserves) { generation += 1 }
        for (endpoint, state) in standings {
            channel.leaveOut(endpoint, !state.takesCalls || isBarred(endpoint, state), isBarred: isBarred(endpoint, state))
        }
        let count: Int = able.count - reserves.count
        known.set(Double(members.count))
        usable.set(Double(count))
        emptySince = count > 0 ? nil : emptySince ?? Clock.now
        onState?()
    }

    // MARK: Which members there are

    private func refresh(_ now: Instant) {
        guard source.refreshInterval > .zero else {
            refreshAt = .distantFuture
            return
        }
        refreshAt = now + (members.isEmpty ? min(source.refreshInterval, .seconds(1)) : source.refreshInterval)
        isRefreshing = true
        if let peers { return ask(peers) }
        channel.unary(.memberList, Self.listRequest, deadline: .distantFuture, silenceMax: Self.patience) { [weak self] outcome in
            self?.isRefreshing = false
            self?.use(outcome)
        }
    }

    /// A member tells others where all of them are.
    private func ask(_ peers: PeerListing) {
        peers.read(timeout: Self.patience + connectAllowance) { [weak self] found in
            self?.isRefreshing = false
            self?.use(ofCluster: found)
        }
    }

    private func use(_ outcome: Result<Bytes, GRPCStatus>) {
        switch outcome {
        case .failure(let status) where status.message == GRPCError.userEmpty.text: askWithoutLogin()
        case .failure(let status): logger.debug("the cluster gives no list of its members", ["error": .string(status.message)])
        case .success(let bytes):
            guard let list = try? Etcdserverpb.MemberListResponse(decoding: bytes) else { return }
            use(ListedMembers(list.members, isTLSDefault: channel.configuration.security.isDefault))
        }
    }

    /// With authentication on, members give their list only to users. That of the v2 API needs none, and does not say who is a learner: the
    /// members tell that themselves.
    private func askWithoutLogin() {
        guard let client = pages ?? (try? PooledHTTPClient(channel.loop, dialer: source.dialer(for: nil, besides: own))) else { return }
        pages = client
        let isTLSDefault: Bool = channel.configuration.security.isDefault
        // The leader's list is the newest.
        let fit: [Endpoint] = (members.filter { $0.state == .leads } + members.filter { $0.state.isFit && $0.state != .leads }).map(\.endpoint)
        guard !fit.isEmpty else { return refreshAt = min(refreshAt, Clock.now + Self.pulse) }
        var request: HTTP1ClientRequest = HTTP1ClientRequest("GET", "/v2/members")
        request.deadline = Self.patience + connectAllowance
        isRefreshing = true
        client.send(request, to: fit.compactMap { $0.url(isTLSDefault: isTLSDefault) }) { [weak self] outcome in
            guard let self else { return }
            isRefreshing = false
            guard let response = try? outcome.get() else { return }
            if response.status == 200, let list = try? ListedMembers(v2: response.body.span, isTLSDefault: isTLSDefault) { return use(list) }
            if !hasWarnedOfLogin {
                logger.warn("the cluster lists its members only to authenticated users and has no v2 API, so new voters get no calls")
            }
            hasWarnedOfLogin = true
        }
    }

    private func use(_ list: ListedMembers) {
        if list.isIncomplete { refreshAt = min(refreshAt, Clock.now + .seconds(1)) }
        guard source.followsIfAdvertised || source.records != nil else { return use(ofCluster: list.voters) }
        // An endpoint that no member advertises may be a tunnel, or a proxy with a namespace. This proxy must not go around it.
        let serving: [Endpoint] = members.filter(\.state.takesCalls).map(\.endpoint)
        let isAdvertised: Bool = members.contains(where: \.state.isFit) && serving.allSatisfy(list.advertises)
        guard !ofCluster.isEmpty || !source.followsIfAdvertised || isAdvertised else { return }
        let found: [Endpoint] = list.endpoints(known: members.map(\.endpoint), like: given)
        if !hasCompleteList, source.records == nil {
            omitted.formUnion(found.filter { one in !isGiven(one) && !members.contains { $0.endpoint == one } })
            hasCompleteList = !list.isIncomplete
            if hasCompleteList { logger.info("following the cluster's list of members", ["not-given": .strings(omitted.map(\.text).ordered())]) }
        }
        use(ofCluster: found)
    }

    private func isGiven(_ endpoint: Endpoint) -> Bool { given.contains { isSame($0, endpoint) } }

    private func use(ofCluster found: [Endpoint]) {
        guard !found.isEmpty else { return }
        ofCluster = found
        sides.leftBehind = sides.leftBehind.filter { one in !found.contains { isSame($0, one) } }
        combine()
    }

    /// What DNS lists now.
    func use(recorded found: [Endpoint]) {
        guard !found.isEmpty else { return }
        withdrawn = (withdrawn + given).filter { !found.contains($0) }.suffix(Self.withdrawnMax)
        given = found
        combine()
    }

    private static let withdrawnMax: Int = 64

    /// Members may advertise the address of the proxy.
    private func combine() {
        let found: [Endpoint] = (source.records == nil ? [] : given) + ofCluster.filter { one in !withdrawn.contains { isSame($0, one) } }
        var endpoints: [Endpoint] = []
        for endpoint in found where !own.contain(endpoint) {
            // A member may be known by another spelling of its address. Its connections are kept.
            let endpoint = (members.map(\.endpoint) + endpoints).first { isSame($0, endpoint) } ?? endpoint
            if !endpoints.contains(endpoint) { endpoints.append(endpoint) }
        }
        guard !endpoints.isEmpty else { return }
        listed = endpoints
        adoptListed()
    }

    private func isSame(_ one: Endpoint, _ other: Endpoint) -> Bool {
        func isSecure(_ endpoint: Endpoint) -> Bool { endpoint.isTLS || endpoint.isIndifferentToTLS && channel.configuration.security.isDefault }
        return one.place == other.place && isSecure(one) == isSecure(other)
    }

    /// What members advertise may be out of the proxy's reach. Those that were known before stay until one of the listed ones takes calls.
    private func adoptListed() {
        guard !listed.isEmpty else { return }
        // The list may be a stranger's, which only the answers of the others can show.
        let isPending: Bool = members.contains { !listed.contains($0.endpoint) && $0.state == .unknown }
        let isReached = !isPending && members.contains { listed.contains($0.endpoint) && $0.state.isFit }
        let earlier = members.map(\.endpoint).filter { !listed.contains($0) && (!isReached || sides.mayReturn($0)) }
        let endpoints = listed + earlier
        guard Set(endpoints) != Set(members.map(\.endpoint)) else { return }
        logger.info(
            "the members have changed", ["from": .strings(members.map(\.endpoint.text)), "to": .strings(endpoints.map(\.text))])
        replace(endpoints)
    }

    private func replace(_ endpoints: [Endpoint]) {
        for member in members where !endpoints.contains(member.endpoint) {
            sides.forget(member.endpoint)
            slowMembers.remove(member.endpoint)
            silentMembers.remove(member.endpoint)
            reads.removeValue(forKey: member.endpoint)?.call?.cancel()
        }
        members = endpoints.map { endpoint in members.first { $0.endpoint == endpoint } ?? (endpoint, .unknown) }
        channel.setEndpoints(endpoints)
        onChange?(endpoints)
        count()
    }

    /// Those that were given are tried again when no other answers.
    private func addKnownOnes(_ now: Instant) {
        guard let emptySince, emptySince + .seconds(2) <= now else { return }
        let missing = source.client.endpoints.filter { endpoint in !members.contains { isSame($0.endpoint, endpoint) } }
        guard !missing.isEmpty, source.records == nil else { return }
        logger.warn(
            "no member answers at the addresses that the cluster advertises; trying the configured endpoints too",
            ["endpoints": .strings(missing.map(\.text))])
        replace(members.map(\.endpoint) + missing)
    }
}
