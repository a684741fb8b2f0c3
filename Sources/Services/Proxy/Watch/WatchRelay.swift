import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// The clients' Watch streams at this proxy.
///
/// Carries out what `SharedWatches` decides: gives clients their responses through the server, and has one call to a member for all callers with the
/// same credentials. Loop's thread.
final class WatchRelay: TurnHandler, TimerHandler {
    private let channel: Channel
    private unowned let server: HTTPServer
    private let metrics: WatchMetrics
    private let logger: Logger
    /// Changes a member's response for clients that see only a part of the keys.
    private let translate: ((Bytes) -> Bytes?)?
    private var watches: SharedWatches
    private var streams: [WatchLink.ID: GRPCClientCall] = [:]
    /// The calls that carry each link's question. The first outcome applies.
    private var questions: [WatchLink.ID: [GRPCClientCall]] = [:]
    private var isTimerSet = false
    /// Is told what the client of a stream has seen.
    private let saw: (StreamHandle, Int64) -> Void

    /// The events that all watchers together get in one turn. While clients have too much unread, they get none, and catch up later.
    private var turnBytesMax: Int { server.holdsAnswersBack ? 0 : server.limits.guaranteed(of: .unreadBytes) / 3 }
    private static let restlessInterval = Interval.milliseconds(20)
    private static let (restlessTag, positionTag): (UInt64, UInt64) = (0, 1)

    init(
        _ channel: Channel, _ server: HTTPServer, _ limits: SharedWatchLimits = SharedWatchLimits(), metrics: WatchMetrics, logger: Logger,
        translate: ((Bytes) -> Bytes?)? = nil, saw: @escaping (StreamHandle, Int64) -> Void = { _, _ in }
    ) {
        self.channel = channel
        self.server = server
        self.metrics = metrics
        self.logger = logger
        self.translate = translate
        self.saw = saw
        var limits: SharedWatchLimits = limits
        limits.jitter = { $0.jittered }
        watches = SharedWatches(limits)
        channel.loop.addTurnHandler(self, phase: .receive)
        channel.onLeftOut = { [unowned self] in leaveMembers() }
        _ = channel.loop.schedule(channel.loop.now + limits.positionInterval, self, tag: Self.positionTag)
    }

    // MARK: - Clients

    /// `metadata`: what the client's calls to members carry. Fields that do not say who the caller is make no difference.
    func opened(_ stream: StreamHandle, _ metadata: GRPCMetadata) {
        var identity: GRPCMetadata = ["hasleader": "true"]
        for field in metadata.fields where !["hasleader", "client-api-version"].contains(field.name) { identity.append(field.name, field.value) }
        watches.open(stream.rawValue, identity, needsLeader: metadata["hasleader"] == "true", now: channel.loop.now)
        watches.clients[stream.rawValue]?.resumes = metadata["client-api-version"] != nil
    }

    func message(_ stream: StreamHandle, _ message: RawSpan) {
        do throws(WireError) { watches.receive(try Etcdserverpb.WatchRequest(decoding: message), from: stream.rawValue) } catch {
            watches.close(stream.rawValue)
            server.finish(stream, code: GRPCCode.internal, message: "grpc: error unmarshalling request: \(error)")
        }
        guard let client = watches.clients[stream.rawValue] else { return }
        server.keep(stream, client.keptBytes - client.toldBytes)
        client.toldBytes = client.keptBytes
    }

    func closed(_ stream: StreamHandle) { watches.close(stream.rawValue) }

    func writable(_ stream: StreamHandle) {
        watches.setBlocked(stream.rawValue, false)
        // The server says so at the end of a turn.
        channel.loop.waker.wake()
    }

    /// The proxy stops: all clients are told, so that they look for another one.
    func drain() {
        watches.endAll("etcdserver: server stopped")
        carryOut()
    }

    // MARK: - Turns

    func turn(now: Instant) {
        watches.room = turnBytesMax
        watches.proceed()
        if watches.isRestless { watches.tend(now) }
        carryOut()
        metrics.update(watches)
        if watches.hasWork, !server.holdsAnswersBack { channel.loop.waker.wake() }
        guard watches.isRestless, !isTimerSet else { return }
        isTimerSet = true
        _ = channel.loop.schedule(now + Self.restlessInterval, self, tag: Self.restlessTag)
    }

    /// The turn that this begins does the rest.
    func timerFired(_ tag: UInt64, now: Instant) {
        guard tag == Self.positionTag else {
            isTimerSet = false
            for link in watches.restless { link.delay = delay(of: link) }
            return
        }
        watches.refreshPositions()
        _ = channel.loop.schedule(now + watches.limits.positionInterval, self, tag: Self.positionTag)
    }

