import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdPlatform
import EtcdWire

/// Renews one lease when a quarter of its time has passed, until the cluster refuses.
///
/// Each attempt is a call of its own, so that a response tells when its request was sent, and the next attempt goes to another member without
/// waiting for one that is frozen or cannot reach the leader. Loop's thread.
final class LeaseRenewal: TimerHandler {
    /// Is called after each renewal.
    var onRenewal: ((TimedLease) -> Void)?

    private let engine: ClientEngine
    private var lease: TimedLease
    private var onRefusal: ((EtcdError) -> Void)?
    private var attempts: [Int64: UnaryCall] = [:]
    private var timer = TimerID.none

    /// `onRefusal` is called at most once, and not before this returns.
    init(_ engine: ClientEngine, _ lease: TimedLease, onRefusal: @escaping (EtcdError) -> Void) {
        self.engine = engine
        self.lease = lease
        self.onRefusal = onRefusal
        timer = engine.loop.schedule(lease.renewalDue, self)
    }

    func stop() {
        (onRenewal, onRefusal) = (nil, nil)
        cancelAttempts()
    }

    private func cancelAttempts() {
        engine.loop.cancel(timer)
        for attempt in attempts.values { attempt.cancel() }
        attempts = [:]
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        let sentAt = Clock.now
        let pause = min(lease.timeToLive.divided(by: 12), .seconds(1))
        timer = engine.loop.schedule(sentAt + pause, self)
        let message = Etcdserverpb.LeaseKeepAliveRequest.with { $0.id = lease.id.rawValue }.encoded()
        let (deadline, asked): (Instant, [GRPCClientConnection]) = (sentAt + pause.scaled(by: 6), attempts.values.compactMap(\.connection))
        let call = engine.channel.unary(.leaseKeepAlive, message, deadline: deadline, needsLeader: true, avoiding: asked) { [self] outcome in
            attempts[sentAt.nanoseconds] = nil
            do throws(ClientError) { take(try Etcdserverpb.LeaseKeepAliveResponse(answer: outcome).ttl, sentAt) } catch { take(EtcdError(error)) }
        }
        if onRefusal != nil { attempts[sentAt.nanoseconds] = call }
    }

    private func take(_ seconds: Int64, _ sentAt: Instant) {
        guard seconds > 0 else { return take(.leaseNotFound) }
        cancelAttempts()
        lease = TimedLease(id: lease.id, timeToLive: .seconds(seconds), renewedAt: sentAt)
        timer = engine.loop.schedule(lease.renewalDue, self)
        onRenewal?(lease)
    }

    private func take(_ error: EtcdError) {
        // The application may be about to give a new password.
        let isDenied: Bool = error.isDenial && (!error.isOfCredentials || Clock.now >= lease.safeUntil)
        guard error.reason == .leaseNotFound || isDenied else {
            return engine.log(.debug, "the lease \(lease.id) was not renewed: \(error)")
        }
        let onRefusal = onRefusal
        stop()
        onRefusal?(error)
    }
}
