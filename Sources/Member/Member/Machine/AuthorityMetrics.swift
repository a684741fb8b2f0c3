import EtcdBase
import EtcdNetwork
import EtcdSystem
import Joining
import MemberFlags

/// Shows when a machine's CA and its earliest link expire, and whether a rotation is under way.
struct AuthorityMetrics: Sendable {
    private let registry: MetricsRegistry

    init(_ registry: MetricsRegistry) { self.registry = registry }

    func show(_ authorities: MachineAuthorities) {
        let ends = [("ca", authorities.signer.owner.notAfter), ("ca-link", authorities.links(from: authorities.signer).map(\.notAfter).min())]
        for (name, end) in ends {
            registry.removeAll(labeled: [("certificate", name)])
            guard let end else { continue }
            MemberSecurity.registerExpiry(of: name, in: registry) { Double(end - Clock.wallNanoseconds / 1_000_000_000) }
        }
        registry.gauge("etcd_swift_ca_rotation", help: "1 while a rotation of the CA has begun and is not finished, 0 otherwise.")
            .set(authorities.stage == .settled ? 0 : 1)
    }
}
