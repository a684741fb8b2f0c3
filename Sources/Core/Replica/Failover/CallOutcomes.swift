import EtcdBase
import EtcdWire

/// What became of the tracked calls that were applied lately, whichever member had them (ARCHITECTURE §5.4).
///
/// It is in memory only, and bounded by size and age. Adding is cheap, because every write through a proxy does it on every member. The table by which
/// outcomes are found is built when the first one is asked for.
struct CallOutcomes {
    private struct Record {
        var id: TrackedCall.ID
        /// Of an encoded `CallOutcome`.
        var range: ByteRange
    }

    /// Outcomes are forgotten a chunk at a time.
    private final class Chunk {
        var records: [Record] = []
        var bytes = ByteBuffer()
        var lastIndex = LogIndex.zero
        var lastTime = Instant(nanoseconds: 0)
        /// Positions of the first so many records.
        var positions: [TrackedCall.ID: Int] = [:]
        var indexedCount = 0

        var size: Int { bytes.count + records.count * MemoryLayout<Record>.stride }

        func outcome(of id: TrackedCall.ID) -> CallOutcome? {
            for position in indexedCount..<records.count { positions[records[position].id] = position }
            indexedCount = records.count
            guard let position = positions[id] else { return nil }
            var encoded = ByteBuffer()
            appendRecord(at: position, from: bytes, to: &encoded)
            return CallOutcome(decoding: Bytes(encoded.freeze()))
        }

        private func appendRecord(at position: Int, from bytes: borrowing ByteBuffer, to out: inout ByteBuffer) {
            out.append(bytes.span.subscripted(records[position].range))
        }
    }

    /// Every tracked call after this entry is here.
    private(set) var completeAfter: LogIndex
    private var chunks: [Chunk] = []
    private let chunkBytes: Int
    private let lifetime: Interval

    private static let chunksMax = 32
    /// A longer response is not kept.
    static let responseBytesMax = 64 << 10

    init(completeAfter: LogIndex, bytesMax: Int, lifetime: Interval) {
        self.completeAfter = completeAfter
        chunkBytes = bytesMax / Self.chunksMax
        self.lifetime = lifetime
    }

    mutating func add(_ id: TrackedCall.ID, response: RawSpan, at index: LogIndex, now: Instant) {
        guard response.byteCount <= Self.responseBytesMax else { return add(id, .unknown, at: index, now: now) }
        let chunk = openChunk(at: index, now: now)
        chunk.records.append(Record(id: id, range: ByteRange(offset: chunk.bytes.count, count: response.byteCount + 1)))
        CallOutcome.encode(answer: response, into: &chunk.bytes)
    }

    mutating func add(_ id: TrackedCall.ID, _ outcome: CallOutcome, at index: LogIndex, now: Instant) {
        let chunk = openChunk(at: index, now: now)
        let start = chunk.bytes.count
        outcome.encode(into: &chunk.bytes)
        chunk.records.append(Record(id: id, range: ByteRange(offset: start, count: chunk.bytes.count - start)))
    }

    private mutating func openChunk(at index: LogIndex, now: Instant) -> Chunk {
        if chunks.last.map({ $0.size >= chunkBytes }) ?? true {
            if chunks.count == Self.chunksMax { dropFirst() }
            chunks.append(Chunk())
        }
        let chunk = chunks[chunks.count - 1]
        assert(index > chunk.lastIndex, "outcomes come in the order of the log")
        (chunk.lastIndex, chunk.lastTime) = (index, now)
        return chunk
    }

    private mutating func dropFirst() { completeAfter = chunks.removeFirst().lastIndex }

    mutating func removeAll(completeAfter index: LogIndex) { (chunks, completeAfter) = ([], index) }

    /// When the oldest outcomes may be forgotten.
    var nextDeadline: Instant? { chunks.first.map { $0.lastTime + lifetime } }

    mutating func dropOld(now: Instant) {
        while let first = chunks.first, now - first.lastTime >= lifetime { dropFirst() }
    }

    /// Nil if the call was not applied, or not after `completeAfter`.
    func outcome(of call: TrackedCall) -> CallOutcome? {
        for chunk in chunks.reversed() where chunk.lastIndex.rawValue > call.after {
            if let outcome = chunk.outcome(of: call.id) { return outcome }
        }
        return nil
    }

    // MARK: The id in an entry

    /// Field 2000 of InternalRaftRequest with 16 bytes, which etcd ignores. It comes first, so that it is found without decoding.
    private static var idFieldHead: (UInt8, UInt8, UInt8) { (0x82, 0x7D, 16) }
    static var idFieldBytes: Int { 19 }

    static func appendIDField(_ id: TrackedCall.ID, to out: inout ByteBuffer) {
        out.append(idFieldHead.0)
        out.append(idFieldHead.1)
        out.append(idFieldHead.2)
        out.append(littleEndian: id.proxy)
        out.append(littleEndian: id.number)
    }

    @inline(__always)
    static func id(in entry: RawSpan) -> TrackedCall.ID? {
        guard entry.byteCount > idFieldBytes, entry.byte(at: 0) == idFieldHead.0, entry.byte(at: 1) == idFieldHead.1,
            entry.byte(at: 2) == idFieldHead.2
        else { return nil }
        return TrackedCall.ID(proxy: entry.loadLittleEndian64(at: 3), number: entry.loadLittleEndian64(at: 11))
    }
}
