import EtcdBase
import EtcdWire
import TextFormats

/// The rules about the members' data: whether it is the same, how much space it takes, and which versions hold it.
extension Diagnosis {
    private func hasAlarm(_ kind: String) -> Bool { answering.contains { $0.status?.errors.contains { $0.contains("alarm:" + kind) } == true } }

    // MARK: Hashes

    mutating func checkHashes() {
        let cure = { (isClear: Bool) in
            (isClear
                ? "Replace that member (docs/guide/recovery.md, \"Replace a member\"), and check its memory and disk. "
                : "No majority agrees, so keep all data directories, and compare copies of them with `etcdutl diff` before you replace a member. ")
                + "\(Advice.keepData). Then clear the alarm, if it is raised."
        }
        if let (groups, evidence) = differentHashes() ?? differentRevisions() {
            let right = groups.first { $0.count * 2 > groups.joined().count }
            let wrong = groups.filter { $0 != right }.flatMap { $0 }
            let alarm = hasAlarm("CORRUPT") ? "; the alarm CORRUPT is raised" : ""
            let commands: [String] = ["# Only after the member has been replaced: etcdctl alarm disarm"]
            findings.append(Finding(.hashesDiffer, .critical, wrong, evidence + alarm, cure: cure(right != nil), commands: commands))
        } else if hasAlarm("CORRUPT") {
            let cure =
                "The members' logs show whose hash differed. Replace that member unless that has been done, then "
                + "clear the alarm. See docs/guide/recovery.md, \"Members hold different data\"."
            let evidence = "the alarm CORRUPT is raised, so writes are refused; no difference between the members was found now"
            findings.append(Finding(.corruptAlarm, .critical, [], evidence, cure: cure, commands: ["etcdctl alarm list", "etcdctl alarm disarm"]))
        }
    }

    /// The members grouped by their hash, if there is more than one. Only hashes of the same range of revisions are compared.
    private mutating func differentHashes() -> ([[UInt64]], String)? {
        guard facts.members.count > 1 else { return nil }
        let compared = facts.comparableHashes
        for member in answering where compared[member.id] == nil {
            let reason = member.hash == nil ? member.failures[.hash] ?? "no answer" : "no other member returned a hash of the same revisions"
            omit(.hashes, for: member.id, reason)
        }
        let groups = Dictionary(grouping: compared.keys.ordered()) { compared[$0]?.value ?? 0 }.ordered { $0.key < $1.key }
        guard groups.count > 1, let revision = compared.first?.value.revision else { return nil }
        return (
            groups.map(\.value), "at revision \(revision) the hash is " + groups.map { "\($0.key) on \(labels($0.value))" }.joined(separator: "; ")
        )
    }

    /// A member that has lost the newest changes has the right hash for its own revision. It shows by another revision at the same entry.
    private func differentRevisions() -> ([[UInt64]], String)? {
        // A status is not read in one step, so it counts only if the next one has the same revision and a later entry.
        let steady = answering.compactMap { member -> (id: UInt64, revision: Int64, entries: ClosedRange<UInt64>)? in
            guard let last = member.states.last?.value, let revision = last.header?.revision else { return nil }
            let entries = member.states.filter { $0.value.header?.revision == revision }.dropFirst().dropLast().map(\.value.raftAppliedIndex)
            guard let least = entries.min(), let most = entries.max(), least < most else { return nil }
            return (member.id, revision, least...most)
        }
        guard let entry = steady.map(\.entries.lowerBound).max(), steady.allSatisfy({ $0.entries.contains(entry) }) else { return nil }
        let groups = Dictionary(grouping: steady, by: \.revision).mapValues { $0.map(\.id) }.ordered { $0.key < $1.key }
        guard groups.count > 1 else { return nil }
        return (
            groups.map(\.value), "after entry \(entry) the revision is " + groups.map { "\($0.key) on \(labels($0.value))" }.joined(separator: "; ")
        )
    }

    // MARK: Space

