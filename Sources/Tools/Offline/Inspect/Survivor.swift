import DataFiles
import EtcdBase
import EtcdSystem
import EtcdWire
import Histories
import Membership
import Storage

/// A stopped member as the source of a restore: how new its log is, and what speaks against it.
///
/// A restore applies the whole log. The log with the later last term is the newer one, and with the same term the longer one (Raft §5.4.1). The
/// members, the alarms and the revision are read after the log has been applied to a copy of the database.
package struct Survivor {
    package enum Role: String { case voter, learner, removed, unknown }

    package let path: String
    package let log: LogSurvey
    package private(set) var name = ""
    package private(set) var role = Role.unknown
    package private(set) var revision: Int64?
    package private(set) var appliedIndex = LogIndex.zero
    /// The voters that it lists.
    package private(set) var voters: [MemberID] = []
    /// Why no cluster should be made of it.
    package private(set) var obstacle: String?
    private let origin: Origin?
    private var removed: [MemberID] = []
    /// The members for which it lists the alarm CORRUPT.
    private var corrupt: [MemberID] = []

    package init(_ files: StoredFiles) throws(ToolError) {
        guard !files.isInUse else { throw ToolError("a member runs on \(files.path). Stop all members first: what they hold may still change") }
        path = files.path
        let paths = DataPaths(member: files.member ?? path)
        log = try LogSurvey(files.requireLog(), from: (try? paths.snapshots.names())?.last?.index ?? .zero)
        origin = (try? paths.readOrigin()).flatMap { Origin(text: $0) }
        var kept: StoredFiles = files
        kept.takesUncommitted = true
        var findings: LogFindings = LogFindings()
        do {
            let keys: StoredKeys = try StoredKeys(kept, identityPath: nil)
            (findings, obstacle) = (keys.findings, keys.findings.failure?.error.description)
            try read(keys)
        } catch { obstacle = error.description }
        // The log may hold an alarm or a removal, of this member or of another one.
        if let failure = findings.failure, failure.isOfCopy { throw failure.error }
        if let damage = log.damage {
            obstacle = "its log is damaged: \(damage)"
        } else if max(log.state.commit, appliedIndex) > log.lastIndex {
            obstacle = "its log ends at index \(log.lastIndex), before entries that were committed"
        } else if log.lastIndex == .zero {
            obstacle = "its log is empty"
        }
    }

    private mutating func read(_ keys: StoredKeys) throws(ToolError) {
        (revision, appliedIndex) = (keys.revision, keys.appliedIndex)
        let members = try keys.members()
        voters = members.filter { !$0.isLearner }.map(\.id)
        if let me = members.first(where: { $0.id == log.member }) { (name, role) = (me.name, me.isLearner ? .learner : .voter) }
        removed = try keys.removedMembers()
        if removed.contains(log.member) { role = .removed }
        corrupt = try keys.alarms().filter { $0.alarm.rawValue == Alarms.corrupt }.map { MemberID($0.memberID) }
        // Reading every row finds the damage that a start would find.
        try keys.scan(KeySelection(key: [], end: []), through: 0) { _, _, _ in }
    }

    /// A member often stops before it has applied its own removal, so that only the others know of it.
    package static func noteRemovals(among members: inout [Survivor]) {
        let removed = members.flatMap(\.removed)
        for index in members.indices where removed.contains(members[index].log.member) { members[index].role = .removed }
    }

    /// A member may also stop before it has received its own alarm. A member with an older log may have missed the end of an alarm.
    package static func noteAlarms(among members: inout [Survivor]) {
        for (index, member) in members.enumerated() where member.obstacle == nil {
            let isCorrupt: Bool = members.contains { $0.corrupt.contains(member.log.member) && !member.isNewer(than: $0) }
            if isCorrupt { members[index].obstacle = "it has the alarm CORRUPT" }
        }
    }

    package var lastTerm: Term { log.term(at: log.lastIndex) }

    package func isNewer(than other: Survivor) -> Bool { (lastTerm, log.lastIndex) > (other.lastTerm, other.log.lastIndex) }

    /// The newest without an obstacle. Among equals a voter, and then the first.
    package static func best(of members: [Survivor]) -> Int? {
        members.indices.filter { members[$0].obstacle == nil }.min {
            let (one, other) = (members[$0], members[$1])
            return one.isNewer(than: other) || (!other.isNewer(than: one) && one.role == .voter && other.role != .voter)
        }
    }

    /// Why the logs cannot be compared; nil if they can. The id of a cluster is derived from its flags, so that a restore may keep it.
    package static func conflict(among members: [Survivor]) -> String? {
        let known = members.filter { $0.log.cluster != .zero }
        if let first = known.first, let other = known.first(where: { $0.log.cluster != first.log.cluster }) {
            return "\(first.path) and \(other.path) belong to different clusters, \(first.log.cluster.hex) and \(other.log.cluster.hex)"
        }
        let origins = members.compactMap { member in member.origin.map { (path: member.path, origin: $0) } }
        guard let first = origins.first, let other = origins.first(where: { $0.origin.differs(from: first.origin) }) else { return nil }
        return "\(first.path) and \(other.path) belong to different clusters with the same id: one began with \(first.origin), and the other with "
            + "\(other.origin)"
    }
}
