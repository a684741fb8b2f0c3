import EtcdBase
import EtcdHTTP
import EtcdSystem
import Raft

/// Writes raft messages to one peer, in the response to its dial. Loop's thread.
///
/// Drops messages while too many bytes wait. The server's write time-out disconnects a peer that reads nothing at all.
final class StreamWriter {
    private unowned let link: PeerLink
    private let kind: StreamKind
    private(set) var handle: StreamHandle?
    private var encoder = AppendStreamCodec.Encoder()
    /// Encoded since the last flush.
    private var pending = ByteBuffer()
    private var isFlushQueued = false
    /// From here on, entries are worth sharing instead of copying.
    private static let sharedBytesMin = 2048

    init(_ link: PeerLink, _ kind: StreamKind) {
        self.link = link
        self.kind = kind
    }

    private var transport: PeerTransport { link.transport }
    var isAttached: Bool { handle != nil }
    /// Whether a new message would wait behind earlier data that the peer is still receiving. Costs a system call.
    var hasBacklog: Bool { handle.flatMap { transport.server?.isSendingBacklog($0) } ?? false }

    // MARK: Connection

    /// The peer has dialled: from now on messages go into this response.
    func attach(_ handle: StreamHandle) {
        detach(reason: "the remote peer has dialled again")
        self.handle = handle
        encoder = AppendStreamCodec.Encoder()
        pending.removeAll()
        link.activate()
        transport.logger.info(
            "established TCP streaming connection with remote peer",
            ["stream-writer-type": "\(kind.name)", "local-member-id": "\(transport.identity.memberID.hex)", "remote-peer-id": "\(link.id.hex)"])
    }

    /// The connection has ended or must end; the messages that waited in it are lost. Those that the socket has taken may be lost too: the member may
    /// have ended, or somebody else has dialled in its name. So Raft begins again at what the member has acknowledged.
    func detach(reason: String) {
        guard let handle else { return }
        let isLossy = !pending.isEmpty || (transport.server?.queuedBytes(handle) ?? 0) > 0
        self.handle = nil
        pending.removeAll(keepingCapacity: false)
        transport.forgetWriter(handle)
        transport.server?.cut(handle)
        if isLossy { link.metrics.sentFailures.add() }
        transport.noteUnreachable(link.id)
        transport.logger.warn(
            "lost TCP streaming connection with remote peer",
            [
                "stream-writer-type": "\(kind.name)", "local-member-id": "\(transport.identity.memberID.hex)",
                "remote-peer-id": "\(link.id.hex)", "reason": "\(reason)",
            ])
    }

    /// The server has closed the connection.
    func closed() {
        detach(reason: "the remote peer has closed it")
        link.deactivate("write", on: kind.name, "the remote peer has closed the connection")
    }

    // MARK: Writing

    /// False when too much waits already.
    func send(_ message: borrowing Message) -> Bool {
        guard let handle, let server = transport.server else { return false }
        guard server.queuedBytes(handle) + pending.count <= transport.limits.streamQueueBytesMax else { return false }
        let before = pending.count
        switch kind {
        case .message: MessageStreamCodec.encode(message, into: &pending)
        case .append: encodeAppend(message, server, handle)
        }
        link.metrics.sentBytes.add(UInt64(max(0, pending.count - before)))
        queueFlush()
        return true
    }

    private func encodeAppend(_ message: borrowing Message, _ server: HTTPServer, _ handle: StreamHandle) {
        guard encoder.continues(message), !message.entries.isEmpty else { return encoder.encode(message, into: &pending) }
        let shared = transport.encoded(message.entries)
        encoder.encodeHead(message, into: &pending)
        if shared.count < StreamWriter.sharedBytesMin {
            pending.append(shared.span)
        } else {
            writePending(server, handle)
            server.write(handle, body: shared)
            link.metrics.sentBytes.add(UInt64(shared.count))
        }
        encoder.encodeTail(message, into: &pending)
    }

    /// Lets the peer distinguish a quiet link from a broken one. It goes out every time: a message just before it says nothing about the time after
    /// it (`PeerLink.isHeard`).
    func beat() {
        guard let handle else { return }
        // The limit depends on the round trip, which grows while a transfer fills the queue of a slow link.
        transport.server?.limitUnacknowledged(of: handle, to: transport.limits.acknowledgementTimeout)
        switch kind {
        case .message: MessageStreamCodec.encodeLinkHeartbeat(into: &pending)
        case .append: AppendStreamCodec.encodeLinkHeartbeat(into: &pending)
        }
        queueFlush()
    }

    private func queueFlush() {
        guard !isFlushQueued else { return }
        isFlushQueued = true
        transport.writersToFlush.append(self)
    }

    /// At the end of a turn: everything of the turn leaves together.
    func flush() {
        isFlushQueued = false
        guard let handle, let server = transport.server else { return }
        writePending(server, handle)
    }

    private func writePending(_ server: HTTPServer, _ handle: StreamHandle) {
        guard !pending.isEmpty else { return }
        server.write(handle, body: Bytes(pending.freeze()))
    }
}
