/// One fault that `etcdctl doctor` has found, with its cure.
package struct Finding {
    /// The names are stable: scripts and `--ignore` use them.
    package enum Name: String, CaseIterable {
        case noQuorum = "no-quorum"
        case noTolerance = "no-tolerance"
        case splitCluster = "split-cluster"
        case forcedCluster = "forced-cluster"
        case shutOut = "shut-out"
        case fenced
        case memberDown = "member-down"
        case memberCutOff = "member-cut-off"
        case memberLagging = "member-lagging"
        case slowDisk = "slow-disk"
        case slowLink = "slow-link"
        case noSpace = "no-space"
        case lowSpace = "low-space"
        case noCompaction = "no-compaction"
        case fragmented
        case hashesDiffer = "hashes-differ"
        case corruptAlarm = "corrupt-alarm"
        case certificateExpired = "certificate-expired"
        case certificateExpiring = "certificate-expiring"
        case leakingWatchers = "leaking-watchers"
        case slowWatchers = "slow-watchers"
        case clockSkew = "clock-skew"
        case mixedVersions = "mixed-versions"
        case rollbackAtRisk = "rollback-at-risk"
        case backupFailing = "backup-failing"
        case openCluster = "open-cluster"
        case openPeerPort = "open-peer-port"
    }

    enum Severity: String { case critical, warning }

    let name: Name
    var severity: Severity
    /// Empty if it concerns the cluster as a whole, or the caller.
    let members: [UInt64]
    var evidence: String
    var cure: String
    var commands: [String]

    init(_ name: Name, _ severity: Severity, _ members: [UInt64], _ evidence: String, cure: String, commands: [String] = []) {
        self.name = name
        self.severity = severity
        self.members = members
        self.evidence = evidence
        self.cure = cure
        self.commands = commands
    }
}

/// Checks that could not be made for the same members and the same reason.
struct OmittedChecks {
    enum Check: String, CaseIterable { case availability, disk, link, lag, space, compaction, hashes, certificates, watchers, clock, version, access }

    var checks: [Check]
    var members: [UInt64]
    let reason: String
}
