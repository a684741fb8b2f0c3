import EtcdWire

/// A member's answer to GET /version.
package struct VersionReport: Sendable, Equatable {
    /// The etcd release that the member is compatible with; nil if the text is no version.
    package var server: Version?
    package var cluster: Version?
    /// `--max-cluster-version`. Go members have no such field.
    package var maxCluster: Version?
    /// The name of the program. Go members have no such field.
    package var program = ""

    package init(server: Version?, cluster: Version? = nil, maxCluster: Version? = nil, program: String = "") {
        self.server = server
        self.cluster = cluster
        self.maxCluster = maxCluster
        self.program = program
    }

    package init(json text: RawSpan) throws(JSONError) {
        var reader = try JSONReader(text)
        try reader.open()
        var seen: UInt64 = 0
        while let field = try reader.next("etcdserver,etcdcluster,maxClusterVersion,server", &seen) {
            let value = try reader.string() ?? ""
            switch field {
            case 0: server = Version(value)
            case 1: cluster = Version(value)
            case 2: maxCluster = Version(value)
            default: program = value
            }
        }
    }
}
