import EtcdBase
import EtcdHTTP
import EtcdWire

/// A long answer to a unary call passes in parts, so that the proxy does not hold a gigabyte for one range. The client's pace is the member's.
extension GRPCRelay {
    /// Shorter answers are taken at once, at whatever pace the client reads. A member holds them whole until then, and serves nothing else on the
    /// connection that all clients share when they add up; it makes longer ones while they are read.
    private static let takenBytesMax = 16 << 20

    /// A longer one that has to be held whole would cost its client the connection.
    var heldBytesMax: Int { min(server.limits.keptBytesMax / 2, server.limits.guaranteed(of: .keptBytes)) }

    func passage(of call: ForwardedCall, length: Int) -> ForwardedCall.Passage {
        guard namespace == nil, let (stream, _) = client(of: call) else { return .whole }
        if case .shared = call.reader, Self.isSerializable(call.request) { return .whole }
        guard server.isTranslated(stream) else { return .parts }
        // Only of ranges can text be made before all has come.
        guard case .range = call.method, length > Self.takenBytesMax else { return .whole }
        return .partsOfWholeFields
    }

    /// The proxy holds so many bytes of an answer that is not complete. They count with the client that waits for it, or with the first of several.
    func hold(_ bytes: Int, of call: ForwardedCall) {
        let stream: StreamHandle? =
            switch call.reader {
            case .client(let stream, _), .revocation(_, let stream): stream
            case .shared(let read): (reads[read]?.readers.first).map { StreamHandle(rawValue: $0.stream) }
            }
        if let holder = call.holder { server.keep(holder.stream, -holder.bytes) }
        call.holder = stream.map { ($0, bytes) }
        if let stream { server.keep(stream, bytes) }
    }

    /// Those who come later share the next read.
    private func soleReader(_ read: Int) -> (stream: StreamHandle, host: Int)? {
        guard let readers = reads[read]?.readers, readers.count == 1 else { return nil }
        return (StreamHandle(rawValue: readers[0].stream), readers[0].host)
    }

    private func client(of call: ForwardedCall) -> (stream: StreamHandle, host: Int)? {
        switch call.reader {
        case .client(let stream, let host): (stream, host)
        case .shared(let read): soleReader(read)
        case .revocation(_, let stream): (stream, 0)
        }
    }

    /// False: the member has to wait until the client has taken more.
    func pass(_ part: Bytes, of length: Int, isFirst: Bool, isLast: Bool, _ call: ForwardedCall) -> Bool {
        guard let (stream, host) = client(of: call) else { return true }
        var queued: Int?
        if isFirst {
            note(ResponseRevision.read(part.span), seenBy: host)
            queued = server.beginResponse(stream, length: length, part)
            if isLast, queued != nil { queued = server.continueResponse(stream, Bytes(), isLast: true) }
        } else {
            queued = server.continueResponse(stream, part, isLast: isLast)
        }
        guard let queued else {
            streamClosed(stream)
            return true
        }
        return queued <= server.limits.streamHighWater || length <= Self.takenBytesMax
    }

    /// The member has ended a call whose answer has passed in parts. Half an answer must not look like a whole one.
    func endedParts(_ call: ForwardedCall, isWhole: Bool) {
        if let (stream, _) = client(of: call) {
            open[stream] = nil
            if !isWhole { server.breakOff(stream) }
        }
        if case .shared(let read) = call.reader { end(read) }
    }
}
