import EtcdWire

/// The checks of Maintenance.Downgrade, in etcd's order.
package enum DowngradeRules {
    /// The version in a request, such as `3.5.0` or `3.5`. The patch number is ignored.
    package static func target(_ text: String) throws(GRPCError) -> Version {
        guard let version = Version(text) ?? Version(text + ".0") else { throw .wrongDowngradeVersionFormat }
        return version.minorRelease
    }

    /// Checks whether the cluster can be downgraded to `target` now. Requires a read barrier before.
    package static func validate(_ target: Version, cluster: Version?, underWay: Version?) throws(GRPCError) {
        guard let cluster else { throw .clusterVersionUnavailable }
        guard target == ClusterVersions.downgrade(of: cluster) else { throw .invalidDowngradeTargetVersion }
        guard underWay == nil else { throw .downgradeInProcess }
    }

    /// The row `downgrade` of the bucket `cluster` (formats.md §4.2).
    package static func row(target: Version?) -> String {
        "{\"target-version\":\"\(target?.description ?? "")\",\"enabled\":\(target != nil)}"
    }

    /// Reads the row. Nil if no downgrade is enabled.
    package static func target(row: RawSpan) throws(JSONError) -> Version? {
        var reader = try JSONReader(row)
        try reader.open()
        var seen: UInt64 = 0
        var target: Version?
        var isEnabled = false
        while let field = try reader.next("target-version,enabled", &seen) {
            if field == 0 { target = try reader.string().flatMap { Version($0) } } else { isEnabled = try reader.bool() ?? false }
        }
        return isEnabled ? target : nil
    }
}
