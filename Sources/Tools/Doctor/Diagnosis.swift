import EtcdBase
import EtcdWire
import TextFormats

/// Decides from `DoctorFacts` what is wrong with a cluster and what could not be checked. Does no I/O.
///
/// Causes are looked for before their effects: a member that lags because of its disk, its link or its certificate gets that finding alone.
package struct Diagnosis {
    typealias Member = DoctorFacts.Member

    /// The thresholds that flags change. `Finding.Name` gives the source of each.
    package struct Limits {
        package var syncSeconds = 0.025
        package var roundTripSeconds = 0.1
        package var certificateSeconds = 14.0 * 86_400
        package var watchers = 10_000.0

        package init() {}
    }

    /// A member that has not answered for this long at the end of the observation counts as silent.
    static let silenceSeconds = 3.0

    let facts: DoctorFacts
    let limits: Limits
    /// The members that have given their state, and still answer.
    let answering: [Member]
    var findings: [Finding] = []
    private(set) var omitted: [OmittedChecks] = []
    /// Something may be a passing disturbance, or has too few samples yet: a longer observation would tell.
    var wantsMoreTime = false
    /// Voters that cannot help to commit an entry in time.
    var failed: Set<UInt64> = []

    init(_ facts: DoctorFacts, limits: Limits = Limits()) {
        self.facts = facts
        self.limits = limits
        answering = facts.members.filter { $0.status != nil && ($0.answeredAt ?? 0) >= facts.seconds - Self.silenceSeconds }
        checkCertificates()
        checkFenced()
        guard !facts.members.isEmpty else { return }
        checkDisks()
        checkLinks()
        checkShutOut()
        checkAvailability()
        checkStandbys()
        checkHashes()
        checkSpace()
        checkWatchers()
        checkClocks()
        checkVersions()
        checkOlderPeers()
        checkMemoryLimits()
        checkQuotas()
        checkAwaitedVoter()
        checkRotation()
        checkMoves()
        checkLostData()
        checkRestore()
        checkRollback()
        checkBackups()
        checkAccess()
        // These findings compare the members of one history, and would blame one side of a split brain.
        let comparisons: [Finding.Name] = [.hashesDiffer, .memberLagging]
        if facts.answers.split != nil, !facts.answers.isSplitBetweenSites { findings.removeAll { comparisons.contains($0.name) } }
        findings = findings.map(adaptedToCompose)
        findings = findings.filter { $0.severity == .critical } + findings.filter { $0.severity == .warning }
    }

    package var hasFindings: Bool { !findings.isEmpty }
    var voters: [Member] { facts.members.filter(\.votes) }
    /// The one of the newest term, if it answers.
    var leader: Member? { answering.filter { $0.status?.leader == $0.id }.max { $0.status?.raftTerm ?? 0 < $1.status?.raftTerm ?? 0 } }

    func has(_ names: Finding.Name..., for member: UInt64) -> Bool { findings.contains { names.contains($0.name) && $0.members.contains(member) } }

    /// For a finding that rests on timing, and so stands only after the longest observation.
    mutating func suspect(_ finding: Finding) {
        findings.append(finding)
        wantsMoreTime = true
    }

    mutating func omit(_ checks: OmittedChecks.Check..., for member: UInt64?, _ reason: String) {
        let members = member.map { [$0] } ?? []
        guard let position = omitted.firstIndex(where: { $0.members == members && $0.reason == reason }) else {
            return omitted.append(OmittedChecks(checks: checks, members: members, reason: reason))
        }
        omitted[position].checks += checks.filter { !omitted[position].checks.contains($0) }
    }

    /// The members whose metrics are known. For the others that answer, `check` is omitted.
    mutating func scraped(for check: OmittedChecks.Check) -> [Member] {
        for member in answering where member.scrapes.isEmpty {
            omit(check, for: member.id, "no metrics: " + (member.failures[.metrics] ?? "no answer"))
        }
        return answering.filter { !$0.scrapes.isEmpty }
    }

    // MARK: Words

    func labels(_ ids: [UInt64]) -> String { facts.members.filter { ids.contains($0.id) }.map(\.label).joined(separator: ", ") }

    static func time(_ seconds: Double) -> String {
        if seconds < 1 { return GoText.fixed(seconds * 1000, 0) + " ms" }
        if seconds < 7200 { return GoText.fixed(seconds, seconds < 100 ? 1 : 0) + " s" }
        return seconds < 172_800 ? GoText.fixed(seconds / 3600, 0) + " hours" : GoText.fixed(seconds / 86_400, 0) + " days"
    }

    /// In the units of the figures around it: etcdctl has those of etcd, and the console binary ones.
    static func size(_ bytes: Int64, forConsole: Bool) -> String {
        guard forConsole else { return GoText.size(UInt64(max(0, bytes))) }
        var (value, unit) = (Double(max(0, bytes)), 0)
        while value >= 1000 { (value, unit) = (value / 1024, unit + 1) }
        let number = GoText.fixed(value, unit == 0 || value >= 100 ? 0 : 1)
        return (number.hasSuffix(".0") ? String(number.dropLast(2)) : number) + " " + ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"][unit]
    }

    static func count(_ value: Double) -> String { GoText.fixed(value, 0) }

    /// The lower one of two in the middle, so that one outlier among two samples does not count.
    static func median(_ values: [Double]) -> Double { values.isEmpty ? 0 : values.ordered()[(values.count - 1) / 2] }
}
