import CommandLine
import EtcdBase
import EtcdWire
import Membership
import Replica
import Service

extension HTTPRoute {
    package static func version(_ replica: any ReplicaAccess) -> HTTPRoute {
        HTTPRoute("/version") { _, reply in reply.send(200, "application/json", replica.status.versionJSON) }
    }
}

extension ReplicaStatus {
    /// The body of GET /version.
    package var versionJSON: Bytes {
        var json = JSONWriter(.go)
        json.open()
        let reported = Version(Release.etcd).map { ClusterVersions.reported(own: $0, cluster: clusterVersion, limit: maxClusterVersion) }
        json.field("etcdserver", always: reported?.description ?? Release.etcd)
        json.field("etcdcluster", always: clusterVersion?.description ?? "not_decided")
        json.field("storage", always: storageVersion?.description ?? "unknown")
        json.field("server", always: Release.name)
        json.field("serverVersion", always: Release.version)
        if let maxClusterVersion { json.field("maxClusterVersion", always: "\(maxClusterVersion)") }
        json.close()
        return json.take()
    }
}
