import DataFiles
import EtcdBase
import EtcdSystem
import EtcdWire
import Offline

@testable import Storage

extension FuzzTarget {
    /// What `etcdutl inspect` reads. The first byte chooses one of `databases`, and each three after it change a byte of that file.
    static let storedKeys = FuzzTarget(
        name: "storedKeys", seeds: { (0..<2).map { [$0, 0xFF, 0x0F, 0] } }, prefixBytes: 1,
        check: { (input) throws(Finding) in
            var bytes = databases[Int(input.first ?? 0) % databases.count]
            for start in stride(from: 1, to: input.count - 2, by: 3) {
                bytes[(Int(input[start]) | Int(input[start + 1]) << 8) % bytes.count] = input[start + 2]
            }
            try withFile(bytes) { (path) throws(Finding) in try checkStoredKeys(path) }
        })

    /// What `etcdutl log` reads. The input has records, as that of the target `wal`.
    static let logSurvey = FuzzTarget(
        name: "logSurvey", seeds: { [records, records + [2, 9, 8, 0, 16, 1, 24, 3, 34, 1, 67, 2, 9, 8, 0, 16, 2, 24, 3, 34, 1, 68]] },
        check: { (input) throws(Finding) in
            try withFile(segment(of: input)) { (path) throws(Finding) in
                let folder = Files.directory(of: path)
                try? Files.rename(path, to: "\(folder)/\(WALSegmentName(sequence: 0, index: .zero))")
                try checkSurvey(folder)
            }
        })

    private static func checkStoredKeys(_ path: String) throws(Finding) {
        guard let keys = try? StoredKeys(path: path, identityPath: nil) else { return }
        var found: [Mvccpb.KeyValue] = []
        guard (try? keys.forEach(key: [0], end: [0], at: 0) { found.append($0) }) != nil else { return }
        try require(zip(found, found.dropFirst()).allSatisfy { $0.key.lexicographicallyPrecedes($1.key) }, "the keys do not ascend")
        let space = try? keys.prefixSpace([], at: 0, depth: 2, separator: UInt8(ascii: "/"), limit: .max)
        try require(space?.first.reduce(0) { $0 + $1.liveKeys } == found.count, "the prefixes do not have the keys that are listed")
        let comparison = try? KeyComparison(keys, keys, at: [0, 0], keys: KeySelection(prefix: []), scope: .history).count
        try require(comparison == 0, "a file differs from itself")
        try? keys.forEachLease(keysMax: 1) { _, _, _, _ in }
    }

    private static func checkSurvey(_ folder: String) throws(Finding) {
        var (entries, hasSnapshot): ([Entry], Bool) = ([], false)
        do throws(ToolError) {
            let survey = try LogSurvey(folder)
            hasSnapshot = survey.snapshotIndex > .zero
            try survey.forEach { entry, fate in
                if fate != .replaced { entries.append(entry) }
                return true
            }
        } catch { throw Finding("a log cannot be read up to its damage: \(error)") }
        let started = try? WALReader.recover(folder, snapshots: SnapFiles(folder), use: .inspection) { _ in }.log.entries
        try require(hasSnapshot || started == nil || started == entries, "other entries are listed than those with which a member starts")
    }

    /// The same keys as LMDB's file and as bbolt's, each below 64 KiB.
    private static let databases: [[UInt8]] = {
        let path = scratchPath()
        defer { for name in [path, path + "-lock", path + ".db"] { try? Files.remove(name) } }
        do {
            var backend = try Backend.open(path: path, mapBytes: 1 << 30)
            for main: Int64 in 2...60 {
                let pair = Mvccpb.KeyValue.with {
                    ($0.key, $0.modRevision, $0.lease) = (Array("/fuzz/\(main % 5)/\(main % 23)".utf8), main, main % 3)
                    $0.value = [UInt8](repeating: 7, count: main == 9 ? 5000 : 100)
                }
                backend.append(Revision(main: main, sub: 0), tombstone: main % 7 == 0, pair.encoded().span)
            }
            if let batch = backend.seal() { try backend.makeWriter().commit(batch) }
            var export = try BoltExport(to: path + ".db")
            while try export.step(backend.makeWriter()) == .more {}
            return [try Files.read(path).array, try Files.read(path + ".db").array]
        } catch { fatalError("\(error)") }
    }()
}
