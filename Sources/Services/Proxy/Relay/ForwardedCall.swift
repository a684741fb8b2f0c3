import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// A unary call on its way to a member, over as many attempts as are safe.
///
/// Decides whether another member gets the request after a failure: if the first has certainly not processed it, or if it only reads.
/// A write that may have run is sent again only when a member has said that it has not and never will (`CallInquiry`). Its owner, the relay, gets
/// the outcome. Loop's thread.
final class ForwardedCall: GRPCClientCallHandler, TimerHandler {
    /// Who waits for the answer.
    enum Reader {
        case client(StreamHandle, host: Int)
        /// Number of a read in `SharedReads`.
        case shared(Int)
        /// A client's revocation, which `RevocationCheck` lets pass or not.
        case revocation(ForwardedCall, StreamHandle)
    }

    let method: GRPCMethod
    let reader: Reader
    let request: Bytes
    private let relay: GRPCRelay
    private let caller: CallerIdentity
    var deadline: Instant
    /// Of a shared read: the newest revision that any client had seen when it was sent.
    var revisionBefore: Int64 = 0
    private var call: GRPCClientCall?
    /// Under which the present attempt was sent, if its member tracks calls.
    private var tracked: TrackedCall?
    /// False once a member could not read the request in that form, or a change of users has overtaken it.
    private var mayTrack = true
    private var inquiry: CallInquiry?
    /// Each fence can cost a tracked call one attempt at each member.
    private var attemptsLeft = 50
    /// The request was sent again although its member's connection was intact.
    private var hasMoved: Bool = false
    private var answer: Bytes?
    /// How the answer that comes in parts reaches its client; nil before the first part.
    private var passage: Passage?
    /// Parts that the client does not get yet.
    private var gathered = ByteBuffer()
    /// With whom the relay counts them.
    var holder: (stream: StreamHandle, bytes: Int)?
    /// Part of the answer has gone to this client, so that nobody else can give it.
    private var isPartlyAnswered = false
    private var timer = TimerID.none
    /// Further attempts begin before that; nil before the first failure.
    private var backoff = Backoff(first: .milliseconds(10))
    private var retriesUntil: Instant?

    /// What a client gets of a long answer at a time.
    enum Passage { case parts, partsOfWholeFields, whole }

    /// Longer answers come in parts.
    private static let wholeBytesMax = 1 << 20
    /// A write of this size can itself silence a member, while it waits in a relay that hides its progress. It moves only once for that reason.
    private static let uploadBytesMin: Int = 64 << 10
    /// How long a call is tried again after its first failure.
    static let patience = Interval.seconds(5)

    init(_ relay: GRPCRelay, _ method: GRPCMethod, _ request: Bytes, of caller: CallerIdentity, deadline: Instant, for reader: Reader) {
        self.relay = relay
        self.method = method
        self.request = request
        self.caller = caller
        self.deadline = deadline
        self.reader = reader
    }

    /// The call is sent, for the first time or again.
    func start() {
        let call = GRPCClientCall(caller.head(method), deadline: deadline, self)
        self.call = call
        call.partsAboveBytes = Self.wholeBytesMax
        let isTrackable: Bool = method.isTrackable && mayTrack
        let member = relay.affinity?.nextMember() ?? (isTrackable ? relay.channel.nextMember() : nil)
        tracked = member.flatMap { !isTrackable || $0.callIndex == 0 ? nil : TrackedCall(id: relay.nextCallID(), after: $0.callIndex) }
        call.send(tracked?.message(toRun: request) ?? request)
        call.closeSend()
        if member?.connection.start(call) != true { relay.channel.start(call) }
    }