    /// A member without a leader refuses a new stream immediately. A member that keeps the stream open may be waiting for its disk.
    private func delay(of link: WatchLink) -> Interval {
        guard let stream = streams[link.id], stream.connection != nil else { return channel.connectAllowance }
        return link.isProven ? stream.linkDelay : stream.linkDelay + watches.limits.answerPatience.scaled(by: 2)
    }

    private func carryOut() {
        while !watches.orders.isEmpty {
            let batch = watches.orders.take()
            for response in batch.responses {
                let stream = StreamHandle(rawValue: response.client)
                let head = Bytes(batch.heads, response.head)
                let queued =
                    if let events = response.events { server.send(stream, head: head, shared: events) } else { server.send(stream, message: head) }
                if queued > server.limits.streamHighWater { watches.setBlocked(response.client, true) }
                saw(stream, response.revision)
            }
            for end in batch.ends { server.finish(StreamHandle(rawValue: end.client), code: end.code, message: end.message) }
            for order in batch.upstream { carryOut(order) }
        }
    }

    // MARK: - Members

    private func carryOut(_ order: WatchOrders.Upstream) {
        switch order {
        case .open(let link, let metadata):
            let call = GRPCClientCall(GRPCMethod.watch.path, metadata: metadata, LinkStream(self, link))
            call.partsAboveBytes = watches.limits.responseBytesGuaranteed
            streams[link] = call
            channel.start(call)
        case .send(let link, let message): streams[link]?.send(message)
        case .ask(let link, let metadata, let question, let request): ask(link, metadata, question, request)
        case .close(let link):
            streams.removeValue(forKey: link)?.cancel()
            cancelQuestion(of: link)
        }
    }

    /// A silent member keeps the question while the next member is asked: it may be frozen or cut off, but all disks may also be slow.
    private func ask(_ link: WatchLink.ID, _ metadata: GRPCMetadata, _ question: UInt64, _ request: Bytes) {
        let earlier: [GRPCClientCall] = questions[link] ?? []
        let call = GRPCClientCall(GRPCMethod.txn.path, metadata: metadata, LinkQuestion(self, link, question))
        questions[link] = earlier + [call]
        call.send(request)
        call.closeSend()
        let limit: Interval = watches.limits.questionTimeout.scaled(by: 1 << earlier.count)
        call.limitSilence(to: limit, on: channel.loop) { [unowned self] in
            guard call.connection != nil, earlier.count + 1 < watches.limits.questionCopiesMax else { return call.timeOut() }
            ask(link, metadata, question, request)
        }
        channel.start(call, avoiding: earlier.compactMap(\.connection))
    }

    private func cancelQuestion(of link: WatchLink.ID) { for call in questions.removeValue(forKey: link) ?? [] { call.cancel() } }

    /// A member that hangs or has lost its leader keeps its connections. The watches go on at another.
    private func leaveMembers() {
        for (link, call) in streams where channel.hasBetterMember(than: call.connection) {
            // The better member has a leader, so several moves in a row do not add up to an outage.
            watches.link(link)?.noteMember()
            call.end(GRPCStatus(code: GRPCCode.unavailable, message: "the member does not answer, or has no leader"))
        }
    }

    private func translated(_ message: Bytes) -> Bytes? { if let translate { translate(message) } else { message } }

    fileprivate func received(_ message: Bytes, _ link: WatchLink.ID, on call: GRPCClientCall) {
        var isRead = false
        if let message = translated(message) { isRead = watches.received(link, message) }
        finishResponse(isRead: isRead, link, on: call)
    }

    fileprivate func beginLongResponse(length: Int) -> LongResponse {
        LongResponse(length: length, copies: translate == nil ? 1 : 3, beginningBytesMax: watches.limits.responseBytesGuaranteed)
    }

    /// A response must not cause backpressure. Otherwise a client that reads it slowly would be disconnected, and would ask for it again for ever.
    fileprivate func fits(totalBytes: Int, moreBytes: Int) -> Bool {
        guard totalBytes > server.limits.guaranteed(of: .unreadBytes) else { return true }
        guard totalBytes <= server.limits.outputBytesMax else { return false }
        return server.limits.budget.map { $0.fits(moreBytes, below: $0.backpressureBytes) } ?? true
    }

    fileprivate func received(_ outcome: LongResponse.Outcome, _ link: WatchLink.ID, on call: GRPCClientCall) {
        switch outcome {
        case .whole(let message): received(message, link, on: call)
        case .beginning(let message):
            var isRead: Bool = false
            if let message = translated(message) { isRead = watches.received(link, beginning: message) }
            finishResponse(isRead: isRead, link, on: call)
        case .oversized(let revision, let header, let watchID):
            guard watches.cancelWatchers(link, needing: revision, header, watchID: watchID) else { return }
            logger.warn(
                "cancelled watches, because their events of revision \(revision) do not fit into the memory; \(MemoryLimit.ofProcess.tooLowText)")
        case .unreadable: finishResponse(isRead: false, link, on: call)
        }
    }

