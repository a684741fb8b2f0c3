import EtcdBase
import EtcdSystem
import EtcdWire
import Peer
import Replica
import Storage

/// A snapshot on its way to a client: the database file in messages of 32 KiB, then its SHA-256 (formats.md §6).
/// Confined to its client loop's thread, which reads the file: it was written a moment ago and is in the page cache, or is still being written.
final class SnapshotTransfer {
    static let chunkBytes = 32_768

    private let file: SnapshotFile
    private let content: Content
    private var offset: Int64 = 0
    private var digest = Optional(SHA256())
    private var isFinished = false
    /// More is to come of the file.
    private(set) var isAwaitingBytes = false
    let began = Clock.now
    var log: SnapshotLog?
    /// How far it was when `idleTime` was last asked and it had moved, and when that was.
    private var seen: (offset: Int64, queuedBytes: Int, at: Instant)
    /// From this offset on the client has taken another hundredth of the file.
    private var nextHundredth: Int64 = 0

    /// Nil when the file is of another driver's making.
    init?(_ file: SnapshotFile) {
        guard let content = file.content as? Content else { return nil }
        self.file = file
        self.content = content
        seen = (0, 0, began)
    }

    /// The next message's bytes; nil after the last, and as long as the file `isAwaitingBytes`.
    func next() throws(SnapshotReadError) -> Bytes? {
        guard !isFinished else { return nil }
        guard offset < file.bytes else {
            isFinished = true
            var response = Etcdserverpb.SnapshotResponse()
            response.version = file.version
            response.blob = (digest.take() ?? SHA256()).finalize()
            return response.encoded()
        }
        // A SnapshotResponse: `remaining_bytes`, `blob`, `version`. The file is read into it, which saves two copies.
        let wanted = Int(min(Int64(Self.chunkBytes), file.bytes - offset))
        var response = ByteBuffer(capacity: wanted + 64)
        response.field(0x10, uint64: UInt64(file.bytes - offset) - UInt64(wanted))
        response.append(0x1A)
        response.append(varint: UInt64(wanted))
        let start = response.count
        isAwaitingBytes = try !content.pipe.read(wanted, at: Int(offset), into: &response)
        guard !isAwaitingBytes else { return nil }
        digest?.update(response.span._extracting(unchecked: start, count: wanted))
        response.field(0x22, string: file.version)
        offset += Int64(wanted)
        if offset >= nextHundredth {
            nextHundredth = offset + file.bytes / 100
            content.noteProgress()
        }
        return Bytes(response.freeze())
    }

    /// For how long the client has taken nothing. `queuedBytes`: of what `next` has returned, so much still waits.
    func idleTime(queuedBytes: Int, now: Instant) -> Interval {
        if isAwaitingBytes || (offset, queuedBytes) != (seen.offset, seen.queuedBytes) { seen = (offset, queuedBytes, now) }
        return now - seen.at
    }

    /// A snapshot for others needs the room of this one's file.
    var mustMakeRoom: Bool { content.mustMakeRoom }
}