    /// Does not wait for a member that does not answer, has no leader or whose disk stalls. A write stays open there while others are asked for
    /// its outcome: they may not know it, and the member may only be slow.
    func leaveIfLeftOut() {
        let status = GRPCStatus(code: GRPCCode.unavailable, message: "the member does not answer, or has no leader")
        if let asking = inquiry?.call, relay.channel.isLeftOut(asking.connection) { return asking.end(status) }
        guard inquiry == nil, !isPartlyAnswered, let call, let connection = call.connection, relay.channel.isLeftOut(connection) else { return }
        let request = request
        if method.isRead(request.span) {
            // A read that would not be tried again is better off waiting.
            if relay.channel.loop.now < retriesUntil ?? .distantFuture { call.end(status) }
            return
        }
        let mayMove: Bool = !hasMoved || request.count < Self.uploadBytesMin
        if let tracked, mayMove { inquire(about: tracked, on: connection, otherwise: nil) }
    }

    /// Nobody waits for the answer any more.
    func cancel() {
        relay.channel.loop.cancel(timer)
        call?.cancel()
        call = nil
        inquiry.take()?.cancel()
    }

    /// The client has taken most of what it had got of a long answer.
    func resume() { call?.isPaused = false }

    func received(_ message: Bytes, on call: GRPCClientCall) { answer = message }

    func received(part: Bytes, of length: Int, isLast: Bool, on call: GRPCClientCall) {
        inquiry.take()?.cancel()
        let passage = self.passage ?? relay.passage(of: self, length: length)
        self.passage = passage
        switch passage {
        case .parts: pass(part, of: length, isLast: isLast, on: call)
        case .partsOfWholeFields:
            gathered.append(part.span)
            let fields = takeGathered(isLast ? gathered.count : Self.wholeFields(in: gathered.span))
            if !fields.isEmpty { pass(fields, of: length, isLast: isLast, on: call) }
        case .whole where length > relay.heldBytesMax:
            call.cancel()
            self.call = nil
            let text = "the proxy holds at most \(relay.heldBytesMax) bytes of such an answer, and it has \(length): ask for fewer keys at once"
            return failed(GRPCStatus(code: GRPCCode.resourceExhausted, message: text), at: nil)
        case .whole:
            if gathered.isEmpty { gathered.reserve(length) }
            gathered.append(part.span)
            if isLast { answer = takeGathered(length) }
        }
        relay.hold(gathered.count, of: self)
    }

    /// How many of the bytes belong to fields that have come completely.
    private static func wholeFields(in part: RawSpan) -> Int {
        var end = 0
        guard var cursor = try? FieldCursor(part) else { return end }
        while let tag = try? cursor.tag(part), (try? cursor.skip(part, tag)) != nil { end = cursor.position }
        return end
    }

    private func takeGathered(_ count: Int) -> Bytes {
        guard count > 0 else { return Bytes() }
        guard count < gathered.count else { return Bytes(gathered.freeze()) }
        let taken = Bytes(copying: gathered.span._extracting(unchecked: 0, count: count))
        var rest = ByteBuffer()
        rest.append(gathered.span._extracting(unchecked: count, count: gathered.count - count))
        gathered = rest
        return taken
    }

    private func pass(_ part: Bytes, of length: Int, isLast: Bool, on call: GRPCClientCall) {
        let isFirst = !isPartlyAnswered
        isPartlyAnswered = true
        if !relay.pass(part, of: length, isFirst: isFirst, isLast: isLast, self) { call.isPaused = true }
    }

    func ended(_ status: GRPCStatus, on call: GRPCClientCall) {
        self.call = nil
        inquiry.take()?.cancel()
        if isPartlyAnswered { return relay.endedParts(self, isWhole: status.isOK) }
        guard status.isOK else { return failed(status, at: call.connection) }
        guard let answer else {
            return relay.failed(self, GRPCStatus(code: GRPCCode.internal, message: "the member's answer has no message"))
        }
        self.answer = nil
        passage = nil
        relay.answered(self, answer, trailers: status.trailers)
    }