    private func finishResponse(isRead: Bool, _ link: WatchLink.ID, on call: GRPCClientCall) {
        guard isRead else { return call.end(GRPCStatus(code: GRPCCode.internal, message: "a member's response to a watch cannot be read")) }
        if channel.hasFasterMember(than: call.connection) { leaveSlowMember(link, call) }
    }

    /// Called only between two responses, so that a large event is not downloaded twice.
    private func leaveSlowMember(_ id: WatchLink.ID, _ call: GRPCClientCall) {
        guard let link = watches.link(id), link.staysUntil <= channel.loop.now else { return }
        link.staysUntil = channel.loop.now + watches.limits.moveInterval
        link.noteMember()
        call.end(GRPCStatus(code: GRPCCode.unavailable, message: "the member is slower than another member"))
    }

    fileprivate func ended(_ status: GRPCStatus, _ link: WatchLink.ID, on call: GRPCClientCall) {
        _ = channel.isRefusedByLearner(status, call.connection)
        guard streams[link] === call else { return }
        streams[link] = nil
        watches.lost(link, now: channel.loop.now)
    }

    fileprivate func answered(_ outcome: Result<Bytes, GRPCStatus>, _ link: WatchLink.ID, _ question: UInt64, on call: GRPCClientCall) {
        if case .failure(let status) = outcome { _ = channel.isRefusedByLearner(status, call.connection) }
        guard questions[link]?.contains(where: { $0 === call }) == true else { return }
        cancelQuestion(of: link)
        guard case .failure(let status) = outcome, SharedWatches.isRefusal(status) else {
            return watches.answered(link, question: question, outcome, now: channel.loop.now)
        }
        // Clients get the refusal in a response with a header, and an error has none. A member's answer to a watch has one, whatever it says.
        let answer = FirstHeader { [unowned self] header in
            questions[link] = nil
            if let header { watches.link(link)?.note(header) }
            watches.answered(link, question: question, outcome, now: channel.loop.now)
        }
        let next = GRPCClientCall(GRPCMethod.watch.path, metadata: watches.link(link)?.metadata ?? [:], answer)
        questions[link] = [next]
        next.limitSilence(to: watches.limits.questionTimeout, on: channel.loop)
        next.send(Etcdserverpb.WatchRequest.with { $0.requestUnion = .createRequest(.with { $0.key = [0] }) }.encoded())
        channel.start(next)
    }
}

/// The header of a call's first response; nil if none comes.
private final class FirstHeader: GRPCClientCallHandler {
    private var found: ((Etcdserverpb.ResponseHeader?) -> Void)?

    init(_ found: @escaping (Etcdserverpb.ResponseHeader?) -> Void) { self.found = found }

    func received(_ message: Bytes, on call: GRPCClientCall) {
        call.cancel()
        finish((try? MemberResponse(message))?.header)
    }

    func ended(_ status: GRPCStatus, on call: GRPCClientCall) { finish(nil) }

    private func finish(_ header: Etcdserverpb.ResponseHeader?) {
        let found = found
        self.found = nil
        found?(header)
    }
}

/// The events of many watches come on it.
private final class LinkStream: GRPCClientCallHandler {
    private let relay: WatchRelay
    private let link: WatchLink.ID
    private var long: LongResponse?

    init(_ relay: WatchRelay, _ link: WatchLink.ID) {
        self.relay = relay
        self.link = link
    }

    func received(_ message: Bytes, on call: GRPCClientCall) { relay.received(message, link, on: call) }
    func ended(_ status: GRPCStatus, on call: GRPCClientCall) { relay.ended(status, link, on: call) }

    func received(part: Bytes, of length: Int, isLast: Bool, on call: GRPCClientCall) {
        let response: LongResponse = long ?? relay.beginLongResponse(length: length)
        long = isLast ? nil : response
        response.add(part, fits: relay.fits)
        if isLast { relay.received(response.finish(), link, on: call) }
    }
}

private final class LinkQuestion: GRPCClientCallHandler {
    private let relay: WatchRelay
    private let link: WatchLink.ID
    private let number: UInt64
    private var answer: Bytes?

    init(_ relay: WatchRelay, _ link: WatchLink.ID, _ number: UInt64) {
        self.relay = relay
        self.link = link
        self.number = number
    }

    func received(_ message: Bytes, on call: GRPCClientCall) { answer = message }

    func ended(_ status: GRPCStatus, on call: GRPCClientCall) {
        let failure = status.isOK ? GRPCStatus(code: GRPCCode.internal, message: "the member's answer has no message") : status
        relay.answered(status.isOK ? answer.map { .success($0) } ?? .failure(failure) : .failure(failure), link, number, on: call)
    }
}
