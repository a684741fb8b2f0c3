import EtcdBase
import EtcdWire
import Storage

extension FuzzTarget {
    /// The log on disk, and `.snap` files. The input is read as a segment, and then as the content of records and of a file whose checksums are right.
    static let wal = FuzzTarget(
        name: "wal",
        seeds: {
            var encoder = WALEncoder()
            var segment = ByteBuffer()
            let entries = (1...3).map { Entry(term: Term(1), index: LogIndex($0), kind: .normal, data: Bytes("entry \($0)")) }
            let state = HardState(term: Term(1), vote: MemberID(7), commit: LogIndex(2))
            encoder.appendStart(metadata: metadata, entries: entries, state: state, to: &segment)
            return [segment.span.array, records, snapshot]
        },
        check: { (input) throws(Finding) in
            try checkSegment(input)
            try checkSegment(segment(of: input))
            try checkSnapFile(input)
        })

    private static let metadata = WALEncoder.message(WALMetadata(memberID: MemberID(7), clusterID: ClusterID(8)))

    /// Two entries and a state: the type, the number of bytes, and the bytes of each.
    static let records: [UInt8] = [2, 9, 8, 0, 16, 1, 24, 1, 34, 1, 65, 2, 9, 8, 1, 16, 1, 24, 2, 34, 1, 66, 3, 6, 8, 1, 16, 7, 24, 2]

    /// raftpb.Snapshot
    private static let snapshot: [UInt8] = [10, 2, 123, 125, 18, 12, 10, 6, 8, 1, 8, 2, 40, 0, 16, 5, 24, 1]

    static func segment(of input: [UInt8]) -> [UInt8] {
        var encoder = WALEncoder()
        var segment = ByteBuffer()
        encoder.appendStart(metadata: metadata, entries: [], state: HardState(), to: &segment)
        var rest = input[...]
        while let first = rest.popFirst(), let count = rest.popFirst() {
            let data = Array(rest.prefix(Int(count)))
            rest = rest.dropFirst(data.count)
            encoder.append(WALRecordType(rawValue: first % 6) ?? .entry, data: data.rawSpan, to: &segment)
        }
        return segment.span.array
    }

    private static func checkSegment(_ bytes: [UInt8]) throws(Finding) {
        let (whole, inWindows) = (ReadLog(bytes, windowBytes: 1 << 20), ReadLog(bytes, windowBytes: 64))
        try require(whole == inWindows, "a log is read differently when it is read in smaller pieces")
        guard whole.error == nil, let metadata = whole.metadata else { return }
        var encoder = WALEncoder()
        var segment = ByteBuffer()
        encoder.appendStart(metadata: metadata, entries: whole.entries, state: whole.state, to: &segment)
        let copy = ReadLog(segment.span.array, windowBytes: 1 << 20)
        try require(copy.error == nil, "what was read cannot be read when it is written again: \(copy.error.map { "\($0)" } ?? "")")
        try require(copy.entries == whole.entries && copy.state == whole.state, "written again and read, the log has other entries or another state")
    }

    private static func checkSnapFile(_ message: [UInt8]) throws(Finding) {
        var buffer = ByteBuffer()
        buffer.field(0x08, always: UInt64(CRC32C.checksum(message.rawSpan)))
        buffer.field(0x12, always: message.rawSpan)
        let file = Bytes(buffer.freeze())
        var name = SnapName(term: .zero, index: .zero)
        if case .nameMismatch(let inner)? = failure(file, name) { name = inner }
        guard let snapshot = try? SnapCodec.decode(file, named: name) else { return }
        let copy = try? SnapCodec.decode(Bytes(SnapCodec.encode(snapshot)), named: name)
        try require(copy == snapshot, "written again and read, a .snap file has another snapshot")
    }

    private static func failure(_ file: Bytes, _ name: SnapName) -> SnapCodec.Failure? {
        do throws(SnapCodec.Failure) { _ = try SnapCodec.decode(file, named: name) } catch { return error }
        return nil
    }
}

/// A log of one segment, as far as it could be read.
private struct ReadLog: Equatable {
    var metadata: Bytes?
    var entries: [Entry] = []
    var state = HardState()
    var end: RecoveredLog.Tail?
    var error: WALError?

    init(_ bytes: [UInt8], windowBytes: Int) {
        var limits = WALLimits()
        limits.readWindowBytes = windowBytes
        limits.recordBytesMax = 1 << 20
        let file = Bytes(bytes)
        do throws(WALError) {
            var recovery = try WALRecovery(segments: [WALSegmentName(sequence: 0, index: .zero)], from: WALSnapshot(), limits: limits)
            var demand = recovery.begin(fileSize: file.count)
            while case .window(let start, let count) = demand {
                demand = try recovery.read(file.slice(start, count: min(count, file.count - start)))
            }
            let log = try recovery.finish()
            (metadata, entries, state, end) = (log.metadataBytes, log.entries, log.state, log.tail)
        } catch { self.error = error }
    }
}
