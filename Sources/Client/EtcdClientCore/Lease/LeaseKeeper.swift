import EtcdBase
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// Keeps one lease alive: asks again when a third of its time to live has passed, over whichever member answers.
///
/// Ends when the server reports that the lease has ended, or when no answer came during the lease's time. Loop's thread.
package final class LeaseKeeper: TimerHandler {
    package enum Outcome: Sendable {
        /// Renewed.
        case alive(Etcdserverpb.LeaseKeepAliveResponse)
        /// Gone, or not renewed in time.
        case expired
        /// Refused.
        case failed(ClientError)
    }

    private let channel: Channel
    private let renewal: LeaseRenewal
    private let report: (Outcome) -> Void
    private var expiry: TimerID = .none
    /// Until the first answer, if the lease's time is unknown: when to give up on a fast network.
    private var guessedExpiry: Instant?

    /// Begins at once. `report` is called for every renewal and once for the end. `lasting`: what the lease is known to have left.
    package init(_ channel: Channel, lease: Int64, lasting: Interval = .zero, _ report: @escaping (Outcome) -> Void) {
        self.channel = channel
        self.report = report
        // How long the lease lives is unknown before the first answer: until then, as in etcd's client, a second longer than connecting
        // may take.
        let timeToLive: Interval = max(lasting, channel.limits.dialTimeout + .seconds(1))
        renewal = LeaseRenewal(channel, lease: lease, timeToLive: timeToLive, renewalsPerLife: 3)
        expiry = channel.loop.schedule(Clock.now + timeToLive, self)
        if lasting == .zero { guessedExpiry = Clock.now + timeToLive }
        renewal.start(renewedAt: nil, take)
    }

    package func cancel() {
        channel.loop.cancel(expiry)
        renewal.stop()
    }

    package func timerFired(_ tag: UInt64, now: Instant) {
        guard let limit = guessedExpiry.map({ $0 + channel.connectAllowance }), now < limit else { return end(.expired) }
        expiry = channel.loop.schedule(limit, self)
    }

    private func take(_ outcome: LeaseRenewal.Outcome) {
        switch outcome {
        case .renewed(let response, let sentAt):
            guessedExpiry = nil
            channel.loop.cancel(expiry)
            // An attempt may have waited long for a connection, a login or a leader. The next one then follows at once, and gets a moment.
            expiry = channel.loop.schedule(max(sentAt + .seconds(response.ttl), Clock.now + .seconds(1)), self)
            report(.alive(response))
        case .failed(let error) where error.isLeaseNotFound: end(.expired)
        case .failed(let error): if !mayPass(error) { end(.failed(error)) }
        }
    }

    private func mayPass(_ error: ClientError) -> Bool {
        if channel.isClosed, error.code == GRPCCode.cancelled { return false }
        let isOfOneMember: Bool = channel.isRefusedByLearner(GRPCStatus(code: error.code, message: error.message), nil)
        return RetryRule.continuesJob(after: error) || isOfOneMember || channel.login.canMend(error.message)
    }

    private func end(_ outcome: Outcome) {
        cancel()
        report(outcome)
    }
}