    /// How one member's database uses its space.
    private struct Space {
        let member: UInt64
        let size: Int64
        let inUse: Int64
        /// Nil: unknown. Not above 0: there is none.
        let quota: Int64?
        /// What counts towards the quota: the whole file in the official etcd, and what is in use in ours.
        let counted: Int64
        let revision: Int64
        let compactRevision: Int64?
        let keys: Int64?
        /// Nil: there has never been one.
        let secondsSinceCompaction: Double?
        let survey: SpaceSurvey?
        let isForConsole: Bool

        init(_ member: Member, _ facts: DoctorFacts) {
            (survey, isForConsole) = (facts.spaceSurvey, facts.isForConsole)
            let (status, metrics) = (member.status ?? .init(), member.metrics ?? .init())
            self.member = member.id
            size = status.dbSize
            inUse = status.dbSizeInUse > 0 ? status.dbSizeInUse : size
            quota = metrics[.quota].map { Int64($0) } ?? (status.dbSizeQuota == 0 ? nil : status.dbSizeQuota)
            counted = metrics[.quotaUsed].map { Int64($0) } ?? (metrics.isOurs ? inUse : size)
            revision = max(0, status.header?.revision ?? 0)
            compactRevision = (metrics[.compactRevision].map { Int64($0) } ?? member.hash?.compactRevision).map { max(0, $0) }
            keys = metrics[.keys].map { Int64(max(0, $0)) }
            let last = max(metrics[.lastCompaction] ?? 0, metrics[.startTime] ?? 0)
            secondsSinceCompaction = compactRevision == 0 ? nil : Double(facts.now) - last
        }

        func words(_ bytes: Int64) -> String { Diagnosis.size(bytes, forConsole: isForConsole) }

        var share: Double { quota.map { $0 > 0 ? Double(counted) / Double($0) : 0 } ?? 0 }
        var keptRevisions: Int64 { max(0, revision - (compactRevision ?? revision)) }
        /// Each revision has at least one row, and each key needs only one.
        var oldVersions: Int64 { keys.map { keptRevisions - $0 } ?? 0 }
        var isMostlyHistory: Bool { survey?.isMostlyHistory ?? (oldVersions > max(keys ?? 0, 10)) }

        var text: String {
            let limit = share > 0 ? ", \(Diagnosis.count(share * 100))% of the quota of \(words(quota ?? 0))" : ""
            let history = keys.map { "; \(keptRevisions) revisions are kept for \($0) keys" } ?? ""
            return "the database takes \(words(counted))\(limit) (\(words(inUse)) in use in a file of \(words(size)))"
                + history + (survey.map { "; " + $0.text(size: words, name: Diagnosis.name(ofKey:)) } ?? "")
        }

        var isMostlyFree: Bool { inUse < counted / 2 }

        /// None if it would give up the history for next to nothing.
        var compaction: [String] {
            let isFutile = survey.map { $0.historyBytes < inUse / 20 } ?? false
            let isNeeded: Bool = compactRevision != revision && !isFutile
            return isNeeded ? [Diagnosis.savingHistory, "etcdctl compaction --physical \(revision)"] : []
        }
    }

    private static let lowSpaceShare = 0.8
    /// As the alerts etcdDatabaseQuotaLowSpace and etcdDatabaseHighFragmentationRatio.
    private static let criticalSpaceShare = 0.95
    private static let largeBytes: Int64 = 100 << 20
    private static let historyShare = 0.25
    private static let oldVersionsMax: Int64 = 50_000
    private static let defragmentation = "etcdctl defrag --cluster --command-timeout=10m"
    static let historyFile: String = "before-compaction.db"
    static let savingHistory: String = "etcdctl snapshot save " + historyFile
    private static let compactRegularly =
        "Save a snapshot. Then compact, which discards the old versions, and set --auto-compaction-retention=1h on all members."

    private static func name(ofKey key: [UInt8]) -> String { String(GoText.quote(key).dropFirst().dropLast()) }

    private var spaces: [Space] { answering.map { Space($0, facts) } }

