import EtcdSystem
import MVCC
import Replica

/// The quotas on prefixes. There are at most `QuotaRule.countMax` series of each metric.
extension ReplicaMetrics {
    func registerQuotas(_ registry: MetricsRegistry) {
        func collect(_ name: String, _ help: String, isCounter: Bool = false, _ value: @escaping @Sendable (QuotaReport) -> Int64?) {
            registry.collected("etcd_swift_prefix_quota_" + name, help: help, isCounter ? .counter : .gauge) { [self] lines in
                for quota in counters.quotas {
                    if let value = value(quota) { lines.add(MetricsRegistry.text([("prefix", quota.prefix)]), Double(value)) }
                }
            }
        }
        collect("used_keys", "Keys under each prefix that has a quota.") { $0.used.keys }
        collect("used_bytes", "Bytes of the keys and values under each prefix that has a quota, excluding revision history.") { $0.used.bytes }
        collect("limit_keys", "Maximum number of keys under the prefix, if its quota limits keys.") { $0.rule.keys }
        collect("limit_bytes", "Maximum number of bytes under the prefix, if its quota limits bytes.") { $0.rule.bytes }
        collect("exceeded", "1 while the prefix holds more than its quota allows, 0 otherwise.") { $0.isExceeded ? 1 : 0 }
        collect("refused_total", "Writes that this member has rejected because of the prefix's quota.", isCounter: true) { Int64($0.refusals) }
    }
}
