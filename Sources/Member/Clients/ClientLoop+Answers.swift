import Base
import Cluster
import CommandLine
import HTTP
import MVCC
import Peer
import Platform
import Raft
import Replica
import Storage
import Wire

/// The replica's answers on their way to clients.
extension ClientLoop {
    func deliver(_ batch: ResponseBatch) {
        deliveredBytes += batch.block.count
        for call in batch.slow { slowLog.note(call, from: server.clientAddress(StreamHandle(rawValue: call.ticket)), now: loop.now) }
        for kept in batch.kept { server.keep(StreamHandle(rawValue: kept.ticket & ~OpenCoordination.ticketBit), kept.difference) }
        for response in batch.responses {
            let stream = StreamHandle(rawValue: response.ticket)
            let message = Bytes(batch.block, offset: Int(response.range.offset), count: response.range.count)
            if response.ticket & OpenCoordination.ticketBit != 0 {
                deliverCoordinated(response, message, rest: batch.continuation(of: response))
                continue
            }
            switch response.kind {
            case .message: answer(stream, message)
            case .firstPart: begin(stream, length: Int(response.shared), message)
            case .part: add(stream, message)
            case .end:
                if case .watchV2 = streams[stream] {
                    endV2(stream)
                    continue
                }
                forget(stream)
                server.finish(stream, code: 0, message: "")
            case .failure:
                let code = Int(response.code)
                if let continuation = continuation(of: stream) {
                    continuation(.failure(code: code, text: message.string))
                } else {
                    fail(stream, code: code, message.string)
                }
            case .streamMessage: sendOnStream(stream, message, rest: batch.continuation(of: response))
            case .streamMessages: sendWatched(stream, message, rest: batch.continuation(of: response))
            case .file:
                beginSnapshot(stream, batch.files[Int(response.shared)])
            }
        }
    }

    @inline(__always)
    func answer(_ stream: StreamHandle, _ message: Bytes) {
        if let continuation = continuation(of: stream) { continuation(.message(message)) } else { server.respond(stream, message: message) }
    }

    private func fail(_ stream: StreamHandle, code: Int, _ message: String) {
        if !bytesToCome.isEmpty, bytesToCome.removeValue(forKey: stream) != nil {
            // A status cannot follow half a message.
            return server.breakOff(stream)
        }
        if let open = streams[stream] {
            // The replica would keep the stream's watchers otherwise: what is forgotten here is not reported when it closes.
            if case .watch = open { add(stream, .watchClosed) }
            forget(stream)
            server.finish(stream, code: code, message: message)
        } else {
            server.fail(stream, code: code, message: message)
        }
    }

    /// One message of a stream; `rest` follows the part that is this stream's own.
    private func sendOnStream(_ stream: StreamHandle, _ message: Bytes, rest: Bytes?) {
        // The client has left. What it asked for, a range or events of the v2 API, may have begun only now.
        guard let state = streams[stream] else {
            add(stream, .v2WatchClosed)
            return add(stream, .answerDropped)
        }
        if case .watchV2 = state { return tellV2(stream, message, event: rest) }
        let queued = if let rest { server.send(stream, head: message, shared: rest) } else { server.send(stream, message: message) }
        if case .keepAlive(let unanswered, let isEnding) = state {
            streams[stream] = .keepAlive(unanswered: unanswered - 1, isEnding: isEnding)
            if isEnding, unanswered == 1 {
                forget(stream)
                server.finish(stream, code: 0, message: "")
            }
        }
        if case .range = state, queued <= server.limits.streamHighWater { add(stream, .partTaken) }
    }

    /// All that the watches of a stream have to say in this turn.
    private func sendWatched(_ stream: StreamHandle, _ messages: Bytes, rest: Bytes?) {
        server.relieveAtOnce()
        guard case .watch(let unreported) = streams[stream] else { return }
        let queued = server.send(stream, framed: messages, shared: rest)
        let bytes = unreported + messages.count + (rest?.count ?? 0)
        // Below the mark the server keeps the bytes and says nothing; above it, `streamWritable` will come.
        let isTaken = queued <= server.limits.streamHighWater
        if isTaken { add(stream, .watchDrained, count: bytes) }
        if !isTaken || unreported > 0 { streams[stream] = .watch(unreported: isTaken ? 0 : bytes) }
    }

