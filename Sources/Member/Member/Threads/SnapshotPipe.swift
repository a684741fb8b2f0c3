import EtcdBase
import EtcdSystem
import Peer
import Storage
import Synchronization

/// A snapshot between the thread that writes it and the loop that sends it, which begins before the last byte is there.
///
/// The bytes are in files without names, because a reader may be slow. If there is only one, what it has taken goes at once, and as long as it keeps up the
/// bytes stay in memory. Then nothing reaches the disk, and the log's syncs do not wait for it.
final class SnapshotPipe: BoltOutput, DatabaseSource, Sendable {
    private final class File: Sendable {
        let descriptor: FileDescriptor

        init(_ descriptor: consuming FileDescriptor) { self.descriptor = descriptor }
    }

    private enum Place {
        case file(File)
        case memory(SnapshotBlock)
    }

    private struct Piece {
        let place: Place
        /// Offset of its first byte in the whole.
        let start: Int
    }

    private struct State {
        /// Those that are left, in order.
        var pieces: [Piece] = []
        var writtenBytes = 0
        var readBytes = 0
        var failure: SnapshotReadError?
        var isReadOnce = false
        /// New bytes go to memory. That ends for good when the reader falls behind.
        var usesMemory = false
        /// Blocks that the reader is done with. The system would have to clear new ones first.
        var spareBlocks: [SnapshotBlock] = []
        /// Nobody will read on.
        var isAbandoned = false

        var aheadBytes: Int { writtenBytes - readBytes }
    }

    /// How far the writer may be ahead in files: the system keeps so much in memory.
    static let aheadBytesMax = 64 << 20
    /// How far the writer may be ahead in memory, and how far it may get while it completes a step.
    private static let (aheadInMemoryBytes, aheadInMemoryBytesMax) = (4 << 20, 12 << 20)
    /// A reader that keeps up has few files open, each of which goes when it has taken so much more.
    private static let pieceBytes = 32 << 20

    private let path: String
    private let budget: SnapshotBlock.Budget
    private let state = Mutex(State())
    /// For what is written to the disk. Only the writing thread takes this lock.
    private let politeWriter = Mutex(PoliteWriter())

    /// `path`: for files that lose this name at once. A start removes what a crash leaves of them.
    init(_ path: String, budget: SnapshotBlock.Budget = .ofProcess) {
        self.path = path
        self.budget = budget
    }

    // MARK: Writing

    func write(_ bytes: RawSpan) throws(BackendError) {
        var done = 0
        while done < bytes.byteCount, let (block, offset) = blockToWrite() {
            let count = block.write(bytes.extracting(done...), at: offset)
            state.withLock { $0.writtenBytes += count }
            done += count
        }
        guard done < bytes.byteCount else { return }
        do throws(FileError) { try writeToFile(bytes.extracting(done...)) } catch {
            throw .system(path: error.path, operation: error.operation, reason: error.reason)
        }
    }

    private func writeToFile(_ bytes: RawSpan) throws(FileError) {
        let (file, offset, isAhead) = try fileToWrite()
        try file.descriptor.write(bytes, at: offset)
        // What stays for long gets to the disk anyway, and should not do so all at once.
        if isAhead {
            try politeWriter.withLock { (writer) throws(FileError) in
                try file.descriptor.writeOut(from: offset, to: offset + bytes.byteCount, with: &writer)
            }
        }
        state.withLock { $0.writtenBytes += bytes.byteCount }
    }

    func end() { state.withLock { ($0.usesMemory, $0.spareBlocks) = (false, []) } }

    /// The writer cannot go on. Readers get the error instead of the rest.
    func fail(_ reason: String) {
        state.withLock { $0.failure = $0.failure ?? SnapshotReadError(reason) }
        end()
    }

