import EtcdBase
import EtcdHTTP

/// The streaming gRPC calls of one loop, and what each still has on its way. Loop's thread.
final class OpenCalls {
    /// A streaming call that is open.
    enum Stream {
        /// Requests without an answer yet; once the client has no more to say, the stream ends with the last answer.
        case keepAlive(unanswered: Int, isEnding: Bool)
        /// Bytes given to the server that the replica does not know of yet.
        case watch(unreported: Int)
        case snapshot(SnapshotTransfer?)
        /// RangeStream. The call has one request; whatever else the client sends is ignored.
        case range(isAsked: Bool)
        case healthWatch(isAboutServer: Bool)
        /// The rest is in `CoordinatedCalls`.
        case observe
    }

    private let link: ReplicaLink
    var streams: [StreamHandle: Stream] = [:]
    /// Streams of clients that want none without a leader (`hasleader`).
    var leaderBound: Set<StreamHandle> = []
    /// Of streams whose clients sent one. It holds for all their messages.
    var tokens: [StreamHandle: Bytes] = [:]

    init(_ link: ReplicaLink) { self.link = link }

    @discardableResult
    func forget(_ stream: StreamHandle) -> Stream? {
        if !tokens.isEmpty { tokens[stream] = nil }
        if !leaderBound.isEmpty { leaderBound.remove(stream) }
        return streams.removeValue(forKey: stream)
    }

    /// Ends a call after what is queued for it.
    func finish(_ stream: StreamHandle, code: Int = GRPCCode.ok, _ message: String = "") {
        forget(stream)
        link.server.finish(stream, code: code, message: message)
    }
}
