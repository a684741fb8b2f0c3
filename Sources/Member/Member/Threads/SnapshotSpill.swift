import DataFiles
import EtcdBase
import EtcdSystem
import Peer
import Storage

/// The file for a snapshot's `CompactedRows` or `BucketCopies`. It has no name, and is made when the first rows come. Background thread.
final class SnapshotSpill: SpillFile {
    private let path: String
    private let pipe: SnapshotPipe
    private let space: SpaceGuard

    init(in directory: String) {
        path = "\(directory)/tmp-snapshot-\(Entropy.number()).db"
        pipe = SnapshotPipe(path)
        space = SpaceGuard(directory)
    }

    func append(_ bytes: RawSpan) throws(BackendError) {
        guard space.hasRoom(for: bytes.byteCount) else {
            throw .system(path: path, operation: "writing", reason: "the disk has no room for the rows that a snapshot needs; free some space")
        }
        try pipe.write(bytes)
    }

    func read(_ count: Int, at offset: Int) throws(BackendError) -> Bytes {
        var buffer = ByteBuffer(capacity: count)
        let isWritten: Bool
        do throws(SnapshotReadError) { isWritten = try pipe.read(count, at: offset, into: &buffer) } catch {
            throw .system(path: path, operation: "reading", reason: "\(error)")
        }
        precondition(isWritten, "only what was appended is read")
        return Bytes(buffer.freeze())
    }
}
