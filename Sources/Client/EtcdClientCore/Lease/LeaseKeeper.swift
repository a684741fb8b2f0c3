import EtcdBase
import EtcdHTTP
import EtcdPlatform
import EtcdWire

/// Keeps one lease alive: asks again when a third of its time to live has passed, over whichever member answers.
///
/// Ends when the server reports that the lease has ended, or when no answer came during the lease's time. Loop's thread.
package final class LeaseKeeper: GRPCClientCallHandler, TimerHandler {
    package enum Outcome: Sendable {
        /// Renewed.
        case alive(Etcdserverpb.LeaseKeepAliveResponse)
        /// Gone, or not renewed in time.
        case expired
        /// Refused.
        case failed(ClientError)
    }

    private let channel: Channel
    private let lease: Int64
    private let report: (Outcome) -> Void
    private var call: GRPCClientCall?
    /// Streams that were left because their member did not answer. A late answer there still counts.
    private var silentCalls: [GRPCClientCall] = []
    private var unansweredRenewals: Int = 0
    private var timer = TimerID.none
    private var expiry: Instant
    private var nextAt: Instant
    private var isOver = false
    /// The number of the token that the stream was opened with.
    private var tokenNumber = 0
    private var isReplacingToken = false
    /// Since the lease was last renewed.
    private var tokensReplaced = 0

    /// Begins at once. `report` is called for every renewal and once for the end. `lasting`: what the lease is known to have left.
    package init(_ channel: Channel, lease: Int64, lasting: Interval = .zero, _ report: @escaping (Outcome) -> Void) {
        self.channel = channel
        self.lease = lease
        self.report = report
        let now = Clock.now
        nextAt = now
        // How long the lease lives is unknown before the first answer: until then, as in etcd's client, a second longer than connecting
        // may take.
        expiry = now + max(lasting, channel.limits.dialTimeout + .seconds(1))
        work()
    }

    package func cancel() {
        isOver = true
        channel.loop.cancel(timer)
        keepOnly(nil)
    }

    private func keepOnly(_ kept: GRPCClientCall?) {
        let all: [GRPCClientCall?] = silentCalls + [call]
        silentCalls = []
        call = kept
        for other in all where other !== kept { other?.cancel() }
    }

    /// A member may be frozen, or cut off from the leader. Each member gets one stream.
    private func leaveSilentMember() {
        guard unansweredRenewals > 0, let call, call.connection != nil else { return }
        guard channel.member(besides: (silentCalls + [call]).compactMap(\.connection)) != nil else { return }
        silentCalls.append(call)
        self.call = nil
    }

    package func timerFired(_ tag: UInt64, now: Instant) { work() }

    private func work() {
        guard !isOver else { return }
        let now = Clock.now
        if now >= expiry { return end(.expired) }
        if now >= nextAt {
            // The server is asked again soon if it does not answer.
            nextAt = now + .milliseconds(500)
            leaveSilentMember()
            if call?.connection != nil { renew() } else if call == nil, !isReplacingToken { open() }
        }
        channel.loop.cancel(timer)
        guard !isOver else { return }
        timer = channel.loop.schedule(min(expiry, max(nextAt, now + .milliseconds(20))), self)
    }

    private func open() {
        tokenNumber = channel.login.tokenNumber
        if channel.login.mustSignInFirst { return replaceToken() }
        let call = GRPCClientCall(GRPCMethod.leaseKeepAlive.path, metadata: channel.ownMetadata, self)
        self.call = call
        renew()
        guard !silentCalls.isEmpty else { return channel.start(call) }
        channel.start(call, avoiding: silentCalls.compactMap(\.connection))
    }

    private func renew() {
        unansweredRenewals += 1
        call?.send(Etcdserverpb.LeaseKeepAliveRequest.with { $0.id = lease }.encoded())
    }

    package func received(_ message: Bytes, on call: GRPCClientCall) {
        let isOwn: Bool = call === self.call || silentCalls.contains { $0 === call }
        guard isOwn, let response = try? Etcdserverpb.LeaseKeepAliveResponse(decoding: message) else { return }
        guard response.ttl > 0 else { return end(.expired) }
        keepOnly(call)
        unansweredRenewals = 0
        tokensReplaced = 0
        let now = Clock.now
        expiry = now + .seconds(response.ttl)
        nextAt = now + Interval(nanoseconds: Interval.seconds(response.ttl).nanoseconds / 3)
        channel.loop.cancel(timer)
        timer = channel.loop.schedule(nextAt, self)
        report(.alive(response))
    }

    package func ended(_ status: GRPCStatus, on call: GRPCClientCall) {
        silentCalls.removeAll { $0 === call }
        guard call === self.call else { return }
        self.call = nil
        switch status.code {
        case _ where channel.login.canMend(status.message): replaceToken()
        case _ where channel.isRefusedByLearner(status, call.connection):
            nextAt = Clock.now + .milliseconds(50)
            work()
        case GRPCCode.unavailable, GRPCCode.internal, GRPCCode.ok:
            nextAt = Clock.now + .milliseconds(500)
            work()
        default: end(.failed(ClientError(status)))
        }
    }

    /// The lease goes on to be renewed when there is another token, if that comes in time.
    private func replaceToken() {
        isReplacingToken = true
        tokensReplaced += 1
        channel.login.replaceToken(tokenNumber, deadline: expiry) { [weak self] failure in
            guard let self, !isOver else { return }
            isReplacingToken = false
            if let failure, !failure.isPassing { return end(.failed(ClientError(failure))) }
            // A server that refuses the next token too is asked again after the usual pause.
            if tokensReplaced == 1 { nextAt = Clock.now }
            work()
        }
    }

    private func end(_ outcome: Outcome) {
        guard !isOver else { return }
        cancel()
        report(outcome)
    }
}