    /// Whether a finding is to say what takes the space.
    package var isShortOfSpace: Bool { hasAlarm("NOSPACE") || spaces.contains { $0.share >= Self.lowSpaceShare || Self.lacksCompaction($0) } }

    private var lowOnDisk: [Member] {
        answering.filter { $0.metrics?[.diskNearlyFull] == 1 || $0.status?.errors.contains(Etcdserverpb.StatusResponse.diskNearlyFull) == true }
    }

    /// Such a member raises no alarm while the others are a quorum.
    private mutating func checkDiskSpace() {
        let full: [Member] = lowOnDisk
        guard !full.isEmpty, !hasAlarm("NOSPACE") else { return }
        let evidence = "the disk of \(labels(full.map(\.id))) is nearly full; a member exits when its disk is full"
        findings.append(
            Finding(.lowSpace, .critical, full.map(\.id), evidence, cure: "Free space on that disk. See docs/guide/recovery.md, \"No space\"."))
    }

    /// At most one finding, since all members hold the same data.
    mutating func checkSpace() {
        _ = scraped(for: .compaction)
        checkDiskSpace()
        let spaces = spaces
        for space in spaces where space.quota == nil { omit(.space, for: space.member, "it does not report its quota in its status or its metrics") }
        guard let fullest = spaces.max(by: { ($0.share, $0.counted) < ($1.share, $1.counted) }) else { return }
        let full = spaces.filter { $0.share >= Self.lowSpaceShare }.map(\.member)
        let freeing: [String] = (fullest.isMostlyFree ? [] : fullest.compaction) + [Self.defragmentation]
        let fragmented = spaces.filter { $0.size > Self.largeBytes && $0.inUse < $0.size / 2 }
        if hasAlarm("NOSPACE"), !lowOnDisk.isEmpty, full.isEmpty {
            let members: [UInt64] = lowOnDisk.map(\.id)
            let evidence: String = "the alarm NOSPACE is raised, so writes are refused; the disk of \(labels(members)) is nearly full"
            let cure: String = "Free space on that disk. The alarm is then cleared automatically. See docs/guide/recovery.md, \"No space\"."
            findings.append(Finding(.noSpace, .critical, members, evidence, cure: cure))
        } else if hasAlarm("NOSPACE"), fullest.quota != nil, fullest.share < 0.5, answering.allSatisfy({ $0.metrics?.isOurs == true }) {
            let evidence: String = "the alarm NOSPACE is raised, so that writes are refused, although there is room; " + fullest.text
            let cure: String = "An operator has raised it, or --auto-disarm-nospace is off. Disarm it unless it is still wanted."
            findings.append(Finding(.noSpace, .critical, [], evidence, cure: cure, commands: ["etcdctl alarm disarm"]))
        } else if hasAlarm("NOSPACE") {
            let evidence = "the alarm NOSPACE is raised, so writes are refused; " + fullest.text
            let commands = freeing + ["etcdctl alarm disarm"]
            findings.append(Finding(.noSpace, .critical, full, evidence, cure: cure(for: fullest), commands: commands))
        } else if !full.isEmpty {
            let severity: Finding.Severity = fullest.share > Self.criticalSpaceShare ? .critical : .warning
            findings.append(Finding(.lowSpace, severity, full, fullest.text, cure: cure(for: fullest), commands: freeing))
        } else if let space = spaces.first(where: Self.lacksCompaction) {
            let last = space.secondsSinceCompaction.map { "no compaction for \(Self.time($0)); " } ?? "the history was never compacted; "
            findings.append(Finding(.noCompaction, .warning, [], last + space.text, cure: Self.compactRegularly, commands: space.compaction))
        } else if let space = fragmented.first {
            let evidence = "only \(space.words(space.inUse)) of a file of \(space.words(space.size)) hold data"
            let cure = "Defragment to release the space. An upstream member serves nothing meanwhile."
            findings.append(Finding(.fragmented, .warning, fragmented.map(\.member), evidence, cure: cure, commands: [Self.defragmentation]))
        }
    }

