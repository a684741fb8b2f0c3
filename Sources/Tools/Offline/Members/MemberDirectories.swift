import Cluster
import CommandLine
import DataFiles
import EtcdBase
import EtcdPlatform

/// The data directories of a cluster's members, as the folders of one root that have the members' names. Knows what restores have kept in them.
package struct MemberDirectories {
    package let root: String
    /// Those of the members that have a folder.
    package let names: [String]
    /// Of the files that a restore makes. Nil: they stay with the user of this process.
    let owner: FileOwner?
    /// No member has its log elsewhere, so that a directory without one has lost it.
    package var holdTheirLogs = false

    /// `founders` need a folder, `others` may have one. Existing data says who the members' user is; without any, `owner` does.
    package init(_ root: String, founders: [String], others: [String], owner: FileOwner?) throws(ToolError) {
        if let missing = founders.first(where: { (try? Files.kind("\(root)/\($0)")) != .directory }) {
            throw ToolError("there is no folder \(root)/\(missing): make it, or mount the data directory of \(missing) there")
        }
        self.root = root
        names = founders + others.filter { (try? Files.kind("\(root)/\($0)")) == .directory }
        self.owner = names.lazy.compactMap { FileOwner(of: "\(root)/\($0)/member") }.first ?? owner
    }

    package var hasData: Bool { names.contains { (try? Files.kind(path($0) + "/member")) != nil } }

    /// Whose log is in the member's folder; nil without one. The member may be running.
    package func owner(ofLog name: String) -> (member: MemberID, cluster: ClusterID)? {
        guard let log = try? LogSurvey(path(name) + "/member/wal", from: LogIndex(.max)), log.member != .zero else { return nil }
        return (log.member, log.cluster)
    }

    func path(_ name: String) -> String { "\(root)/\(name)" }
    func keptFolder(_ name: String) -> String { path(name) + "/.before-restore" }

    /// Whether a snapshot with this origin shows a state that these members have gone through.
    func knows(origin: UInt64) -> Bool {
        names.contains { name in
            let member = path(name) + "/member"
            let known = (try? Files.read(member + "/incarnations", bytesMax: 1 << 20).string).flatMap { Incarnations(text: $0) }
            return DataDirectory.incarnation(inMember: member) == origin || known?.contains(number: origin) == true
        }
    }

    /// The names under which restores have kept data, oldest first, each with the members that took part.
    package var kept: [(name: String, members: [String])] {
        var members: [String: [String]] = [:]
        for member in names {
            for name in (try? Files.list(keptFolder(member))) ?? [] { members[name, default: []].append(member) }
        }
        return members.ordered { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    /// The members that have something under this name.
    func members(keeping name: String) throws(ToolError) -> [String] {
        if let found = kept.first(where: { $0.name == name }) { return found.members }
        let known = kept.isEmpty ? "no restore has kept anything" : "there are: " + kept.map(\.name).joined(separator: ", ")
        throw ToolError("nothing is kept under the name \(GoText.quote(name)); \(known)")
    }

    package func discard(_ name: String) throws(ToolError) {
        let members = try members(keeping: name)
        guard !names.contains(where: { RestoreMarks(path($0)).unfinishedRestore != nil }) else {
            throw ToolError("a restore has not finished, and \(name) may be the only copy of the data: run the restore again first")
        }
        do throws(FileError) { for member in members { try Files.removeTree("\(keptFolder(member))/\(name)") } } catch { throw ToolError("\(error)") }
    }
}
