import EtcdBase
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// The way to a cluster: one link for each endpoint. Calls of any method go to the reachable members in turn, and wait while there
/// is none.
///
/// Decides which member a call goes to, and how long it waits when none can be reached. Leaves retries to `UnaryCall`. Works by callbacks
/// on one loop, so that a server's loop can embed it: a proxy starts a `GRPCClientCall` here for each call of its clients. `BlockingClient`
/// waits for the callbacks. Loop's thread.
package final class Channel: GRPCClientCallQueue, TimerHandler {
    package let loop: EventLoop
    package private(set) var configuration: ClientConfiguration
    /// Whose token this client's own calls carry.
    package let login: Login
    /// Further fields of this client's own calls.
    package var metadata = GRPCMetadata() { didSet { (madeMetadata, lastHead) = (nil, nil) } }
    /// The fields for the token with that number.
    private var madeMetadata: (tokenNumber: Int, fields: GRPCMetadata)?
    /// The head of the last unary call, which the next one mostly has too.
    private var lastHead: (head: GRPCRequestHead, method: GRPCMethod, tokenNumber: Int, needsLeader: Bool)?
    /// Is called for each failed attempt of a unary call, with its number and status.
    package var onAttemptFailed: ((Int, GRPCStatus) -> Void)?
    /// The last answer of a member that has no data and has not started, which says what it waits for.
    package internal(set) var waitReason: String?
    /// Is called when a connection changes, with words for people.
    package var onConnection: ((Endpoint, String) -> Void)?
    /// Is called when a member takes calls, before any goes to it.
    package var onReady: ((Endpoint) -> Void)?
    /// Is called when there may be better members for long calls than theirs.
    package var onLeftOut: (() -> Void)?

    let limits: GRPCClientLimits
    /// Nil: each call is written at once.
    let writer: TurnWriter?
    private(set) var links: [EndpointLink] = []
    /// To members that are no longer listed, for the calls that run there.
    private(set) var retired: [EndpointLink] = []
    private var nextLink = 0
    var leaderOutage: LeaderOutage = .init()
    /// Calls without a connection, in the order of their start, and some that have ended meanwhile.
    private var waiting: [GRPCClientCall] = []
    private var endedWaiting = 0
    /// Since when no member takes calls; nil while one does, and before the first call.
    private var unreachableSince: Instant?
    private var timer = TimerID.none
    private var isStarted = false
    private var silence: SilenceCheck?
    package private(set) var isClosed = false

    /// Channels of one client share its `login`. `writesOncePerTurn` is for servers, which make many calls in a turn of the loop.
    package init(_ loop: EventLoop, _ configuration: ClientConfiguration, login: Login? = nil, writesOncePerTurn: Bool = false) {
        self.loop = loop
        self.configuration = configuration
        self.login = login ?? Login(configuration)
        limits = configuration.limits
        writer = writesOncePerTurn ? TurnWriter(loop) : nil
        links = configuration.endpoints.map { EndpointLink($0, self) }
        silence = configuration.silence.map { SilenceCheck(self, $0) }
        self.login.attach(self)
    }

    /// Ends every connection and every call. A channel that was used must be closed before it is released.
    package func close() {
        isClosed = true
        loop.cancel(timer)
        silence?.stop()
        for link in links + retired { link.close() }
        writer?.stop()
        let ending = waiting
        waiting = []
        for call in ending { call.end(Channel.closedStatus) }
    }

    private static let closedStatus = GRPCStatus(code: GRPCCode.cancelled, message: "the client is closed", mayHaveRun: false)

    // MARK: Calls

    /// Starts a call on the next member that takes calls, as soon as there is one. Nothing is added to the call's metadata.
    package func start(_ call: GRPCClientCall) {
        assert(loop.isOwnedByThisThread)
        guard !isClosed else { return call.end(Channel.closedStatus) }
        connect()
        silence?.start()
        guard !startNow(call) else { return }
        if let bound = configuration.queueBound, isBeyond(bound, call) { return call.end(unreachableStatus) }
        call.wait(in: self, loop)
        waiting.append(call)
    }

    /// The same, but not on one of these connections if there is another.
    package func start(_ call: GRPCClientCall, avoiding others: [GRPCClientConnection]) {
        // A member that has not been heard lately is better than one that is known to leave the request unanswered.
        guard let link = rotate(except: others) ?? member(besides: others), link.start(call) else { return start(call) }
        silence?.start()
    }

    func member(besides others: [GRPCClientConnection]) -> EndpointLink? {
        links.first { $0.usable != nil && !$0.isBarred && !others.contains(where: $0.isOver) }
    }

    /// Starts a call at one member. False when that takes no calls now; the call is unchanged then.
    package func start(_ call: GRPCClientCall, at endpoint: Endpoint) -> Bool {
        assert(loop.isOwnedByThisThread)
        connect()
        return links.first { $0.endpoint == endpoint }?.usable?.start(call) ?? false
    }

    /// The connection that `start` would choose, other than these, for a caller whose message depends on the member.
    package func nextMember(except others: [GRPCClientConnection] = []) -> (connection: GRPCClientConnection, callIndex: UInt64)? {
        connect()
        guard let link = rotate(except: others), let connection = link.usable else { return nil }
        return (connection, link.callIndex)
    }

    /// What a member has said that tracked calls to it are to name (`TrackedCall.after`).
    package func note(callIndex: UInt64, of endpoint: Endpoint) { for link in links where link.endpoint == endpoint { link.callIndex = callIndex } }

    package func note(callIndex: UInt64, on connection: GRPCClientConnection) {
        for link in links where link.isOver(connection) { link.callIndex = callIndex }
    }

    /// Begins to connect to all members, if that has not been done.
    private func connect() {
        guard !isStarted, !isClosed else { return }
        isStarted = true
        unreachableSince = Clock.now
        for link in links { link.start() }
    }

    private func startNow(_ call: GRPCClientCall) -> Bool {
        // A connection that refuses a call is not offered again.
        while let link = rotate(except: []) { if link.start(call) { return true } }
        return false
    }

    package func remove(_ call: GRPCClientCall) {
        endedWaiting += 1
        guard endedWaiting * 2 > waiting.count else { return }
        waiting.removeAll(where: \.isOver)
        endedWaiting = 0
    }

    // MARK: Without a member

    var hasWaitingCalls: Bool { waiting.contains { !$0.isOver } }

    private var unreachableStatus: GRPCStatus {
        let last = lastError.isEmpty ? "" : ": \(lastError)"
        return GRPCStatus(code: GRPCCode.unavailable, message: "no member can be reached\(last)", mayHaveRun: false)
    }

    /// Whether a call may not wait any more. Sees to it that those who wait are told in time.
    private func isBeyond(_ bound: CallQueueBound, _ call: GRPCClientCall) -> Bool {
        let since = unreachableSince ?? Clock.now
        unreachableSince = since
        guard Clock.now < since + patience(bound), waiting.count < bound.callsMax else { return true }
        guard waiting.reduce(call.queuedBytes, { $0 + $1.queuedBytes }) <= bound.bytesMax else { return true }
        if waiting.isEmpty { schedule(since + bound.patience) }
        return false
    }

    /// Before the first connection no round trip is known, so calls wait for as long as the first attempt does.
    private func patience(_ bound: CallQueueBound) -> Interval {
        let mayBeDistant: Bool = !links.contains(where: \.hasBeenReady) && links.contains(where: \.awaitsAcceptance)
        return max(bound.patience + connectAllowance, mayBeDistant ? limits.attemptTimeout : .zero)
    }

    private func schedule(_ at: Instant) {
        loop.cancel(timer)
        timer = loop.schedule(at, self)
    }

    /// The patience of the waiting calls may have ended.
    package func timerFired(_ tag: UInt64, now: Instant) {
        guard let bound = configuration.queueBound, let unreachableSince else { return }
        // A member may have come and gone meanwhile.
        let limit: Instant = unreachableSince + patience(bound)
        guard limit <= now else { return schedule(min(limit, now + bound.patience)) }
        let calls = waiting
        waiting = []
        endedWaiting = 0
        let status = unreachableStatus
        for call in calls { call.end(status) }
    }

    func linkIsLost() {
        guard unreachableSince == nil, !links.contains(where: { $0.usable != nil }) else { return }
        let now = Clock.now
        unreachableSince = now
        if let bound = configuration.queueBound, !waiting.isEmpty { schedule(now + bound.patience) }
    }

    func linkIsReady() {
        unreachableSince = nil
        let calls = waiting.filter { !$0.isOver }
        waiting = []
        endedWaiting = 0
        for (position, call) in calls.enumerated() where !call.isOver && !startNow(call) {
            waiting = calls[position...] + waiting
            return
        }
    }

    /// All fields of this client's own calls.
    package var ownMetadata: GRPCMetadata {
        if let madeMetadata, madeMetadata.tokenNumber == login.tokenNumber { return madeMetadata.fields }
        let fields = makeMetadata(login.token)
        madeMetadata = (login.tokenNumber, fields)
        return fields
    }

    func head(_ method: GRPCMethod, needsLeader: Bool) -> GRPCRequestHead {
        if let last = lastHead, last.tokenNumber == login.tokenNumber, last.needsLeader == needsLeader, last.method == method {
            return last.head
        }
        let head = GRPCRequestHead(method.path, headFields(method, needsLeader: needsLeader))
        lastHead = (head, method, login.tokenNumber, needsLeader)
        return head
    }

    /// The same with further fields, for one call.
    func head(_ method: GRPCMethod, needsLeader: Bool, adding own: GRPCMetadata) -> GRPCRequestHead {
        var fields: GRPCMetadata = headFields(method, needsLeader: needsLeader)
        fields.append(own)
        return GRPCRequestHead(method.path, fields)
    }

    private func headFields(_ method: GRPCMethod, needsLeader: Bool) -> GRPCMetadata {
        var fields = method.carriesToken ? ownMetadata : makeMetadata(nil)
        if needsLeader { fields.append("hasleader", "true") }
        return fields
    }

    private func makeMetadata(_ token: String?) -> GRPCMetadata {
        var fields: GRPCMetadata = ["client-api-version": "3.6.0"]
        if let token { fields.append("token", token) }
        fields.append(metadata)
        return fields
    }

    /// Why calls wait, in grpc-go's words.
    package var unavailableText: String {
        lastError.isEmpty ? "context deadline exceeded" : "latest balancer error: last connection error: " + lastError
    }

    private var lastError: String { links.last { !$0.lastError.isEmpty }?.lastError ?? "" }

    // MARK: Members

    /// Replaces the members to choose from. Connections to those that stay are kept, and calls at the others may finish.
    package func setEndpoints(_ endpoints: [Endpoint]) {
        assert(loop.isOwnedByThisThread)
        guard !isClosed, endpoints != configuration.endpoints else { return }
        configuration.endpoints = endpoints
        let earlier = links
        links = endpoints.map { endpoint in earlier.first { $0.endpoint == endpoint } ?? EndpointLink(endpoint, self) }
        nextLink = 0
        for link in earlier where !endpoints.contains(link.endpoint) {
            retired.append(link)
            link.retire()
        }
        guard isStarted else { return }
        for link in links where !earlier.contains(where: { $0 === link }) { link.start() }
        linkIsLost()
        onLeftOut?()
    }

    /// The calls of the old link end, and the spare takes its place.
    func replace(_ old: EndpointLink, with spare: EndpointLink) {
        links = links.map { $0 === old ? spare : $0 }
        old.close("the member does not answer")
        spare.promote()
    }

    /// The next call goes to the member that has spoken last, which is the least likely to be frozen.
    func preferLastHeard() {
        guard silence != nil else { return }
        nextLink = links.indices.max { links[$0].heardAt < links[$1].heardAt } ?? 0
    }

    func forget(_ link: EndpointLink) { retired.removeAll { $0 === link } }

    /// Whether a member gets calls only when there is no other, because it has no leader or does not answer. `isBarred`: not even then.
    package func leaveOut(_ endpoint: Endpoint, _ isLeftOut: Bool, isBarred: Bool = false) {
        for link in links where link.endpoint == endpoint && (link.isLeftOut, link.isBarred) != (isLeftOut, isBarred) {
            (link.isLeftOut, link.isBarred) = (isLeftOut, isBarred)
            onLeftOut?()
        }
    }

    /// Whether a member gets new calls only when all others are slow too. Its open calls stay.
    package func markSlow(_ endpoint: Endpoint, _ isSlow: Bool) { for link in links where link.endpoint == endpoint { link.isSlow = isSlow } }

    /// Whether the connection's member is slow, and another member that takes calls is not.
    package func hasFasterMember(than connection: GRPCClientConnection?) -> Bool {
        links.contains { $0.isSlow && $0.isOver(connection) } && links.contains { !$0.isSlow && !$0.isLeftOut && $0.usable != nil }
    }

    /// Whether a long call should move: its member is left out, or no longer listed, and another can take it.
    package func hasBetterMember(than connection: GRPCClientConnection?) -> Bool {
        (links.filter(\.isLeftOut) + retired).contains { $0.isOver(connection) } && links.contains { !$0.isLeftOut && $0.usable != nil }
    }

    /// The same without members that are no longer listed, where calls may finish.
    package func isLeftOut(_ connection: GRPCClientConnection?) -> Bool {
        links.contains { $0.isLeftOut && $0.isOver(connection) } && links.contains { !$0.isLeftOut && $0.usable != nil }
    }

    /// The next connection in turn that takes calls. One to a member that is passed over only when there is no other, and then one to a member
    /// that is left out.
    private func rotate(except others: [GRPCClientConnection]) -> EndpointLink? {
        let now = Clock.now
        if let prompt = next(except: others, now, where: { !$0.isLeftOut && !$0.isSlow && $0.passedOverUntil <= now }) { return prompt }
        return next(except: others, now) { !$0.isLeftOut && $0.passedOverUntil <= now } ?? next(except: others, now) { !$0.isLeftOut }
            ?? next(except: others, now) { !$0.isBarred }
    }

    private func next(except others: [GRPCClientConnection], _ now: Instant, where isWanted: (EndpointLink) -> Bool) -> EndpointLink? {
        for _ in links {
            let link = links[nextLink]
            nextLink = (nextLink + 1) % links.count
            if isWanted(link), link.usable != nil, !others.contains(where: link.isOver), silence?.admits(link, now: now) != false { return link }
        }
        return nil
    }

    /// A member takes calls now.
    package var hasMember: Bool { links.contains { $0.usable != nil } }

    /// The time to add to a limit on silence for the slowest link: about two round trips, and zero on a fast network.
    package var allowance: Interval { links.map(\.allowance).max() ?? .zero }

    /// The allowance of the nearest member that takes calls.
    var leastAllowance: Interval { links.compactMap { $0.usable?.allowance }.min() ?? .zero }

    /// The allowance for a wait that includes connecting. TCP, TLS, HTTP/2 and the first call take up to five round trips.
    package var connectAllowance: Interval { allowance.scaled(by: 3) }

    /// A member's machine has accepted a connection that is not ready yet.
    package var isHandshaking: Bool { links.contains(where: \.isHandshaking) }

    /// An attempt to connect to a member is under way.
    var isConnecting: Bool { links.contains(where: \.isConnecting) }

    /// The same for one of them.
    package func isConnecting(to endpoint: Endpoint) -> Bool { links.contains { $0.endpoint == endpoint && $0.isConnecting } }

    /// Whether a call that ended so may be repeated at another member: a learner refuses most calls without processing them. The
    /// learner gets no calls for a while from now on.
    package func isRefusedByLearner(_ status: GRPCStatus, _ connection: GRPCClientConnection?) -> Bool {
        let isRefusal: Bool = status.message == GRPCError.notSupportedForLearner.text || Etcdserverpb.StatusResponse.refusals.contains(status.message)
        guard isRefusal, links.count > 1 else { return false }
        passOver(connection)
        return true
    }

    /// Other members get the calls for a while.
    func passOver(_ connection: GRPCClientConnection?) {
        for link in links where link.isOver(connection) { link.passedOverUntil = Clock.now + .seconds(5) }
    }
}
