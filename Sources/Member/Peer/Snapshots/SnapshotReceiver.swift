import EtcdBase
import EtcdHTTP
import EtcdSystem
import Raft
import Storage
import Synchronization

/// Receives one database (formats.md §7.4): the message, then the file, which is written piece by piece and imported on its own
/// thread, so that a slow disk does not block the links. Loop's thread but for that.
final class SnapshotReceiver {
    /// The answer to a request that cannot continue.
    struct Refusal: Error {
        var status: Int
        var text: String
    }

    /// The outcome of making the file durable, posted back to the loop.
    struct Saved: Sendable {
        var stream: StreamHandle
        var syncTook = Interval.zero
        var failure: String?
    }

    /// From its threads to the loop.
    enum News: Sendable {
        /// More of the file is on the disk.
        case written(StreamHandle)
        case saved(Saved)
    }

    let sender: MemberID
    private let stream: StreamHandle
    private let news: Mailbox<News>
    private let path: String
    private var decoder: SnapshotBodyCodec.Decoder
    private(set) var message: Message?
    private(set) var database: DatabaseTransfer?
    private(set) var bytes = 0
    /// The body is complete, and a thread checks the database.
    private(set) var isComplete = false
    let started = Clock.now
    private let reserveBytes: Int
    private var follower: FileFollower?
    /// Of the file, when the free space is looked at again.
    private var nextLook = 0
    private static let lookBytes = 4 << 20
    /// The sender has to wait.
    var isHeldBack = false

    init(
        sender: MemberID, stream: StreamHandle, directory: String, number: UInt64, limits: PeerLimits, news: Mailbox<News>
    ) {
        self.sender = sender
        self.stream = stream
        self.news = news
        path = "\(directory)/tmp-received-\(number)"
        decoder = SnapshotBodyCodec.Decoder(limits: limits.codec)
        reserveBytes = limits.snapshotReserveBytes
    }

    /// `check` looks at the message before anything is written for it.
    func receive(_ piece: RawSpan, check: (Message) throws(Refusal) -> Void) throws(Refusal) {
        var position = 0
        if message == nil {
            let decoded: Message?
            do throws(PeerCodecError) { decoded = try decoder.receive(piece, &position) } catch {
                let isTooLong = if case .tooLong = error { true } else { false }
                let text = isTooLong ? "rafthttp: error limit exceeded" : error.description
                throw Refusal(status: 400, text: "failed to decode raft message (\(text))")
            }
            guard let decoded else { return }
            guard decoded.kind == .snapshot else { throw Refusal(status: 400, text: "wrong raft message type") }
            try check(decoded)
            message = decoded
            do throws(FileError) {
                database = try DatabaseTransfer(path, reserveBytes: reserveBytes)
            } catch { throw SnapshotReceiver.saveFailed("\(error)") }
        }
        guard let database, position < piece.byteCount else { return }
        if bytes >= nextLook {
            nextLook = bytes + Self.lookBytes
            // A short one is written when it is complete.
            if bytes > 0, follower == nil { try beginFollowing(database) }
            if let failure = follower?.failure { throw SnapshotReceiver.saveFailed("\(failure)") }
            // An import that has not begun takes as much again.
            let needed = database.rows.withLock { $0 == nil } ? nextLook : 8 * Self.lookBytes
            if let obstacle = database.obstacle(toWriting: needed) { throw SnapshotReceiver.saveFailed(obstacle) }
            follower?.reached(bytes)
        }
        do throws(FileError) {
            try database.file.write(piece._extracting(unchecked: position, count: piece.byteCount - position), at: bytes)
        } catch { throw SnapshotReceiver.saveFailed("\(error)") }
        bytes += piece.byteCount - position
    }

    private func beginFollowing(_ database: DatabaseTransfer) throws(Refusal) {
        var rows = database.rows.withLock { $0 }
        do throws(BackendError) {
            if rows == nil, !database.keepsBbolt { rows = try BoltRowStream.open(database.path, to: database.store, closingBy: SpaceReturn.close) }
        } catch { throw SnapshotReceiver.saveFailed("\(error)") }
        database.rows.withLock { [rows] in $0 = rows }
        follower = FileFollower(database.path, rows: rows) { [stream, news] in news.post(.written(stream)) }
    }

    /// More is to be written to the disk than should be.
    var isAheadOfDisk: Bool {
        guard let follower else { return false }
        return bytes - follower.writtenBytes > (isHeldBack ? 2 : 4) * Self.lookBytes
    }

    /// What it has received in a second.
    var bytesPerSecond: Double { Double(bytes) / max(1, (Clock.now - started).seconds) }

    static func saveFailed(_ reason: String) -> Refusal { Refusal(status: 500, text: "failed to save KV snapshot (\(reason))") }

    /// The body is complete: imports and checks the database, and posts the outcome.
    func save(check: @escaping DatabaseCheck) throws(Refusal) {
        guard let database, let message else { throw Refusal(status: 400, text: "failed to decode raft message (unexpected EOF)") }
        let (follower, stream, news) = (follower.take(), stream, news)
        do throws(SystemError) {
            let thread = try Thread.start(name: "peer-snapshot") {
                Thread.setComputesLong(true)
                let start = Clock.now
                var saved = Saved(stream: stream)
                do {
                    try follower?.end()
                    // What the disk has failed to store would later be read as zeros.
                    try database.file.writeOut()
                    try database.file.sync()
                    saved.syncTook = Clock.now - start
                    saved.failure = check(message, database)
                } catch { saved.failure = "\(error)" }
                news.post(.saved(saved))
            }
            thread.detach()
        } catch { throw SnapshotReceiver.saveFailed("\(error)") }
        isComplete = true
    }
}
