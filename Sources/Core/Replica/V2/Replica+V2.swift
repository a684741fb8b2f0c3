import Auth
import EtcdBase
import EtcdWire
import Membership
import Raft
import Safeguards
import StateMachine
import StoreV2

/// Requests of the v2 API (`V2Answer` says how they come and how they are answered), and events on their way to clients that wait.
extension Replica {
    /// Clients see their keys without it.
    private static let keysPrefix = Array("/1".utf8)

    /// Deeper or longer paths are refused. etcd has no such bounds, and a member of it that holds a path of 5,000 components cannot
    /// start again: its JSON library reads no text as deep as the `.snap` file then is.
    private static let pathDepthMax = 1000
    private static let pathBytesMax = 32 << 10

    /// Nanoseconds since 1970.
    var unixTime: Int64 { now.nanoseconds &+ monitors.unixOffset }

    /// The driver's clock. Times to live of the v2 API end by it, and `AutoCompactor` stores its times by it.
    package mutating func setUnixTime(_ nanoseconds: Int64, at instant: Instant) {
        monitors.unixOffset = nanoseconds &- instant.nanoseconds
    }

    // MARK: Requests

    mutating func admitV2(
        _ request: Request, _ batch: RequestBatch, _ responses: ResponseBuilder, into effects: inout Effects
    ) throws(CallError) {
        let bytes = batch.block.span.subscripted(request.range)
        let message: V2Request
        do throws(WireError) { message = try V2Request(decoding: bytes) } catch { throw .malformed(error) }
        if let problem = Self.problem(message.path) { return refuseV2(request.ticket, problem, responses) }
        switch message.method {
        // etcd puts a GET with `quorum` into the log. The answer behind a read barrier is the same.
        case .get, .head: return try message.isQuorum ? gather(request, batch) : answerV2(WaitingRequest(request, of: batch), responses)
        case .put, .post, .delete: break
        case .quorumGet, .sync, .unknown:
            return refuseV2(request.ticket, V2Error(.invalidField, "the method is none of GET, HEAD, PUT, POST and DELETE"), responses)
        }
        try checkMayPropose()
        guard try isClearedForV2(request, batch, into: &effects) else { return }
        if let obstacle = v2Obstacle { return refuseV2(request.ticket, obstacle, responses) }
        // A Go member that joins later would end at this entry.
        if !configuration.isV2Open, let version = state.membership.version, version >= Version(3, 7) {
            let reason =
                "in a cluster at 3.7, a v2 write would crash upstream members that join later; start the members with --enable-v2 to allow it"
            return refuseV2(request.ticket, V2Error(.raftInternal, reason), responses)
        }
        guard !isApplyingLate, !proposals.isFull else { throw .grpc(.requestTooManyRequests) }
        if message.method != .delete {
            try space.check(cost: Int64(message.path.count + message.value.count), state, now: now)
            try checkRoom(forV2Write: bytes.byteCount)
        }
        // The client's bytes stay as they are, because names and values need not be text. Of a field that occurs twice, the last one counts.
        var entry = ByteBuffer(capacity: bytes.byteCount + 11)
        entry.append(bytes)
        entry.append(varint: 1 << 3)
        entry.append(varint: proposals.nextID)
        proposals.add(encoded: Bytes(entry.freeze()), for: client(of: request, batch.loop))
    }

    /// Why clients cannot use this path, if they cannot.
    static func problem(_ raw: [UInt8]) -> V2Error? {
        guard raw.count <= pathBytesMax else {
            return V2Error(.invalidField, "the key has \(raw.count) bytes, and at most \(pathBytesMax) are possible")
        }
        let path = V2Path(raw)
        guard path.depth <= pathDepthMax else {
            return V2Error(.invalidField, "the key lies \(path.depth) levels deep, and at most \(pathDepthMax) are possible")
        }
        // Under /0 are the members, which only the cluster itself changes.
        return clientsPaths.contains { path.isInside($0) } ? nil : V2Error(.invalidField, "the path leads out of the keys")
    }

    /// Keys, and the users of the v2 API.
    private static let clientsPaths = [V2Path("/1"), V2Path("/2")]

    /// Answers a read from what is applied now, or when its client's turn comes.
    mutating func answerV2(_ waiting: WaitingRequest, isItsTurn: Bool = false, _ responses: ResponseBuilder) {
        if !isItsTurn, waitsForTurn(waiting) { return }
        let request = waiting.request
        guard let message = try? V2Request(decoding: waiting.block.span.subscripted(request.range)) else { return }
        guard responses.outstandingBytes < configuration.answerBytesMax else {
            return responses.fail(request.ticket, request.method, .grpc(.requestTooManyRequests))
        }
        let start = responses.bytes.count
        v2Answer(200, .get, index: state.v2.index).encode(into: &responses.bytes)
        do throws(V2Error) {
            try state.v2.get(
                V2Path(message.path), isRecursive: message.isRecursive, isSorted: message.isSorted, now: unixTime,
                bytesMax: configuration.v2ListingBytesMax,
                without: Self.keysPrefix, into: &responses.bytes)
            responses.bytes.append("\n")
            noteList(bytes: responses.bytes.count - start)
            responses.finishMessage(request.ticket, from: start)
        } catch {
            responses.bytes.truncate(to: start)
            refuseV2(request.ticket, error, responses)
        }
    }

