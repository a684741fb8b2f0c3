import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// The stream to a member over which the leases of all clients of one caller are renewed.
///
/// Decides when it is replaced: clients notice nothing of a member that ends or does not answer. What a member says about the caller
/// or about the leader ends the clients' streams too, as it would there. Which client gets what is decided by `SharedRenewals`. Loop's
/// thread.
final class RenewalStream: GRPCClientCallHandler, TimerHandler {
    private let relay: GRPCRelay
    private let caller: CallerIdentity
    private let method: GRPCMethod
    private var renewals = SharedRenewals()
    private var call: GRPCClientCall?
    /// The stream will be opened again after a moment.
    private var reopening = TimerID.none
    private var backoff = Backoff(first: .milliseconds(50))
    private var isReopening: Bool { reopening != .none }
    private var watch = TimerID.none
    private static let (reopenTag, watchTag): (UInt64, UInt64) = (0, 1)

    /// A member that has not answered for so long is replaced. The delay of its link does not count.
    private var answerTimeMax = GrowingLimit(.seconds(2))
    /// A member gives up after about as long, when there is no leader.
    private static let requestTimeMax = Interval.seconds(10)
    /// Of one client without an answer.
    private static let openRequestsMax = 65_536

    init(_ relay: GRPCRelay, _ method: GRPCMethod, _ caller: CallerIdentity) {
        self.relay = relay
        self.method = method
        self.caller = caller
    }

    private var now: Instant { relay.channel.loop.now }

    // MARK: Clients

    func opened(_ stream: StreamHandle) {
        renewals.open(stream.rawValue)
        if needsMember, call == nil, !isReopening { open() }
    }

    /// A renewal is to be sent, or the member has to say when the leader is lost.
    private var needsMember: Bool { !renewals.isEmpty && (caller.wantsLeader || renewals.hasRequests) }

    func message(_ stream: StreamHandle, _ message: RawSpan) {
        guard let request = try? Etcdserverpb.LeaseKeepAliveRequest(decoding: message) else {
            return end(stream, GRPCStatus(code: GRPCCode.internal, message: "grpc: error unmarshalling request: malformed LeaseKeepAliveRequest"))
        }
        guard renewals.openRequests(stream.rawValue) < Self.openRequestsMax else {
            return end(stream, GRPCStatus(code: GRPCCode.resourceExhausted, message: "\(Self.openRequestsMax) keep-alives wait for their answers"))
        }
        guard renewals.request(request.id, from: stream.rawValue, now: now) else { return }
        if call != nil { send(request.id) } else if !isReopening { open() }
        setWatch()
    }

    func halfClosed(_ stream: StreamHandle) { if renewals.halfClose(stream.rawValue) { end(stream, GRPCStatus(code: GRPCCode.ok, message: "")) } }

    func closed(_ stream: StreamHandle) {
        renewals.close(stream.rawValue)
        guard renewals.isEmpty else { return }
        call?.cancel()
        call = nil
        relay.channel.loop.cancel(reopening)
        relay.channel.loop.cancel(watch)
        (reopening, watch) = (.none, .none)
        relay.renewalStreamIsIdle(caller)
    }

    private func end(_ stream: StreamHandle, _ status: GRPCStatus) {
        relay.finish(stream, status)
        closed(stream)
    }

    private func endAll(_ status: GRPCStatus) {
        for stream in renewals.streams { end(StreamHandle(rawValue: stream), status) }
    }

    /// The proxy stops. Clients look for another one.
    func drain() { endAll(GRPCStatus(code: GRPCCode.unavailable, message: GRPCError.stopped.text)) }

    // MARK: The member

    func leaveIfLeftOut() {
        guard relay.channel.isLeftOut(call?.connection) else { return }
        call.take()?.cancel()
        if needsMember { open() }
    }

    private func open() {
        let call = GRPCClientCall(caller.head(method), self)
        self.call = call
        for lease in renewals.restart(now: now) { send(lease) }
        relay.channel.start(call)
    }

    private func send(_ lease: Int64) { call?.send(Etcdserverpb.LeaseKeepAliveRequest.with { $0.id = lease }.encoded()) }

    func received(_ message: Bytes, on call: GRPCClientCall) {
        guard call === self.call, let response = try? Etcdserverpb.LeaseKeepAliveResponse(decoding: message) else { return }
        backoff.reset()
        let (deliveries, again) = renewals.answered(response.id, message, now: now)
        if again { send(response.id) }
        for delivery in deliveries { relay.server.send(StreamHandle(rawValue: delivery.stream), message: delivery.answer) }
        // Only now: one answer of the member may complete several of a client.
        for delivery in deliveries where renewals.isFinished(delivery.stream) {
            end(StreamHandle(rawValue: delivery.stream), GRPCStatus(code: GRPCCode.ok, message: ""))
        }
    }

    func ended(_ status: GRPCStatus, on call: GRPCClientCall) {
        guard call === self.call else { return }
        self.call = nil
        let isPassing =
            status.isOK || status.code == GRPCCode.unavailable || status.code == GRPCCode.internal
            || relay.channel.isRefusedByLearner(status, call.connection)
        guard isPassing, call.connection != nil, status.message != GRPCError.noLeader.text else { return endAll(status) }
        guard needsMember else { return }
        reopening = relay.channel.loop.schedule(now + backoff.next(), self, tag: Self.reopenTag)
    }

    // MARK: Time

    /// While answers are missing, looks after them.
    private func setWatch() {
        guard watch == .none, renewals.hasRequests else { return }
        watch = relay.channel.loop.schedule(now + .milliseconds(500), self, tag: Self.watchTag)
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        if tag == Self.reopenTag {
            reopening = .none
            if call == nil, needsMember { open() }
            return
        }
        watch = .none
        let delay: Interval = call?.linkDelay ?? .zero
        // The attempts that were replaced took less than the current limit together, so a slow member gets the whole of that limit.
        let patience: Interval = max(Self.requestTimeMax, answerTimeMax.value(now: now).scaled(by: 2))
        for stream in renewals.waiting(sinceBefore: now - patience - delay) {
            end(StreamHandle(rawValue: stream), GRPCStatus(code: GRPCCode.unavailable, message: GRPCError.timeout.text))
        }
        if call?.connection != nil, renewals.isOverdue(sentBefore: now - answerTimeMax.value(now: now) - delay) {
            answerTimeMax.noteExpiry(now: now)
            call?.cancel()
            open()
        }
        setWatch()
    }
}
