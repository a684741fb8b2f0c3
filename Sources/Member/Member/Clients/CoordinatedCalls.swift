import EtcdBase
import EtcdCoordination
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Replica

/// A call of the Lock or Election service that this loop serves.
///
/// Its questions to the replica go under the call's ticket with `ticketBit` set, so that the answers come back here. That holds after the
/// client has left too: its place in the queue must be given up then, in its name.
struct OpenCoordination {
    var call: CoordinationCall
    let client: RemoteClient
    /// Observe sends any number of answers.
    let isStream: Bool
    /// The replica keeps a watch stream for it.
    var isWatching = false
    /// Bytes of watch responses that the replica does not know to be taken: the client has not read what came of them.
    var unreported = 0

    /// No `StreamHandle` uses it.
    static let ticketBit: UInt64 = Request.coordinationBit
}

/// The Lock and Election services. `EtcdCoordination` decides; this carries its steps out. Loop's thread.
final class CoordinatedCalls: TimerHandler {
    private let link: ReplicaLink
    private let calls: OpenCalls
    private var coordinations: [StreamHandle: OpenCoordination] = [:]
    /// Until the logins of their clients are used again.
    private var loginTimer = TimerID.none
    /// Less than `--auth-token-ttl`, after which a login that is not used ends.
    var loginInterval = Interval.seconds(100)

    init(_ link: ReplicaLink, _ calls: OpenCalls) {
        self.link = link
        self.calls = calls
    }

    private var server: HTTPServer { link.server }
    private var loop: EventLoop { link.loop }
    var streams: [StreamHandle] { Array(coordinations.keys) }

    func has(_ stream: StreamHandle) -> Bool { coordinations[stream] != nil }

    /// The request of such a call.
    func begin(_ stream: StreamHandle, _ method: CoordinationMethod, _ message: RawSpan, token: Bytes) {
        guard coordinations[stream] == nil else { return }
        let client = RemoteClient(address: server.clientAddress(stream), certificateName: server.userName(stream), token: token)
        var call = CoordinationCall(method)
        let steps = call.begin(message)
        coordinations[stream] = OpenCoordination(call: call, client: client, isStream: method == .observe)
        if !client.token.isEmpty, loginTimer == .none { loginTimer = loop.schedule(loop.now + loginInterval, self) }
        carryOut(steps, stream)
    }

    /// Whoever waits for longer than a login lives without use must not be refused when its turn comes.
    func timerFired(_ tag: UInt64, now: Instant) {
        loginTimer = .none
        for (stream, open) in coordinations where !open.client.token.isEmpty {
            link.signal(Self.inner(stream), .loginUsed(caller: link.caller(open.client)))
            if loginTimer == .none { loginTimer = loop.schedule(now + loginInterval, self) }
        }
        link.send()
    }

    /// The client has left, or the call has been ended without an answer from here.
    func abandon(_ stream: StreamHandle) {
        guard let steps = coordinations[stream]?.call.abandon() else { return }
        carryOut(steps, stream)
    }

    /// An answer of the replica to one of the questions.
    func deliver(_ response: Response, _ message: Bytes, rest: Bytes?) {
        let stream = StreamHandle(rawValue: response.ticket & ~OpenCoordination.ticketBit)
        switch response.kind {
        case .message:
            guard let steps = coordinations[stream]?.call.answered(message) else { return }
            carryOut(steps, stream)
        case .failure:
            guard let steps = coordinations[stream]?.call.failed(code: Int(response.code), message.string) else { return }
            carryOut(steps, stream)
        case .streamMessages:
            for (head, rest) in FramedMessages(message, continuation: rest) {
                guard let steps = coordinations[stream]?.call.watched(Self.watchResponse(head, rest)) else { return }
                carryOut(steps, stream)
            }
            coordinations[stream]?.unreported += message.count + (rest?.count ?? 0)
            if server.queuedBytes(stream) <= server.limits.streamHighWater { reportTaken(stream) }
        // Answers of a few rows come as a whole.
        case .file, .firstPart, .part, .end, .streamMessage: break
        }
    }

    /// The client has read enough: the replica may send more.
    func reportTaken(_ stream: StreamHandle) {
        guard let open = coordinations[stream], open.unreported > 0 else { return }
        coordinations[stream]?.unreported = 0
        link.signal(Self.inner(stream), .watchDrained(bytes: open.unreported))
    }

    private func carryOut(_ steps: [CoordinationStep], _ stream: StreamHandle) {
        guard let open = coordinations[stream] else { return }
        if open.call.isOver {
            coordinations[stream] = nil
            if open.isWatching { link.signal(Self.inner(stream), .watchClosed) }
        }
        for step in steps {
            switch step {
            case .ask(let question, let message): link.add(Self.inner(stream), question.method, message.span, caller: link.caller(open.client))
            case .watch(let message):
                coordinations[stream]?.isWatching = true
                // The answer depends on other clients; the calls behind this one do not wait for it.
                if !open.isStream { server.setAside(stream) }
                link.add(Self.inner(stream), .watch, message.span, caller: link.caller(open.client))
            case .send(let message): if open.isStream { server.send(stream, message: message) } else { server.respond(stream, message: message) }
            case .end: if open.isStream { calls.finish(stream) }
            case .fail(let code, let text):
                if open.isStream { calls.finish(stream, code: code, text) } else { server.fail(stream, code: code, message: text) }
            }
        }
    }

    private static func inner(_ stream: StreamHandle) -> StreamHandle { StreamHandle(rawValue: stream.rawValue | OpenCoordination.ticketBit) }

    private static func watchResponse(_ message: Bytes, _ rest: Bytes?) -> Etcdserverpb.WatchResponse {
        do throws(WireError) {
            var response = try Etcdserverpb.WatchResponse(decoding: message)
            if let rest {
                var cursor = try FieldCursor(rest.span)
                try response.merge(&cursor, rest.span)
            }
            return response
        } catch {
            preconditionFailure("this member's own watch response cannot be decoded: \(error)")
        }
    }
}

extension CoordinationQuestion {
    var method: RequestMethod {
        switch self {
        case .range: .range
        case .txn: .txn
        case .deleteRange: .deleteRange
        case .leaseGrant: .leaseGrant
        }
    }
}
