import DataFiles
import EtcdBase
import EtcdSystem
import Offline
import TextFormats

/// The copies that restores have kept in the members' data directories.
extension MemberDirectories {
    func keptFolder(_ member: String) -> String { path(member) + "/.before-restore" }

    /// An operator who restores by hand renames the folder `member` in this way.
    private static func isRenamedByHand(_ name: String) -> Bool { ["member.before-", "member.after-", "member.~"].contains(where: name.hasPrefix) }

    /// The folder that is removed with the copy.
    func keptEntry(_ member: String, _ name: String) -> String { "\(Self.isRenamedByHand(name) ? path(member) : keptFolder(member))/\(name)" }

    /// The member's former folder `member`. It is missing if the member had no data.
    func keptData(_ member: String, _ name: String) -> String { keptEntry(member, name) + (Self.isRenamedByHand(name) ? "" : "/member") }

    func hasKeptData(_ member: String, _ name: String) -> Bool { (try? DataPaths(member: keptData(member, name)).contents())?.isEmpty == false }

    /// Whose log is in the member's part of a kept copy; nil without one.
    package func owner(ofKeptLog member: String, _ name: String) -> (member: MemberID, cluster: ClusterID)? {
        guard let log = try? LogSurvey(DataPaths(member: keptData(member, name)).log, from: LogIndex(.max)), log.member != .zero else { return nil }
        return (log.member, log.cluster)
    }

    /// The names under which restores have kept data, each with the members that took part. The oldest is first.
    package var kept: [(name: String, members: [String])] {
        var members: [String: [String]] = [:]
        for member in names {
            let renamed: [String] = ((try? Files.list(path(member))) ?? []).filter(Self.isRenamedByHand)
            for name in ((try? Files.list(keptFolder(member))) ?? []) + renamed { members[name, default: []].append(member) }
        }
        // The names are times, except with one member on each machine.
        func time(_ name: String) -> Int64 { isSingle ? Files.stamp(keptEntry(names[0], name))?.modified ?? 0 : 0 }
        return members.ordered { (time($0.key), $0.key) < (time($1.key), $1.key) }.map { ($0.key, $0.value) }
    }

    /// Of the copies `name`, `name.2` and so on. One machine may have left a cluster more often than the others.
    package func newestCopy(like name: String) -> String {
        kept.map(\.name).last { $0 == name || $0.hasPrefix(name + ".") && Int($0.dropFirst(name.count + 1)) != nil } ?? name
    }

    /// The members that have something under this name.
    private func members(keeping name: String) throws(ToolError) -> [String] {
        if let found = kept.first(where: { $0.name == name }) { return found.members }
        let known = kept.isEmpty ? "no restore has kept anything" : "there are: " + kept.map(\.name).joined(separator: ", ")
        throw ToolError("nothing is kept under the name \(GoText.quote(name)); \(known)")
    }

    /// Like `members(keeping:)`, but fails if none of the members had data.
    func members(keepingData name: String) throws(ToolError) -> [String] {
        let members: [String] = try members(keeping: name)
        guard members.contains(where: { hasKeptData($0, name) }) else {
            throw ToolError("\(name) holds no data, because no member had any before that restore. Nothing was changed")
        }
        return members
    }

    package func discard(_ name: String) throws(ToolError) {
        let members = try members(keeping: name)
        guard !names.contains(where: { RestoreMarks(path($0)).unfinishedRestore != nil }) else {
            throw ToolError("a restore has not finished, and \(name) may be the only copy of the data: run the restore again first")
        }
        do throws(FileError) { for member in members { try Files.removeTree(keptEntry(member, name)) } } catch { throw ToolError("\(error)") }
    }
}