    /// Nil: the next bytes belong into a file.
    private func blockToWrite() -> (SnapshotBlock, offset: Int)? {
        state.withLock { state in
            guard state.usesMemory else { return nil }
            if let last = state.pieces.last, case .memory(let block) = last.place, state.writtenBytes - last.start < SnapshotBlock.bytesMax {
                return (block, state.writtenBytes - last.start)
            }
            guard state.aheadBytes < Self.aheadInMemoryBytesMax, let block = state.spareBlocks.popLast() ?? SnapshotBlock(from: budget) else {
                (state.usesMemory, state.spareBlocks) = (false, [])
                return nil
            }
            state.pieces.append(Piece(place: .memory(block), start: state.writtenBytes))
            return (block, 0)
        }
    }

    private func fileToWrite() throws(FileError) -> (File, offset: Int, isAhead: Bool) {
        let (written, isAhead, isReadOnce, last) = state.withLock { state in
            (state.writtenBytes, state.aheadBytes >= Self.aheadBytesMax, state.isReadOnce, state.pieces.last)
        }
        // More files would only take descriptors while nobody frees them.
        if let last, case .file(let file) = last.place, !isReadOnce || isAhead || written - last.start < Self.pieceBytes {
            return (file, written - last.start, isAhead)
        }
        var descriptor = try FileDescriptor(path, [.write, .create, .exclusive])
        try Files.remove(path)
        descriptor.returnsSpaceSlowly = true
        let file = File(descriptor)
        state.withLock { $0.pieces.append(Piece(place: .file(file), start: written)) }
        return (file, 0, isAhead)
    }

    // MARK: Reading

    /// From now on there is one reader at most, and what it has taken goes.
    func beginReadingOnce() { state.withLock { ($0.isReadOnce, $0.usesMemory) = (true, true) } }

    /// Nobody will read on.
    func abandon() { state.withLock { $0.isAbandoned = true } }

    /// What the reader that is farthest has taken.
    var readBytes: Int { state.withLock(\.readBytes) }

    /// What its files take at most.
    var heldBytes: Int { state.withLock { $0.writtenBytes - ($0.pieces.first?.start ?? 0) } }

    var isAbandoned: Bool { state.withLock(\.isAbandoned) }

    /// The reader has much to do before more is written.
    var isFull: Bool { state.withLock { $0.aheadBytes >= ($0.usesMemory ? Self.aheadInMemoryBytes : Self.aheadBytesMax) } }

    func read(_ count: Int, at offset: Int, into buffer: inout ByteBuffer) throws(SnapshotReadError) -> Bool {
        var done = 0
        while done < count {
            guard let (piece, end) = try pieceToRead(at: offset + done, until: offset + count) else { return false }
            let wanted = min(count, end - offset) - done
            switch piece.place {
            case .memory(let block): block.read(wanted, at: offset + done - piece.start, into: &buffer)
            case .file(let file):
                do throws(FileError) {
                    guard try file.descriptor.read(wanted, at: offset + done - piece.start, into: &buffer) == wanted else {
                        throw FileError("read", path, code: 0)
                    }
                } catch { throw SnapshotReadError("\(error)") }
            }
            done += wanted
        }
        return true
    }

    /// The piece that has the byte at `place`, and the place where it ends. Nil: not all is written until `end`.
    private func pieceToRead(at place: Int, until end: Int) throws(SnapshotReadError) -> (Piece, end: Int)? {
        let (found, gone, failure) = state.withLock { state -> ((Piece, Int)?, [Piece], SnapshotReadError?) in
            guard state.writtenBytes >= end else { return (nil, [], state.failure) }
            state.readBytes = max(state.readBytes, place)
            var gone: [Piece] = []
            while state.isReadOnce, state.pieces.count > 1, state.pieces[1].start <= place {
                let piece = state.pieces.removeFirst()
                if state.usesMemory, case .memory(let block) = piece.place { state.spareBlocks.append(block) } else { gone.append(piece) }
            }
            guard let number = state.pieces.lastIndex(where: { $0.start <= place }) else {
                return (nil, gone, SnapshotReadError("this part of the snapshot was read before"))
            }
            let isLast = number == state.pieces.count - 1
            return ((state.pieces[number], isLast ? state.writtenBytes : state.pieces[number + 1].start), gone, nil)
        }
        // Closing files takes a while, and happens without the lock.
        _ = consume gone
        if let failure { throw failure }
        return found
    }
}
