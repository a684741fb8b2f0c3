import EtcdBase
import EtcdSystem

/// How much a client may send of its requests (RFC 9113 §5.2).
///
/// Each request has a small window at first. When its message turns out to be longer, memory for the whole message is reserved, and only then the
/// window is opened for the rest. So what was begun can always be completed, and further messages wait at the client, in the order in which they
/// began, instead of filling the memory.
extension HTTP2Session {
    /// Opens the connection's window again, once half of it is used. Nothing waits there: a message that may not go on would stop those that may.
    func openConnectionWindow() {
        let whole = Int(server.limits.connectionWindowBytes)
        guard receiveWindow <= whole / 2, !isOver else { return }
        sendWindowUpdate(0, whole - receiveWindow)
        receiveWindow = whole
    }

    /// Shows the client that its slow upload is arriving. Its pings wait behind the upload, and a load balancer hides TCP's acknowledgements.
    func confirmUpload() {
        let now: Instant = server.loop.now
        let next: Instant = now + server.limits.uploadConfirmationInterval
        guard nextConfirmationAt <= now else { return nextConfirmationAt = min(nextConfirmationAt, next) }
        nextConfirmationAt = next
        guard isEstablished, !isOver, receiveWindow < Int(Int32.max) else { return }
        // The smallest increment leaves flow control as it is, and is also possible in the middle of a frame.
        sendWindowUpdate(0, 1)
        receiveWindow += 1
    }

    private func sendWindowUpdate(_ id: Int32, _ bytes: Int) {
        waiting.append(frame: .windowUpdate, stream: id, count: 4)
        waiting.append(bigEndian: UInt32(bytes))
    }

    /// Data of a request has been dealt with, and more is to come.
    func letContinue(_ stream: ServerStream) {
        guard !stream.ended, stream.reservation == .none else { return }
        let left = stream.receiveWindow
        // Before the end of its prefix, a message has no known length.
        guard stream.pending.count >= (stream.head.isGRPC ? 5 : 1) else { return openWindow(stream, for: 0) }
        // A message that ends with its window needs more too: some clients hold back even the empty frame that ends the request.
        // A body need not state its length, and most are short.
        guard stream.head.isGRPC ? wholeBytes(stream) - stream.pending.count >= left : left < windowBytes / 2 else { return }
        stream.reservation = .wanted
        waitingForMemory.append(stream.handle)
        reserveMemory()
    }

    private var windowBytes: Int { requestWindow }

    /// Tells the client the server's present window for requests. One change is under way at a time.
    func announceWindow() {
        let window: Int = server.announcedWindowBytes
        guard window != requestWindow, announcedWindow == nil, !isOver else { return }
        announcedWindow = window
        send(settings: [(4, UInt32(window))])
        connection.needsFlush()
        // The client may use a larger window before its acknowledgement arrives.
        if window > requestWindow { changeRequestWindow(to: window) }
    }

    /// The change also applies to the open streams (RFC 9113 §6.9.2), which may then have no room for what they were allowed to send.
    func changeRequestWindow(to window: Int) {
        let change: Int = window - requestWindow
        guard change != 0 else { return }
        requestWindow = window
        let open: [ServerStream] = streams.first(openStreams, in: server.streams)
        for stream in open { stream.receiveWindow += change }
        guard change < 0 else { return }
        for stream in open where !stream.remoteClosed && !stream.ended {
            if stream.reservation == .made { openWindow(stream, for: stream.awaitedBytes) } else { letContinue(stream) }
        }
    }

    /// Of the incomplete message, with its prefix; of a body, what it has at most.
    private func wholeBytes(_ stream: ServerStream) -> Int {
        guard stream.head.isGRPC else {
            return min(stream.contentLeft.map { stream.pending.count + $0 } ?? .max, server.bodyBytesMax(stream))
        }
        return 5 + Int(stream.pending.span.loadBigEndian32(at: 1))
    }

    /// The client may send `bytes`, and a window's bytes after them.
    private func openWindow(_ stream: ServerStream, for bytes: Int) {
        guard stream.receiveWindow < bytes + windowBytes / 2 else { return }
        sendWindowUpdate(stream.id, bytes + windowBytes - stream.receiveWindow)
        stream.receiveWindow = bytes + windowBytes
    }

    /// Has those go on for which there is memory now.
    func reserveMemory() {
        while let handle = waitingForMemory.first {
            if let stream = server.stream(handle), !stream.ended, stream.reservation == .wanted {
                let whole = wholeBytes(stream)
                guard server.reserve(stream, whole, on: connection) else { return connection.arm() }
                openWindow(stream, for: whole - stream.pending.count)
            }
            _ = waitingForMemory.popFirst()
        }
    }

    /// When those that wait fail, if the client does not go on with others. It has nothing to do with it while complete calls wait to be served.
    var memoryDeadline: Instant {
        guard !waitingForMemory.isEmpty, connection.reservations > 0, connection.pacing.isEmpty else { return .distantFuture }
        return connection.reservationUsedAt + server.limits.reservationPatience + connection.allowance
    }

    /// The client does not go on with the messages that have their memory. Without this, its other long requests would wait as long as those may take.
    func refuseWaiting() {
        while let handle = waitingForMemory.popFirst() {
            guard let stream = server.stream(handle), !stream.ended, stream.reservation == .wanted else { continue }
            server.refuseForMemory(
                stream, "\(connection.unfinishedBytes) bytes of incomplete requests on this connection are making no progress; complete them first")
        }
    }
}
