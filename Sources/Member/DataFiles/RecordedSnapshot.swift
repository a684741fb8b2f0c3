import EtcdBase
import EtcdSystem
import Storage

/// Finds the snapshot of a Go member that writes no `.snap` files, as release 3.8 does: its log's record is all there is (formats.md §3).
enum RecordedSnapshot {
    /// The newest committed snapshot of the log, without a text of the v2 store. Nil if it has a file, or must have one.
    static func lackingFile(in snapshots: SnapFiles, segments: [String], limits: WALLimits) throws(FileError) -> RaftSnapshot? {
        // Up to 3.5 the `.snap` file may be the only place with the keys of the v2 API. The row `storageVersion` is there from 3.6 on.
        guard let bolt = try? BoltReader(unverified: DataPaths.goDatabase(in: snapshots.directory)), bolt.checkpointMark == nil,
            (try? bolt.value(.storageVersion)) != nil
        else {
            return nil
        }
        var records: [WALSnapshot] = []
        var commit = LogIndex.zero
        for path in segments {
            try forEachRecord(in: path, limits) { type, data in
                if type == .snapshot, let record = WALSnapshot(decoding: data.span) { records.append(record) }
                if type == .state, let state = HardState(decoding: data.span) { commit = state.commit }
            }
        }
        let committed = records.filter { $0.index > .zero && $0.index <= commit }
        guard let newest = committed.max(by: { $0.index < $1.index }), let configuration = newest.configuration else { return nil }
        let snapshot = RaftSnapshot(index: newest.index, term: newest.term, configuration: configuration, data: Bytes())
        return try snapshots.names().contains(snapshot.name) ? nil : snapshot
    }

    /// Stops at damage, and leaves it to `WALRecovery` to judge it.
    private static func forEachRecord(in path: String, _ limits: WALLimits, _ visit: (WALRecordType, Bytes) -> Void) throws(FileError) {
        let segment = try Files.read(path)
        var decoder = WALDecoder(fileSize: segment.count, continuing: 0, recordBytesMax: limits.recordBytesMax)
        while case .record(let type, let data)? = try? decoder.next(in: segment.span, startingAt: 0) {
            visit(type, segment.slice(Int(data.offset), count: data.count))
        }
    }
}