    private func failed(_ status: GRPCStatus, at connection: GRPCClientConnection?) {
        answer = nil
        passage = nil
        gathered = ByteBuffer()
        relay.hold(0, of: self)
        // Without a connection it has waited in vain for one, as long as calls may.
        guard let connection else { return relay.failed(self, status) }
        if tracked != nil, let index = TrackedCall.index(inRefusal: status.code, status.message) { return sendAnew(after: index, on: connection) }
        if tracked != nil, Self.isUnreadable(status) || status.message == GRPCError.authOldRevision.text { return sendUntracked() }
        if status.code == GRPCCode.unavailable { relay.affinity?.leave(connection) }
        guard mayRepeat(status, connection) else {
            guard let tracked, status.code == GRPCCode.unavailable, !CallInquiry.hasWaitedForCluster(status) else {
                return relay.failed(self, status)
            }
            return inquire(about: tracked, on: connection, otherwise: status)
        }
        let now = relay.channel.loop.now
        let limit = retriesUntil ?? now + Self.patience + relay.channel.connectAllowance
        retriesUntil = limit
        guard now < min(limit, deadline) else { return relay.failed(self, status) }
        // The next attempt goes to another member if there is one, and that may need a moment.
        timer = relay.channel.loop.schedule(now + backoff.next(), self)
    }

    /// What a member, or a read-only proxy, says that does not know the form of a tracked call.
    private static func isUnreadable(_ status: GRPCStatus) -> Bool {
        status.code == GRPCCode.internal && status.message.hasPrefix(GRPCRelay.unreadableText)
            || status.code == GRPCCode.permissionDenied && status.message.hasPrefix(GRPCRelay.readOnlyText)
    }

    /// The last attempt had no effect. A member itself repeats a write that a change of users overtakes, but only an untracked one.
    private func sendUntracked() {
        mayTrack = false
        start()
    }

    /// It is certain that the last attempt was not run.
    private func sendAnew(after index: UInt64, on connection: GRPCClientConnection) {
        relay.channel.note(callIndex: index, on: connection)
        attemptsLeft -= 1
        guard attemptsLeft > 0 else { return relay.failed(self, GRPCStatus(code: GRPCCode.unavailable, message: GRPCError.timeout.text)) }
        timer = relay.channel.loop.schedule(relay.channel.loop.now + .milliseconds(1), self)
    }

    /// `failure`: what the client gets if no member knows. Nil: the call is still open, and is waited for then.
    private func inquire(about tracked: TrackedCall, on connection: GRPCClientConnection, otherwise failure: GRPCStatus?) {
        inquiry = CallInquiry(relay.channel, caller.head(method), about: tracked, lostOn: connection, deadline: deadline) { [self] outcome, teller in
            inquiry = nil
            guard let teller else {
                if let failure { relay.failed(self, failure) }
                return
            }
            hasMoved = hasMoved || call != nil
            call.take()?.cancel()
            answer = nil
            relay.metrics.recoveredCalls.add()
            switch outcome {
            case .answered(let response): relay.answered(self, response, trailers: [:])
            case .failed(_, let text) where text == GRPCError.authOldRevision.text: sendUntracked()
            case .failed(let code, let text): relay.failed(self, GRPCStatus(code: code, message: text))
            case .notRun(let index): sendAnew(after: index, on: teller)
            case .unknown: preconditionFailure("a member that does not know is not the teller")
            }
        }
        inquiry?.start()
    }

    private func mayRepeat(_ status: GRPCStatus, _ connection: GRPCClientConnection) -> Bool {
        if relay.channel.isRefusedByLearner(status, connection) { return true }
        let hasOnlyLearner: Bool = status.message == GRPCError.notSupportedForLearner.text
        guard status.code == GRPCCode.unavailable, !hasOnlyLearner else { return false }
        let request = request
        return !status.mayHaveRun || method.isRead(request.span)
    }

    func timerFired(_ tag: UInt64, now: Instant) { start() }
}
