import EtcdBase
import EtcdSystem
import EtcdWire
import Raft
import Replica

/// What a follower asks of a leader of ours travels as Raft messages, one for each turn, and so takes whichever way those take. Loop's thread.
///
/// A batch is a `readIndexResponse` of term 1, in which nobody leads. Its context has, for each call, three varints and the body: a number that the answer
/// repeats, the place in `questions` or an HTTP status, and the body's length.
final class StreamedCalls: TimerHandler {
    private static let questions: [RequestMethod] = [.peerLeaseKeepAlive, .peerLeaseTimeToLive, .peerPromote]
    /// A longer answer would hold up heartbeats. The caller gets this status instead, and asks over HTTP.
    private static let (answerBytesMax, tooLong): (Int, Int) = (256 << 10, 303)
    private static let servedMax: Int = 1 << 17
    /// No `StreamHandle` has it.
    private static let tokenBit: UInt64 = 1 << 63

    private final class Batch {
        var bytes: ByteBuffer = .init()
    }

    private struct PendingCall {
        let call: PeerCall
        let code: Int
        let sentAt: Instant
        /// A message may be dropped unnoticed, so the call is sent again at this time. It keeps its number, and the first answer is used.
        var repeatsAt: Instant
    }

    private unowned let transport: PeerTransport
    private var asked: [UInt64: PendingCall] = [:]
    private var served: [UInt64: (peer: MemberID, number: UInt64)] = [:]
    private var batches: [MemberID: Batch] = [:]
    /// Random, so that an answer to an earlier process matches no call.
    private var next: UInt64 = Entropy.number() >> 16
    private var timer: TimerID = .none

    init(_ transport: PeerTransport) { self.transport = transport }

    static func isBatch(_ message: borrowing Message) -> Bool { message.kind == .readIndexResponse && message.term == Term(1) }

    /// False: it has to go over HTTP.
    func ask(_ call: PeerCall) -> Bool {
        guard let code = Self.questions.firstIndex(of: call.question), let link = transport.peers[call.to], link.takesStreamedCalls,
            link.messages.isAttached
        else { return false }
        let now: Instant = transport.loop.now
        // The second of two equal promotions would be refused.
        let repeatsAt: Instant = call.question == .peerPromote ? .distantFuture : now + transport.limits.acknowledgementTimeout
        next += 1
        asked[next] = PendingCall(call: call, code: code, sentAt: now, repeatsAt: repeatsAt)
        append(next, code: code, call.body, for: call.to)
        watchDeadlines()
        return true
    }

    func answer(_ token: UInt64, _ answer: PeerAnswer) {
        guard let (peer, number) = served.removeValue(forKey: token) else { return }
        switch answer {
        case .body(let body) where body.count > Self.answerBytesMax: append(number, code: Self.tooLong, Bytes(), for: peer)
        case .body(let body): append(number, code: 200, body, for: peer)
        case .status(let status, let text): append(number, code: status < 100 ? 500 : status, Bytes(text), for: peer)
        case .unreachable(let text): append(number, code: 500, Bytes(text), for: peer)
        }
    }

    private func append(_ number: UInt64, code: Int, _ body: Bytes, for peer: MemberID) {
        let batch: Batch = batches[peer] ?? Batch()
        if batch.bytes.isEmpty { batches[peer] = batch }
        batch.bytes.append(varint: number)
        batch.bytes.append(varint: UInt64(code))
        batch.bytes.append(varint: UInt64(body.count))
        batch.bytes.append(body.span)
        if batch.bytes.count > Self.answerBytesMax { flush() }
    }

    /// At the end of each turn.
    func flush() {
        guard !batches.isEmpty else { return }
        for (peer, batch) in exchange(&batches, with: [:]) {
            transport.send(
                Message(.readIndexResponse, from: transport.identity.memberID, to: peer, term: Term(1), context: Bytes(batch.bytes.freeze())))
        }
    }

    /// Ignores the rest of a batch from where it is malformed.
    func receive(_ message: Message) {
        var rest: Bytes = message.context
        while let (number, code, body) = try? Self.takeCall(&rest) {
            if code < Self.questions.count {
                guard served.count < Self.servedMax, body.count <= transport.limits.leaseRequestBytesMax else { continue }
                next += 1
                served[next | Self.tokenBit] = (message.from, number)
                transport.delegate.requested(PeerRequest(token: next | Self.tokenBit, question: Self.questions[code], body: body))
            } else if asked[number]?.call.to == message.from, let call = asked.removeValue(forKey: number)?.call {
                if code == Self.tooLong {
                    transport.callOverHTTP(call)
                } else {
                    transport.delegate.answered(call.id, code == 200 ? .body(body) : .status(code, PeerTransport.line(body)))
                }
            }
        }
    }

    private static func takeCall(_ bytes: inout Bytes) throws(WireError) -> (number: UInt64, code: Int, body: Bytes) {
        let all: Bytes = bytes
        var cursor = try FieldCursor(all.span)
        let (number, code, count) = (try cursor.varint(all.span), try cursor.varint(all.span), Int(clamping: try cursor.varint(all.span)))
        guard count <= all.count - cursor.position else { throw .truncated(at: cursor.position) }
        bytes = all.slice(cursor.position + count, count: all.count - cursor.position - count)
        return (number, Int(clamping: code), all.slice(cursor.position, count: count))
    }

    // MARK: Calls without an answer

    /// A connection to the peer has broken, or a message to it was dropped.
    func lost(_ peer: MemberID) { fail("the connection has broken") { $0.call.to == peer } }

    private func watchDeadlines() {
        if timer.isNone, !asked.isEmpty { timer = transport.loop.schedule(transport.loop.now + .milliseconds(250), self, tag: 0) }
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        timer = .none
        fail("no answer has come in time") { $0.sentAt + transport.limits.callTimeout <= now }
        bypassBacklogs(now: now)
        for (number, pending) in asked where pending.repeatsAt <= now {
            asked[number]?.repeatsAt = now + transport.limits.acknowledgementTimeout
            append(number, code: pending.code, pending.call.body, for: pending.call.to)
        }
        watchDeadlines()
    }

    /// A large forwarded write can block the stream for longer than a lease lasts, so waiting lease calls move to their own connections.
    private func bypassBacklogs(now: Instant) {
        for link in transport.peers.values where link.messages.hasBacklog {
            for (number, pending) in asked where pending.call.to == link.id && pending.call.question != .peerPromote {
                guard now - pending.sentAt >= transport.limits.heartbeatInterval else { continue }
                asked[number] = nil
                transport.callOverHTTP(pending.call)
            }
        }
    }

    private func fail(_ reason: String, where isMeant: (PendingCall) -> Bool) {
        for (number, pending) in asked where isMeant(pending) {
            asked[number] = nil
            transport.delegate.answered(pending.call.id, .unreachable(reason))
        }
    }

    func close() {
        if !timer.isNone { transport.loop.cancel(timer) }
        (asked, served, batches) = ([:], [:], [:])
    }
}