    private func v2Answer(_ status: UInt16, _ action: V2Event.Action?, index: UInt64) -> V2Answer {
        V2Answer(status: status, action: action, etcdIndex: index, raftIndex: raft.committed.rawValue, raftTerm: raft.term.rawValue)
    }

    func refuseV2(_ ticket: UInt64, _ error: V2Error, _ responses: ResponseBuilder) {
        responses.audit?.end(ticket, code: error.code.callCode)
        let start = responses.bytes.count
        v2Answer(error.httpStatus, nil, index: error.index).encode(into: &responses.bytes)
        error.write(into: &responses.bytes, without: Self.keysPrefix)
        responses.bytes.append("\n")
        responses.finishMessage(ticket, from: start)
    }

    // MARK: Entries

    /// An entry of releases up to 3.5, or a v2 request.
    mutating func applyV2(_ data: RawSpan, into effects: inout Effects) -> EntryOutcome {
        guard let request = try? V2Request(decoding: data) else { return .ignored }
        let applied = state.apply(request, unixTime: unixTime)
        react(to: applied.notices)
        // Users, roles or the switch have changed: whoever waits has to ask again, and is checked again.
        if applied.event != nil, V2Path(request.path).isInside(V2Path("/2")) { state.v2.dismissWatchers() }
        if let waiter = proposals.take(request.id), waiter.ticket != 0 { answerV2(waiter, with: applied, effects.responses[Int(waiter.loop)]) }
        return applied.error == nil ? .applied : .ignored
    }

    private func answerV2(_ waiter: WaitingClient, with applied: ReplicatedState.AppliedV2, _ responses: ResponseBuilder) {
        if let error = applied.error { return refuseV2(waiter.ticket, error, responses) }
        guard let event = applied.event else { return }
        let start = responses.bytes.count
        v2Answer(event.isCreation ? 201 : 200, event.action, index: event.index).encode(into: &responses.bytes)
        event.write(into: &responses.bytes, without: Self.keysPrefix)
        responses.bytes.append("\n")
        responses.finishMessage(waiter.ticket, from: start)
    }

    /// Part of every turn. The leader's time ends keys on all members. It is proposed only when some key is due, and etcd's interval
    /// (v2.md §4) lies between two proposals.
    mutating func expireV2Keys() {
        guard let next = state.v2.nextExpiration, next <= unixTime, leadership.nextV2Sweep <= now, maySweepV2 else { return }
        leadership.nextV2Sweep = now + Self.v2SweepInterval
        var request = Etcdserverpb.Request()
        request.id = proposals.nextID
        request.method = "SYNC"
        request.time = unixTime
        proposals.add(encoded: request.encoded(), for: noClient(.v2))
    }

    private static var v2SweepInterval: Interval { .milliseconds(500) }

    /// When the next key is due.
    var nextV2Sweep: Instant? {
        guard let next = state.v2.nextExpiration, maySweepV2 else { return nil }
        return max(leadership.nextV2Sweep, Instant(nanoseconds: saturatingDifference(next, monitors.unixOffset)))
    }

    // MARK: Clients that wait

    mutating func watchV2(_ request: Request, _ batch: RequestBatch, _ responses: ResponseBuilder) throws(CallError) {
        let message: V2Request
        do throws(WireError) { message = try V2Request(decoding: batch.block.span.subscripted(request.range)) } catch { throw .malformed(error) }
        if let problem = Self.problem(message.path) { return refuseV2(request.ticket, problem, responses) }
        try checkOutstanding(responses)
        do throws(V2Error) {
            if message.since > state.v2.index + 1, wasRewoundLately {
                throw V2Error(.eventIndexCleared, "the cluster was restored [\(state.v2.index)/\(message.since)]", index: state.v2.index)
            }
            let index = try state.v2.watch(
                V2Path(message.path), isRecursive: message.isRecursive, isStream: message.isStream, since: message.since,
                by: V2WatchClient(loop: batch.loop, ticket: request.ticket))
            let start = responses.bytes.count
            v2Answer(200, .get, index: index).encode(into: &responses.bytes)
            responses.finishStreamMessage(request.ticket, from: start, shared: nil)
            responses.audit?.end(request.ticket, code: 0)
        } catch {
            refuseV2(request.ticket, error, responses)
        }
    }

    /// Part of every turn. An event is written once, however many clients get it.
    mutating func deliverV2News(into effects: inout Effects) {
        if state.auth.isEnabled != monitors.isAuthKnownEnabled {
            monitors.isAuthKnownEnabled = state.auth.isEnabled
            state.v2.dismissWatchers()
        }
        guard state.v2.hasNews else { return }
        let news = state.v2.takeNews()
        let texts = news.events.map { event in
            var out = ByteBuffer()
            event.write(into: &out, without: Self.keysPrefix)
            out.append("\n")
            return Bytes(out.freeze())
        }
        for delivery in news.deliveries {
            let responses = effects.responses[Int(delivery.client.loop)]
            if let event = delivery.event {
                responses.finishStreamMessage(delivery.client.ticket, from: responses.bytes.count, shared: texts[event])
            }
            if delivery.isLast { responses.finishStream(delivery.client.ticket) }
        }
    }
}

extension ReplicatedState {
    func tellV2Statistics(_ request: Request, _ responses: ResponseBuilder) {
        let start = responses.bytes.count
        v2.writeStatistics(into: &responses.bytes)
        responses.finishMessage(request.ticket, from: start)
    }
}
