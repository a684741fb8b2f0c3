import EtcdBase
import EtcdHTTP
import EtcdSystem
import Peer
import Replica

/// Sends snapshots to the clients of one loop as fast as they read, and ends those whose files cannot stay. Loop's thread.
final class SnapshotDownloads: TimerHandler {
    private let link: ReplicaLink
    private let calls: OpenCalls
    private let logger: Logger
    /// Until the clients are looked at again.
    private var checkTimer = TimerID.none
    /// Their clients have taken all that is written so far.
    private var awaitingBytes: [StreamHandle] = []

    init(_ link: ReplicaLink, _ calls: OpenCalls, _ logger: Logger) {
        self.link = link
        self.calls = calls
        self.logger = logger
    }

    private var server: HTTPServer { link.server }
    private var loop: EventLoop { link.loop }

    func timerFired(_ tag: UInt64, now: Instant) { if tag == Self.checkTag { checkSnapshots() } else { continueAwaitingSnapshots() } }

    func begin(_ stream: StreamHandle, _ file: SnapshotFile) {
        server.relieveAtOnce()
        guard case .snapshot = calls.streams[stream] else { return }
        guard let transfer = SnapshotTransfer(file) else {
            return calls.finish(stream, code: 13, "the snapshot file is not readable here")
        }
        if SnapshotTransfer.Content.areTooMany { endLongestSnapshot() }
        calls.streams[stream] = .snapshot(transfer)
        transfer.log = SnapshotLog(beginning: file, to: server.clientAddress(stream).string, logger)
        scheduleSnapshotCheck()
        send(stream, transfer)
    }

    /// Whoever has been reading for the longest time makes room for others.
    private func endLongestSnapshot() {
        var longest: (stream: StreamHandle, began: Instant)?
        for (stream, state) in calls.streams {
            guard case .snapshot(let transfer?) = state, transfer.began < longest?.began ?? .distantFuture else { continue }
            longest = (stream, transfer.began)
        }
        guard let (stream, _) = longest else { return }
        endSnapshot(stream, "too many snapshots are being read, and this download is the oldest: read it faster, or retry later")
    }

    private func endSnapshot(_ stream: StreamHandle, _ text: String) {
        if case .snapshot(let transfer?) = calls.streams[stream] { transfer.log?.outcome = .failed(text) }
        calls.finish(stream, code: GRPCCode.resourceExhausted, text)
    }

    /// Of `checkTimer`.
    private static let checkTag: UInt64 = 1

    private func scheduleSnapshotCheck() {
        guard checkTimer == .none else { return }
        checkTimer = loop.schedule(loop.now + min(.seconds(1), server.limits.writeStallTimeout), self, tag: Self.checkTag)
    }

    private func isStalled(_ transfer: SnapshotTransfer, on stream: StreamHandle) -> Bool {
        let idleTime: Interval = transfer.idleTime(queuedBytes: server.queuedBytes(stream), now: loop.now)
        return idleTime >= server.limits.writeStallTimeout && !server.isSendingBacklog(stream)
    }

    /// A file takes as much of the disk as the database. So it goes when its clients read nothing, and also when they read slowly while others
    /// need the room.
    private func checkSnapshots() {
        checkTimer = .none
        var slowClients: Set<String> = []
        for (stream, state) in calls.streams {
            guard case .snapshot(let transfer?) = state else { continue }
            if transfer.mustMakeRoom {
                slowClients.insert(server.clientAddress(stream).string)
                endSnapshot(
                    stream,
                    "this snapshot was read too slowly, and other snapshots need its space on the member's disk: read it faster, or retry later")
            } else if isStalled(transfer, on: stream) {
                endSnapshot(stream, "nothing was read of this snapshot for \(server.limits.writeStallTimeout.text): ask for it again")
            } else {
                scheduleSnapshotCheck()
            }
        }
        guard let client = slowClients.first else { return }
        logger.warn(
            "ended a snapshot that was read slowly, because other snapshots need its disk space",
            ["remote-addr": .string(client), "further-clients-that-read-it": .int(slowClients.count - 1)])
    }

    /// Of the timer for `awaitingBytes`.
    private static let bytesTag: UInt64 = 2
    private static let bytesInterval = Interval.milliseconds(2)

    /// The background thread may have written more of their files.
    private func continueAwaitingSnapshots() {
        let waiting = awaitingBytes
        awaitingBytes.removeAll(keepingCapacity: true)
        for stream in waiting {
            server.relieveAtOnce()
            if case .snapshot(let transfer?) = calls.streams[stream] { send(stream, transfer) }
        }
    }

    func send(_ stream: StreamHandle, _ transfer: SnapshotTransfer) {
        do throws(SnapshotReadError) {
            while let message = try transfer.next() {
                if server.send(stream, message: message) > server.limits.streamHighWater { return }
            }
            guard !transfer.isAwaitingBytes else {
                if awaitingBytes.isEmpty { _ = loop.schedule(loop.now + Self.bytesInterval, self, tag: Self.bytesTag) }
                return awaitingBytes.append(stream)
            }
            transfer.log?.outcome = .sent
            calls.finish(stream)
        } catch {
            transfer.log?.outcome = .failed("\(error)")
            calls.finish(stream, code: 2, "\(error)")
        }
    }
}