    private static func lacksCompaction(_ space: Space) -> Bool {
        guard space.isMostlyHistory, space.secondsSinceCompaction ?? .infinity > 86_400 else { return false }
        return space.oldVersions >= oldVersionsMax || space.inUse > largeBytes || space.share >= historyShare
    }

    /// What loses nothing comes first, then what loses history, then what loses keys.
    private func cure(for space: Space) -> String {
        if space.isMostlyFree { return "Most of the file is free space. Defragment." }
        let precaution: String = space.compaction.isEmpty ? "" : "Save a snapshot before you discard anything. "
        let disk =
            space.share < Self.lowSpaceShare
            ? "The quota is not reached: check the free space of the members' disks, and whether an operator has raised the alarm. " : ""
        let cure: String =
            space.isMostlyHistory
            ? "Old revisions take the space. To keep them, raise --quota-backend-bytes on all members. Otherwise compact, which discards the "
                + "old versions, and set --auto-compaction-retention=1h on all members. Upstream members then need a defragmentation."
            : "Current keys take up the space. Raise --quota-backend-bytes on all members. Otherwise delete keys that are not needed"
                + (facts.isForConsole ? "" : " (`etcdctl du` shows the largest prefixes)") + ", then compact and defragment."
        return precaution + disk + cure + " See docs/guide/recovery.md, \"No space\"."
    }

    // MARK: Versions

    mutating func checkVersions() {
        let builds: [String] = answering.compactMap(\.metrics).filter(\.isOurs).map(Self.build)
        let hasSeveralBuilds: Bool = Set(builds).count > 1
        func version(_ member: Member) -> String {
            guard hasSeveralBuilds, let metrics = member.metrics, metrics.isOurs else { return member.status?.version ?? "" }
            return "\(member.status?.version ?? "") (\(Self.build(metrics)))"
        }
        let groups = Dictionary(grouping: answering, by: version).filter { !$0.key.isEmpty }.mapValues { $0.map(\.id) }
            .ordered { ($0.value.count, $0.key) > ($1.value.count, $1.key) }
        guard groups.count > 1 else { return }
        let evidence = "the members run different versions: " + groups.map { "\($0.key) on \(labels($0.value))" }.joined(separator: "; ")
        let cure =
            "Finish the upgrade, one member at a time, and run `etcdctl member can-stop` before stopping each member. See docs/guide/upgrades.md."
        findings.append(Finding(.mixedVersions, .warning, groups.dropFirst().flatMap(\.value), evidence, cure: cure))
    }

    private static func build(_ metrics: ScrapedMetrics) -> String {
        metrics.labels(.build, "commit").first.map { "commit " + word(String($0.prefix(40))) } ?? "a build that does not tell its commit"
    }

    mutating func checkRollback() {
        func isAtRisk(_ text: String) -> Bool { text.hasPrefix("not possible") || text.contains(", but ") }
        let concerned: [Member] = answering.filter { isAtRisk($0.status?.rollback ?? "") }
        guard !concerned.isEmpty else { return }
        let evidence: String = concerned.map { "a rollback of \($0.label) is \($0.status?.rollback ?? "")" }.joined(separator: "; ")
        let cure: String = "Remove the cause, or finish the move if you need no rollback. See docs/guide/upgrades.md, \"Roll back a trial\"."
        findings.append(Finding(.rollbackAtRisk, .warning, concerned.map(\.id), evidence, cure: cure))
    }
}

extension DoctorFacts {
    /// The largest set of two or more hashes that cover the same revisions, by member.
    var comparableHashes: [UInt64: Hash] {
        let sets = members.compactMap(\.hash).map { hash in members.filter { $0.hash?.coversSame(as: hash) == true } }
        guard let largest = sets.max(by: { $0.count < $1.count }), largest.count > 1 else { return [:] }
        return largest.reduce(into: [:]) { $0[$1.id] = $1.hash }
    }
}
