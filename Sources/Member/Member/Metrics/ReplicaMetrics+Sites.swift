import EtcdBase
import EtcdSystem
import EtcdWire
import Replica

/// The standby, as its leader sees it. Other members have no such series.
extension ReplicaMetrics {
    func registerStandbys(_ registry: MetricsRegistry) {
        func collect(_ name: String, _ help: String, _ value: @escaping @Sendable (Etcdserverpb.Standby) -> Double?) {
            registry.collected("etcd_swift_standby_" + name, help: help, .gauge) { [self] lines in
                for standby in counters.standbys {
                    if let value = value(standby) { lines.add(MetricsRegistry.text([("To", MemberID(standby.id).hex)]), value) }
                }
            }
        }
        collect("connected", "1 while a standby (a learner at another site) responds, 0 otherwise. Reported by the leader.") {
            $0.silent || !$0.known ? 0 : 1
        }
        collect("lag_revisions", "Number of revisions by which a standby is behind. Reported by the leader.") {
            $0.known ? Double($0.revisions) : nil
        }
        collect("lag_seconds", "Age of the oldest write that a standby has not received. Reported by the leader.") {
            $0.known ? Double($0.milliseconds) / 1000 : nil
        }
    }
}
