import Cluster
import CommandLine
import DataFiles
import EtcdBase
import EtcdPlatform
import EtcdWire
import Storage

/// Describes a snapshot or a copy of a member's data, so that an operator can notice a wrong one.
package struct DataSummary {
    private var revision: Int64 = 1
    private var keyCount: Int = 0
    private var members: [ClusterMember] = []
    /// The number of the data directory that the snapshot was saved from, if the file has it.
    private var origin: UInt64?
    /// In nanoseconds since 1970. A snapshot does not record when it was saved.
    private let modified: Int64?

    /// It is the directory of a member that has started without data, and has not received any.
    var hasNeverServed: Bool { revision == 1 && members.allSatisfy(\.clientURLs.isEmpty) }

    package init(of path: String) throws(ToolError) { try self.init(OpenedDatabase(StoredFiles(path, logFlag: nil), identityPath: nil)) }

    /// Reads all rows once.
    init(_ source: OpenedDatabase) throws(ToolError) {
        modified = source.files.database.flatMap(Files.stamp)?.modified
        let path: String = try source.current()
        do { try read(path) } catch { throw ToolError(source.naming("\(error)")) }
    }

    private mutating func read(_ path: String) throws {
        let database = try StoredDatabase(path, timeout: .zero)
        var keys: Set<Int> = []
        var latest: Int64 = max(1, try database.position().compactRevision)
        try database.scan(.key) { key, value, _ in
            guard let (row, isTombstone) = RevisionKey.decode(key) else { return }
            latest = max(latest, row.main)
            guard let hash = try Self.hashOfKey(in: value) else { return }
            if isTombstone { keys.remove(hash) } else { keys.insert(hash) }
        }
        var found: [ClusterMember] = []
        try database.scan(.members) { _, value, _ in
            if let description = try? MemberDescription(json: value) { found.append(ClusterMember(description)) }
        }
        var bytes = ByteBuffer()
        try FileDescriptor(path).read(BoltOrigin.byteCount, at: BoltOrigin.offset, into: &bytes)
        revision = latest
        keyCount = keys.count
        members = found
        origin = BoltOrigin.number(in: bytes.span)
    }

    /// Nil for the row without a key that `--bump-revision` writes.
    private static func hashOfKey(in row: RawSpan) throws(WireError) -> Int? {
        let view = try Mvccpb.KeyValue.View(decoding: row)
        guard !view.key.isEmpty else { return nil }
        var hasher = Hasher()
        unsafe row.subscripted(view.key).withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
        return hasher.finalize()
    }

    package var content: String {
        let date: String = modified.map { ", file modified at \(WallTime.shortest($0 - $0 % 1_000_000_000))" } ?? ""
        return "revision \(revision), \(keyCount) \(keyCount == 1 ? "key" : "keys")\(date)"
    }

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
            (member, try? LogSurvey(keptData(member, name) + "/wal", from: LogIndex(.max)))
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
