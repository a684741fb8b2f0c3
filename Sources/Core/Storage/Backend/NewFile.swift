import CEtcdSystem
import EtcdBase

/// How a long file gets to the disk.
package enum WritingPace: Sendable {
    /// As fast as the disk takes it.
    case full
    /// With a sync after each piece (`SteadySync`).
    case steady
    /// Half as fast: a member answers its clients meanwhile, and their writes need the disk.
    case polite
}

/// A new file in place of an older one with its name. Whoever writes it knows what goes where.
struct NewFile: ~Copyable {
    let path: String
    let descriptor: Int32
    private let pace: WritingPace
    private var politeWriter = PoliteWriter()
    private var steadySync = SteadySync()
    /// Where the last two pieces begin that are on their way to the disk, and where they end.
    private var pieces = (0, 0, 0)

    /// `keepsContent`: an older file is continued instead.
    init(_ path: String, _ pace: WritingPace = .full, keepsContent: Bool = false) throws(BackendError) {
        let descriptor = unsafe csystem_open_or_create(path)
        guard descriptor >= 0, keepsContent || ftruncate(descriptor, 0) == 0 else {
            let error = LMDBFile.failure(path, "creating")
            if descriptor >= 0 { close(descriptor) }
            throw error
        }
        self.path = path
        self.descriptor = descriptor
        self.pace = pace
    }

    deinit { close(descriptor) }

    func write(_ bytes: RawSpan, at offset: Int) throws(BackendError) {
        var done = 0
        while done < bytes.byteCount {
            let part = bytes._extracting(unchecked: done, count: bytes.byteCount - done)
            let count = unsafe part.withUnsafeBytes { unsafe pwrite(descriptor, $0.baseAddress, $0.count, offset + done) }
            if count < 0, csystem_errno() == EINTR { continue }
            guard count > 0 else { throw LMDBFile.failure(path, "writing") }
            done += count
        }
    }

    /// For a file that is written in order.
    mutating func append(_ bytes: RawSpan, at offset: Int) throws(BackendError) {
        guard pace == .steady else {
            try write(bytes, at: offset)
            return try writeBehind(offset + bytes.byteCount)
        }
        var sync = steadySync
        let code = try sync.write(bytes.byteCount, to: descriptor) { part throws(BackendError) in
            try write(bytes.extracting(part), at: offset + part.lowerBound)
        }
        steadySync = sync
        if code != 0 { throw .system(path: path, operation: "syncing", reason: FileAccess.write.reason(code: code, path: path)) }
    }

    /// For a file that is written in order: has what comes before `end` written to the disk while more comes. A sync of another file, such as the log's,
    /// then does not wait for all of this one. Neither does that of this file.
    mutating func writeBehind(_ end: Int) throws(BackendError) {
        guard end - pieces.2 >= Int(CSYSTEM_PIECE_BYTES) else { return }
        pieces = (pieces.1, pieces.2, end)
        let isWritten =
            if pace == .polite {
                politeWriter.write(descriptor, from: pieces.1, to: pieces.2)
            } else {
                // At most two pieces are on their way.
                csystem_write_range(descriptor, Int64(pieces.1), Int64(pieces.2), 0) == 0
                    && csystem_write_range(descriptor, Int64(pieces.0), Int64(pieces.1), 1) == 0
            }
        guard isWritten else { throw LMDBFile.failure(path, "writing") }
    }

    func remove() { _ = unsafe unlink(path) }
}