    // MARK: Snapshots

    private func beginSnapshot(_ stream: StreamHandle, _ file: SnapshotFile) {
        server.relieveAtOnce()
        guard case .snapshot = streams[stream] else { return }
        guard let transfer = SnapshotTransfer(file) else {
            forget(stream)
            return server.finish(stream, code: 13, message: "the snapshot file is not readable here")
        }
        if SnapshotTransfer.Content.areTooMany { endLongestSnapshot() }
        streams[stream] = .snapshot(transfer)
        scheduleSnapshotCheck()
        continueSnapshot(stream, transfer)
    }

    /// Whoever has been reading for the longest time makes room for others.
    private func endLongestSnapshot() {
        var longest: (stream: StreamHandle, began: Instant)?
        for (stream, state) in streams {
            guard case .snapshot(let transfer?) = state, transfer.began < longest?.began ?? .distantFuture else { continue }
            longest = (stream, transfer.began)
        }
        guard let (stream, _) = longest else { return }
        endSnapshot(stream, "too many snapshots are being read, and this one for the longest time: read it faster, or ask again later")
    }

    private func endSnapshot(_ stream: StreamHandle, _ text: String) {
        forget(stream)
        server.finish(stream, code: GRPCCode.resourceExhausted, message: text)
    }

    /// Of `snapshotTimer`.
    static let snapshotTag: UInt64 = 1

    private func scheduleSnapshotCheck() {
        guard snapshotTimer == .none else { return }
        snapshotTimer = loop.schedule(loop.now + min(.seconds(1), server.limits.writeStallTimeout), self, tag: Self.snapshotTag)
    }

    /// A file takes as much of the disk as the database. So it goes when its clients read nothing, and also when they read slowly while others
    /// need the room.
    func checkSnapshots() {
        snapshotTimer = .none
        var slowClients: Set<String> = []
        for (stream, state) in streams {
            guard case .snapshot(let transfer?) = state else { continue }
            if transfer.mustMakeRoom {
                slowClients.insert(server.clientAddress(stream).string)
                endSnapshot(
                    stream,
                    "others need the room of this snapshot on the member's disk, and it was read too slowly: read it faster, or ask again later")
            } else if transfer.idleTime(queuedBytes: server.queuedBytes(stream), now: loop.now) >= server.limits.writeStallTimeout {
                endSnapshot(stream, "nothing was read of this snapshot for \(server.limits.writeStallTimeout.text): ask for it again")
            } else {
                scheduleSnapshotCheck()
            }
        }
        guard let client = slowClients.first else { return }
        logger.warn(
            "ended a snapshot that was read slowly, since others need its room on the disk",
            ["remote-addr": .string(client), "further-clients-that-read-it": .int(slowClients.count - 1)])
    }

    /// Of the timer for `snapshotsAwaitingBytes`.
    static let bytesTag: UInt64 = 2
    private static let bytesInterval = Interval.milliseconds(2)

    /// The background thread may have written more of their files.
    func continueAwaitingSnapshots() {
        let waiting = snapshotsAwaitingBytes
        snapshotsAwaitingBytes.removeAll(keepingCapacity: true)
        for stream in waiting {
            server.relieveAtOnce()
            if case .snapshot(let transfer?) = streams[stream] { continueSnapshot(stream, transfer) }
        }
    }

    func continueSnapshot(_ stream: StreamHandle, _ transfer: SnapshotTransfer) {
        do throws(SnapshotReadError) {
            while let message = try transfer.next() {
                if server.send(stream, message: message) > server.limits.streamHighWater { return }
            }
            guard !transfer.isAwaitingBytes else {
                if snapshotsAwaitingBytes.isEmpty { _ = loop.schedule(loop.now + Self.bytesInterval, self, tag: Self.bytesTag) }
                return snapshotsAwaitingBytes.append(stream)
            }
            forget(stream)
            server.finish(stream, code: 0, message: "")
        } catch {
            forget(stream)
            server.finish(stream, code: 2, message: "\(error)")
        }
    }
}
