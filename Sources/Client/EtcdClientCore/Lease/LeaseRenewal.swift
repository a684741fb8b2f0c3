import EtcdBase
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// Renews one lease until it is stopped. Its owner decides when the lease counts as lost.
///
/// Each attempt is a call of its own, so that a response tells when its request was sent, and the next attempt goes to another member without
/// waiting for one that is frozen or cannot reach the leader. Loop's thread.
package final class LeaseRenewal: TimerHandler {
    package enum Outcome {
        /// The lease lives at least for its time to live from `sentAt` on.
        case renewed(Etcdserverpb.LeaseKeepAliveResponse, sentAt: Instant)
        /// One attempt; others follow. `isLeaseNotFound` if the lease has ended.
        case failed(ClientError)
    }

    private let channel: Channel
    private let request: Bytes
    private let renewalsPerLife: Int64
    private var timeToLive: Interval
    /// How long the last successful attempt took.
    private var answerTime: Interval = .zero
    private var report: ((Outcome) -> Void)?
    private var attempts: [Int64: UnaryCall] = [:]
    private var timer: TimerID = .none

    /// `timeToLive` may be an estimate; it paces the attempts until the first answer.
    package init(_ channel: Channel, lease: Int64, timeToLive: Interval, renewalsPerLife: Int64) {
        self.channel = channel
        self.timeToLive = timeToLive
        self.renewalsPerLife = renewalsPerLife
        request = Etcdserverpb.LeaseKeepAliveRequest.with { $0.id = lease }.encoded()
    }

    /// Without `renewedAt`, the first attempt is made at once. With it, `report` is not called before this returns.
    package func start(renewedAt: Instant?, _ report: @escaping (Outcome) -> Void) {
        self.report = report
        if let renewedAt { scheduleRenewal(after: renewedAt) } else { attempt() }
    }

    package func stop() {
        report = nil
        cancelAttempts()
    }

    private func cancelAttempts(sentBefore limit: Instant = .distantFuture) {
        for sentAt in attempts.keys where sentAt < limit.nanoseconds { attempts.removeValue(forKey: sentAt)?.cancel() }
        if attempts.isEmpty { channel.loop.cancel(timer) }
    }

    private func scheduleRenewal(after last: Instant) { timer = channel.loop.schedule(last + timeToLive.divided(by: renewalsPerLife), self) }

    package func timerFired(_ tag: UInt64, now: Instant) { attempt() }

    private func attempt() {
        let sentAt: Instant = Clock.now
        let allowance: Interval = channel.leastAllowance
        let pause: Interval = min(min(timeToLive.divided(by: 12), .seconds(1)) + allowance, timeToLive.divided(by: renewalsPerLife))
        timer = channel.loop.schedule(sentAt + pause.jittered, self)
        // An attempt that is not at a member retries by itself, with backoff. Another attempt would only multiply the calls.
        guard attempts.values.allSatisfy(\.isAtMember) else { return }
        // The first attempt waits longer, in case all members are slow.
        let patience: Interval = attempts.isEmpty ? min(timeToLive, .seconds(60)) : max(pause.scaled(by: 6), answerTime.scaled(by: 2))
        let asked: [GRPCClientConnection] = attempts.values.compactMap(\.connection)
        let call: UnaryCall = channel.unary(.leaseKeepAlive, request, deadline: sentAt + patience + allowance, needsLeader: true, avoiding: asked) {
            [self] in
            attempts[sentAt.nanoseconds] = nil
            do throws(ClientError) { try take(Etcdserverpb.LeaseKeepAliveResponse(answer: $0), sentAt) } catch { report?(.failed(error)) }
        }
        if report != nil { attempts[sentAt.nanoseconds] = call }
    }

    private func take(_ response: Etcdserverpb.LeaseKeepAliveResponse, _ sentAt: Instant) throws(ClientError) {
        guard response.ttl > 0 else { throw ClientError(GRPCError.leaseNotFound) }
        timeToLive = .seconds(response.ttl)
        answerTime = min(Clock.now - sentAt, .seconds(30))
        let isNextDue: Bool = Clock.now >= sentAt + timeToLive.divided(by: renewalsPerLife)
        // If answers take that long, the later attempts are the next renewals, and are on their way already.
        cancelAttempts(sentBefore: isNextDue ? sentAt : .distantFuture)
        if attempts.isEmpty { scheduleRenewal(after: sentAt) }
        report?(.renewed(response, sentAt: sentAt))
    }
}

extension Interval {
    package func divided(by divisor: Int64) -> Interval { Interval(nanoseconds: nanoseconds / divisor) }
}
