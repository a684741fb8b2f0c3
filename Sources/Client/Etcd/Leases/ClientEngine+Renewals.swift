import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire

extension ClientEngine {
    /// Renews a lease until the cluster refuses. `onRefusal` is called at most once, and not before this returns.
    func keepRenewing(
        _ granted: TimedLease, onRenewal: @escaping (TimedLease) -> Void = { _ in }, onRefusal: @escaping (EtcdError) -> Void
    ) -> LeaseRenewal {
        var lease: TimedLease = granted
        let renewal = LeaseRenewal(channel, lease: lease.id.rawValue, timeToLive: lease.timeToLive, renewalsPerLife: TimedLease.renewalsPerLife)
        renewal.start(renewedAt: lease.renewedAt) { [self] outcome in
            switch outcome {
            case .renewed(let response, let sentAt):
                lease = TimedLease(id: lease.id, timeToLive: .seconds(response.ttl), renewedAt: sentAt)
                onRenewal(lease)
            case .failed(let failure):
                let error = EtcdError(failure)
                // The application may be about to give a new password.
                let isDenied: Bool = error.isDenial && (!error.isOfCredentials || Clock.now >= lease.safeUntil)
                guard error.reason == .leaseNotFound || isDenied else { return log(.debug, "the lease \(lease.id) was not renewed: \(error)") }
                renewal.stop()
                onRefusal(error)
            }
        }
        return renewal
    }
}
