import EtcdBase
import EtcdSystem
import Storage
import StoreV2
import TextFormats

extension StoredFiles {
    /// Makes the salvaged bbolt file at `path` one that can be restored, and applies the log to it.
    package func complete(_ path: String, _ report: inout SalvageReport) throws -> LogFindings {
        var rows: [(key: [UInt8], value: [UInt8])] = []
        try StoredDatabase(path, timeout: .zero).scan(.v2) { key, value, _ in rows.append((key.array, value.array)) }
        let (orphans, head) = try V2Store.repairs(of: rows)
        try change(path, .v2, without: orphans.map(\.key), last: head)
        report.repairs += orphans.map { "the v2 key or directory \(GoText.quote($0.name)) is left out, because a directory above it is lost" }
        let findings: LogFindings = try replay(onto: path, report)
        try change(path, .key, without: report.standIns)
        return findings
    }

    private func change(_ path: String, _ bucket: Bucket, without keys: [[UInt8]], last: [(key: [UInt8], value: [UInt8])] = []) throws {
        guard !keys.isEmpty || !last.isEmpty else { return }
        let source: String = "\(path).\(String(Entropy.number(), radix: 16))"
        defer { try? Files.remove(source) }
        try Files.copy(path, to: source)
        try SalvageReport.copy(source, to: path, changing: bucket, without: Set(keys), last: last)
    }

    private func replay(onto path: String, _ report: SalvageReport) throws -> LogFindings {
        guard let log else { return LogFindings(lack: missingLog) }
        // With a wrong position, writes would be applied twice.
        guard report.knowsFreePages, let index = try? StoredDatabase(path, timeout: .zero).position().index, index > .zero || report.changes == 0
        else {
            return LogFindings(
                lack:
                    "the database's position in the log is lost, so the member's log may have later writes, which are not saved; `etcdutl log \(log)` lists them"
            )
        }
        var tail: LogTail = LogTail(of: self, in: log, after: index)
        let folder: String = Files.directory(of: path)
        guard tail.isNeeded, let replayed = try tail.apply(to: path, isLMDB: false, in: folder, workingIn: folder) else { return tail.findings }
        let file: FileDescriptor = try FileDescriptor(path, [.write, .truncate])
        try replayed.file.forEachPiece { try file.write($0, at: $1) }
        return tail.findings
    }
}
