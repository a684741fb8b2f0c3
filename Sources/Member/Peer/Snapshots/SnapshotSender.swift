import EtcdBase
import EtcdHTTP
import EtcdSystem
import Raft
import Replica

/// Sends one database to one peer (formats.md §7.4): the message, then the file, read piece by piece as the peer takes it. The
/// file was written a moment ago and is in memory, so that reading it does not block the loop. Loop's thread.
final class SnapshotSender: HTTP1ClientHandler, TimerHandler {
    private unowned let link: PeerLink
    private let snapshot: SendSnapshotEffect
    private let database: any DatabaseSource
    private let connection: HTTP1ClientConnection
    private var offset: Int64 = 0
    private var response: HTTP1ClientResponse?
    private var answer = ByteBuffer()
    private var isDone = false
    private let started = Clock.now
    private static let pieceBytes = 256 << 10
    /// When more of the database is looked for.
    private static let bytesInterval = Interval.milliseconds(2)

    init(_ link: PeerLink, _ snapshot: SendSnapshotEffect, _ database: any DatabaseSource, url: TransportURL) {
        self.link = link
        self.snapshot = snapshot
        self.database = database
        connection = HTTP1ClientConnection(link.transport.client.context, url: url)
    }

    private var transport: PeerTransport { link.transport }

    func begin() {
        let limits = transport.limits
        link.metrics.snapshotsInFlight.add(1)
        var request = HTTP1ClientRequest(
            "POST", "/raft/snapshot", headers: link.requestHeaders + [("Content-Type", "application/octet-stream")],
            body: .chunked)
        request.headTimeout = limits.snapshotAnswerTimeout + .seconds(snapshot.file.bytes / limits.snapshotCheckBytes)
        request.silenceTimeout = limits.snapshotStallTimeout
        request.stallTimeout = limits.snapshotStallTimeout
        log("sending database snapshot", error: nil)
        connection.begin(request, self)
        connection.write(SnapshotBodyCodec.encodeHead(snapshot.message).span)
    }

    func requestWritable(_ connection: HTTP1ClientConnection) {
        guard !isDone else { return }
        let left = snapshot.file.bytes - offset
        guard left > 0 else { return connection.finishBody() }
        var piece = ByteBuffer(capacity: SnapshotSender.pieceBytes)
        let wanted = Int(min(Int64(SnapshotSender.pieceBytes), left))
        do throws(SnapshotReadError) {
            guard try database.read(wanted, at: Int(offset), into: &piece) else {
                _ = transport.loop.schedule(transport.loop.now + Self.bytesInterval, self)
                return
            }
        } catch {
            connection.close()
            return end(succeeded: false, "could not read the snapshot: \(error)")
        }
        offset += Int64(piece.count)
        link.metrics.sentBytes.add(UInt64(piece.count))
        connection.write(piece.span)
    }

    func timerFired(_ tag: UInt64, now: Instant) { requestWritable(connection) }

    func responseBegan(_ connection: HTTP1ClientConnection, _ response: HTTP1ClientResponse) { self.response = response }

    func responseBody(_ connection: HTTP1ClientConnection, _ bytes: RawSpan) {
        if answer.count < 1024 { answer.append(bytes._extracting(unchecked: 0, count: min(1024, bytes.byteCount))) }
    }

    func responseEnded(_ connection: HTTP1ClientConnection) {
        connection.close()
        judge()
    }

    func failed(_ connection: HTTP1ClientConnection, _ failure: HTTP1ClientFailure) {
        if response != nil { return judge() }
        link.failed(connection.url)
        end(succeeded: false, failure.reason)
    }

    private func judge() {
        let status = response?.status ?? 0
        if status == 204 { return end(succeeded: true, "") }
        let text = String(decoding: answer.span.array, as: UTF8.self).filter { $0 != "\n" }
        let objection = response.flatMap { transport.objection(toAnswerOf: link.id, $0, text: text) }
        end(succeeded: false, objection ?? "unexpected http status \(status) (\(text))")
    }

    private func end(succeeded: Bool, _ reason: String) {
        guard !isDone else { return }
        isDone = true
        link.metrics.snapshotsInFlight.add(-1)
        if succeeded {
            link.metrics.snapshotsSent.add()
            link.metrics.snapshotSendSeconds.observe((Clock.now - started).seconds)
            log("sent database snapshot", error: nil)
            link.activate()
        } else {
            link.metrics.snapshotSendFailures.add()
            log("failed to send database snapshot", error: reason)
            link.deactivate("post", on: "sending snapshot", reason)
            link.lost()
        }
        link.snapshotSender = nil
        guard !transport.isClosed else { return }
        transport.delegate.snapshotSent(to: link.id, succeeded: succeeded)
    }

    /// The peer was removed from the list.
    func stop() {
        connection.close()
        end(succeeded: false, "the peer was removed")
    }

    private func log(_ message: String, error: String?) {
        let index = snapshot.message.snapshot?.metadata.index.rawValue ?? 0
        if let error {
            transport.logger.warn(
                message,
                ["snapshot-index": .uint(index), "remote-peer-id": "\(link.id.hex)", "bytes": .int(snapshot.file.bytes), "error": "\(error)"])
        } else {
            transport.logger.info(
                message, ["snapshot-index": .uint(index), "remote-peer-id": "\(link.id.hex)", "bytes": .int(snapshot.file.bytes)])
        }
    }
}
