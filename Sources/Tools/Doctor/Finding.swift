/// One fault that `etcdctl doctor` has found, with its cure.
package struct Finding {
    /// The names are stable: scripts and `--ignore` use them. `make references` writes docs/reference/findings.md from the comments.
    package enum Name: String, CaseIterable {
        /// No member answers a linearizable read.
        /// - Severity: critical
        case noQuorum = "no-quorum"
        /// So many voters are down that the next failure will stop writes.
        /// - Severity: critical; warning in a two-member cluster
        /// - Threshold: `etcdNextFailureStopsWrites`
        case noTolerance = "no-tolerance"
        /// Two clusters respond with the same cluster ID, and each has a leader (split brain).
        /// - Severity: critical
        /// - Threshold: `etcdSplitBrain`
        case splitCluster = "split-cluster"
        /// The only voter was started with `--force-new-cluster`.
        /// - Severity: warning
        case forcedCluster = "forced-cluster"
        /// Members were fenced after a forced failover to another site, and have not rejoined. See docs/reference/sites.md#the-old-site-is-fenced.
        /// - Severity: warning; critical if the unfenced members have no quorum
        /// - Threshold: `etcdMemberShutOut`
        case shutOut = "shut-out"
        /// A member is fenced or waits. Former members are checked too if you include them in the endpoints. See
        /// docs/reference/histories.md#a-member-is-fenced and docs/reference/histories.md#a-member-waits.
        /// - Severity: warning; critical if the unfenced members have no quorum
        /// - Threshold: `etcdMemberFenced`
        case fenced
        /// A restore on several machines is not complete. The finding has the next command for each machine.
        /// - Severity: warning; critical without a quorum
        case restoreUnderWay = "restore-under-way"
        /// So many voters run without data that the others are no majority. Or the cluster is empty, although a backup or another cluster at a
        /// member's address has data.
        /// - Severity: critical
        case dataLost = "data-lost"
        /// A learner has not promoted itself yet. The finding says whether it waits for a third member, another learner or the voters.
        /// - Severity: warning
        case awaitingVoter = "awaiting-voter"
        /// A member dials another at an address from `etcd-admin move`, which that other member has not taken.
        /// - Severity: warning
        case moveUnderWay = "move-under-way"
        /// `etcd-admin rotate-ca start` has run, and `finish` has not. No machine can join until then.
        /// - Severity: warning
        case rotationUnderWay = "rotation-under-way"
        /// Neither `doctor` nor the other members get a response from a member, or a member was added but has not started.
        /// - Severity: warning
        case memberDown = "member-down"
        /// A member runs but does not follow the leader that the other members have.
        /// - Severity: warning
        case memberCutOff = "member-cut-off"
        /// A member has not applied entries that the leader committed 2 s earlier, or a standby does not respond to the leader.
        /// - Severity: warning
        case memberLagging = "member-lagging"
        /// The median sync takes over 25 ms (`--slow-disk`), or the median commit takes over 250 ms.
        /// - Severity: warning; critical if syncs take over 1 s or the disk has stalled
        /// - Threshold: etcd's recommendation of 10 ms at the 99th percentile; `etcdHighFsyncDurations`, `etcdHighCommitDurations`
        case slowDisk = "slow-disk"
        /// The fastest round trip between two members takes over 100 ms (`--slow-link`).
        /// - Severity: warning
        /// - Threshold: the default heartbeat interval
        case slowLink = "slow-link"
        /// The `NOSPACE` alarm is raised.
        /// - Severity: critical
        case noSpace = "no-space"
        /// The database has reached 80% of its quota, or a disk is nearly full.
        /// - Severity: warning; critical above 95% of the quota, or if a disk is nearly full
        /// - Threshold: `etcdDatabaseQuotaLowSpace`
        case lowSpace = "low-space"
        /// No compaction has run in the last day, and old versions outnumber the keys. Reported only if there are at least 50,000 old versions, there
        /// is more than 100 MiB of data, or a quarter of the quota is in use.
        /// - Severity: warning
        case noCompaction = "no-compaction"
        /// The database file is larger than 100 MiB, and less than half of it holds data.
        /// - Severity: warning
        /// - Threshold: `etcdDatabaseHighFragmentationRatio`
        case fragmented
        /// Members have different hashes for the same revisions, or are at different revisions after applying the same log entry.
        /// - Severity: critical
        case hashesDiffer = "hashes-differ"
        /// The `CORRUPT` alarm is raised, but `doctor` finds no difference between the members.
        /// - Severity: critical
        case corruptAlarm = "corrupt-alarm"
        /// A certificate has expired. This is detected even if no member answers requests.
        /// - Severity: critical
        case certificateExpired = "certificate-expired"
        /// A certificate expires within 14 days (`--certificate-days`).
        /// - Severity: warning
        /// - Threshold: `etcdCertificateExpires`
        case certificateExpiring = "certificate-expiring"
        /// A member has at least 10,000 watchers (`--max-watchers`), or its number of watchers rises steadily by 200 during the observation.
        /// - Severity: warning
        case leakingWatchers = "leaking-watchers"
        /// At least 100 watchers lag behind throughout the observation.
        /// - Severity: warning
        case slowWatchers = "slow-watchers"
        /// A member's clock differs from most other members' clocks by more than 1 s.
        /// - Severity: warning
        /// - Threshold: etcd's own warning at 1 s
        case clockSkew = "clock-skew"
        /// The members report different versions, or etcd-swift members were built from different commits.
        /// - Severity: warning
        case mixedVersions = "mixed-versions"
        /// Authentication is enabled, a user lacks the role root, and an upstream member runs a release before 3.4.44, 3.5.30 or 3.6.11 beside an
        /// etcd-swift member. See docs/reference/upgrades-details.md#older-upstream-members.
        /// - Severity: warning
        case olderPeers = "older-peers"
        /// A member's memory limit is more than a tenth below the highest limit in the cluster. Only etcd-swift members report their limit. See
        /// docs/reference/resources.md#memory.
        /// - Severity: warning
        case unequalMemory = "unequal-memory"
        /// The members have different values of `--quota-backend-bytes`.
        /// - Severity: warning
        case unequalQuotas = "unequal-quotas"
        /// `--keep-bbolt` is set, but a rollback is impossible or will soon become impossible. See docs/guide/upgrades.md#roll-back-a-trial.
        /// - Severity: warning
        case rollbackAtRisk = "rollback-at-risk"
        /// The last attempt of a backup service has failed. See docs/guide/backups.md#scheduled-backups.
        /// - Severity: warning
        /// - Threshold: `etcdBackupFailing`
        case backupFailing = "backup-failing"
        /// Other machines can use a client port without a login or a certificate.
        /// - Severity: warning
        case openCluster = "open-cluster"
        /// The client port is protected, but other machines can use the peer port without a certificate.
        /// - Severity: warning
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
