import CommandLine
import DataFiles
import EtcdBase
import EtcdSystem
import Histories
import Membership
import Offline
import TextFormats

extension DataSummary {
    /// A sentence that says whether the data comes from the cluster in `directories`.
    func relation(to directories: MemberDirectories, of files: StoredFiles) -> String {
        let number: UInt64? = files.member.flatMap { DataDirectory.incarnation(inMember: $0) } ?? origin
        let isKnown: Bool = directories.contains(directory: files.path) || number.map(directories.knows) == true
        if isKnown { return "It comes from this cluster" }
        guard !members.isEmpty else { return "It does not say which cluster it comes from" }
        let names: String = members.map { GoText.quote($0.label) }.ordered().joined(separator: ", ")
        guard let current = directories.newestMembers else { return "There is no data here to compare it with. Its members were \(names)" }
        let sharesAddress: Bool = !Set(current.flatMap(\.peerURLs)).isDisjoint(with: members.flatMap(\.peerURLs))
        guard sharesAddress else { return "It comes from ANOTHER cluster, whose members were \(names)" }
        return "Its members have this cluster's addresses, so it comes from this cluster or from an earlier one at those addresses"
    }
}

extension MemberDirectories {
    /// The highest revision in the members' data and in their kept copies. A running member shows only the revision with which its history began.
    package var knownRevision: Int64 {
        let copies: [String] = kept.flatMap { copy in copy.members.map { keptData($0, copy.name) } }
        let revisions: [Int64] = (names.map { paths($0).member } + copies).flatMap { folder -> [Int64] in
            let origin: Origin? = (try? DataPaths(member: folder).readOrigin()).flatMap { Origin(text: $0) }
            let stored: StoredKeys? = try? StoredKeys(StoredFiles(folder, logFlag: nil), identityPath: nil, appliesLog: false)
            return [origin?.revision ?? 0, stored?.revision ?? 0]
        }
        return revisions.max() ?? 0
    }

    /// Prints what is about to be restored. A file that cannot be read is left to the restore, which explains the damage.
    @discardableResult
    func announce(_ source: OpenedDatabase) -> DataSummary? {
        guard let summary = try? DataSummary(source) else { return nil }
        StandardStreams.errorLine("\(source.files.path) has \(summary.content). \(summary.relation(to: self, of: source.files))")
        return summary
    }

    /// Describes the newest data among the members' parts of a kept copy.
    package func describe(kept name: String) -> String {
        let parts: [(member: String, log: LogSurvey?)] = names.filter { hasKeptData($0, name) }.map { member in
            (member, try? LogSurvey(DataPaths(member: keptData(member, name)).log, from: LogIndex(.max)))
        }
        guard let newest = parts.max(by: { $0.log?.state.commit ?? .zero < $1.log?.state.commit ?? .zero }) else { return "no data" }
        let current: Set<ClusterID> = Set(names.compactMap { owner(ofLog: $0)?.cluster })
        let cluster: String =
            newest.log.map { "cluster \($0.cluster.hex), which is \(current.contains($0.cluster) ? "" : "not ")the current one" } ?? "no log"
        do throws(ToolError) {
            return "\(try DataSummary(of: keptData(newest.member, name)).content); \(cluster)"
        } catch { return "cannot be read (\(error)); \(cluster)" }
    }
}
