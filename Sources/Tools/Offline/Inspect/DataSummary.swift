import EtcdBase
import EtcdSystem
import EtcdWire
import Membership
import Storage

/// Describes a snapshot or a copy of a member's data, so that an operator can notice a wrong one.
package struct DataSummary {
    package private(set) var revision: Int64 = 1
    package private(set) var keyCount: Int = 0
    package private(set) var members: [MemberRecord] = []
    /// The number of the data directory that the snapshot was saved from, if the file has it.
    package private(set) var origin: UInt64?
    /// In nanoseconds since 1970. A snapshot does not record when it was saved.
    private let modified: Int64?

    /// It is the directory of a member that has started without data, and has not received any.
    package var hasNeverServed: Bool { revision == 1 && members.allSatisfy(\.clientURLs.isEmpty) }

    package init(of path: String, takesUncommitted: Bool = false) throws(ToolError) {
        try self.init(OpenedDatabase(StoredFiles(path, logFlag: nil, takesUncommitted: takesUncommitted), identityPath: nil))
    }

    /// Reads all rows once.
    package init(_ source: OpenedDatabase) throws(ToolError) {
        modified = source.files.database.flatMap(Files.stamp)?.modified
        let path: String = try source.current()
        do { try read(path) } catch { throw ToolError(source.naming("\(error)")) }
    }

    private mutating func read(_ path: String) throws {
        let database = try StoredDatabase(path, timeout: .zero)
        var keys: LiveKeys = LiveKeys()
        var latest: Int64 = max(1, try database.position().compactRevision)
        try database.scan(.key) { key, value, _ in
            guard let (row, isTombstone) = RevisionKey.decode(key) else { return }
            latest = max(latest, row.main)
            let view = try Mvccpb.KeyValue.View(decoding: value)
            // `--bump-revision` writes a row without a key.
            if !view.key.isEmpty { keys.note(value.subscripted(view.key), isLive: !isTombstone) }
        }
        var found: [MemberRecord] = []
        try database.scan(.members) { _, value, _ in
            if let description = try? MemberDescription(json: value) { found.append(MemberRecord(description)) }
        }
        revision = latest
        keyCount = keys.count
        members = found
        origin = try BoltOrigin.number(inFile: path)
    }

    package var content: String {
        let date: String = modified.map { ", file modified at \(WallTime.shortest($0 - $0 % 1_000_000_000))" } ?? ""
        return "revision \(revision), \(keyCount) \(keyCount == 1 ? "key" : "keys")\(date)"
    }
}
