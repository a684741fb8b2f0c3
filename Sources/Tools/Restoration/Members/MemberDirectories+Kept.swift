import DataFiles
import EtcdBase
import EtcdSystem
import Offline
import TextFormats

/// The earlier data in the members' data directories. Only the copies that restores have kept can be put back.
extension MemberDirectories {
    func keptFolder(_ member: String) -> String { KeptData.restoreFolder(in: path(member)) }

    /// The folder that is removed with the copy.
    func keptEntry(_ member: String, _ name: String) -> String { "\(KeptData.isRenamedByHand(name) ? path(member) : keptFolder(member))/\(name)" }

    /// The member's former folder `member`. It is missing if the member had no data.
    func keptData(_ member: String, _ name: String) -> String { keptEntry(member, name) + (KeptData.isRenamedByHand(name) ? "" : "/member") }

    func hasKeptData(_ member: String, _ name: String) -> Bool { (try? DataPaths(member: keptData(member, name)).contents())?.isEmpty == false }

    /// Whose log is in the member's part of a kept copy; nil without one.
    package func owner(ofKeptLog member: String, _ name: String) -> (member: MemberID, cluster: ClusterID)? {
        guard let log = try? LogSurvey(DataPaths(member: keptData(member, name)).log, from: LogIndex(.max)), log.member != .zero else { return nil }
        return (log.member, log.cluster)
    }

    private var allKept: [(member: String, data: KeptData)] { names.flatMap { member in KeptData.all(in: path(member)).map { (member, $0) } } }

    /// A line for each name. The copies of restores come last, because scripts give the last name to `put-back`.
    package var keptLines: [String] {
        let others = Dictionary(grouping: allKept.filter { $0.data.kind != .restore }, by: \.data.name).ordered { $0.key < $1.key }
        let copies = kept.filter { KeptData.isRenamedByHand($0.name) } + kept.filter { !KeptData.isRenamedByHand($0.name) }
        return others.map { name, parts in
            let size = GoText.size(UInt64(parts.reduce(0) { $0 + $1.data.bytes }))
            return "\(name): \(Set(parts.map(\.member)).ordered().joined(separator: ", ")); \(parts[0].data.kind.rawValue); \(size)"
        } + copies.map { "\($0.name): \($0.members.joined(separator: ", ")); \(describe(kept: $0.name))" }
    }

    /// The names under which restores have kept data, each with the members that took part. The oldest is first.
    package var kept: [(name: String, members: [String])] {
        var members: [String: [String]] = [:]
        for (member, data) in allKept where data.kind == .restore { members[data.name, default: []].append(member) }
        // The names are times, except with one member on each machine.
        func time(_ name: String) -> Int64 { isSingle ? Files.stamp(keptEntry(names[0], name))?.modified ?? 0 : 0 }
        return members.ordered { (time($0.key), $0.key) < (time($1.key), $1.key) }.map { ($0.key, $0.value) }
    }

    /// Of the copies `name`, `name.2` and so on. One machine may have left a cluster more often than the others.
    package func newestCopy(like name: String) -> String {
        kept.map(\.name).last { $0 == name || $0.hasPrefix(name + ".") && Int($0.dropFirst(name.count + 1)) != nil } ?? name
    }

    private func parts(named name: String) throws(ToolError) -> [(member: String, data: KeptData)] {
        let all = allKept
        guard !all.contains(where: { $0.data.name == name }) else { return all.filter { $0.data.name == name } }
        let known = all.isEmpty ? "no restore has kept anything" : "there are: " + Set(all.map(\.data.name)).ordered().joined(separator: ", ")
        throw ToolError("nothing is kept under the name \(GoText.quote(name)); \(known)")
    }

    /// The members that took part in a restore. Fails if none of them had data.
    func members(keepingData name: String) throws(ToolError) -> [String] {
        let parts = try parts(named: name)
        if let other = parts.first(where: { $0.data.kind != .restore })?.data {
            throw ToolError("\(name) is \(other.kind.rawValue), and put-back takes only what a restore has kept. Nothing was changed")
        }
        guard parts.contains(where: { hasKeptData($0.member, name) }) else {
            throw ToolError("\(name) holds no data, because no member had any before that restore. Nothing was changed")
        }
        return parts.map(\.member)
    }

    package func discard(_ name: String) throws(ToolError) {
        let parts = try parts(named: name)
        guard !names.contains(where: { RestoreMarks(path($0)).unfinishedRestore != nil }) else {
            throw ToolError("a restore has not finished, and \(name) may be the only copy of the data: run the restore again first")
        }
        if let part = parts.first(where: { $0.data.kind == .damage && paths($0.member).currentDatabase == nil }) {
            throw ToolError("\(part.member) has no other database yet, so \(name) may be the only copy of the data. Wait until it has one")
        }
        do throws(FileError) { for part in parts { try Files.removeTree(part.data.path) } } catch { throw ToolError("\(error)") }
    }
}
