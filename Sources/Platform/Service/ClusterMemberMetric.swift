import EtcdBase
import EtcdSystem

/// The metric by which a dashboard finds the proxies and backup services of a cluster: it joins them with the members' `etcd_server_id`.
package enum ClusterMemberMetric {
    package static let name: String = "etcd_swift_cluster_member"
    package static let help: String = "1 for each member that this service has reached. The label is the member's ID."

    package static func labels(_ member: MemberID) -> MetricsRegistry.Labels { [("server_id", member.hex)] }
}
