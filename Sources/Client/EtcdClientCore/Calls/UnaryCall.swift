import EtcdBase
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// One request and its answer, over as many attempts as it takes and is safe.
///
/// Decides whether to try again: after "unavailable", if the request is repeatable or certainly had no effect, and after the
/// refusal of a token, with the next one. Every other outcome is the answer. Loop's thread.
package final class UnaryCall: GRPCClientCallHandler, TimerHandler {
    private let channel: Channel
    private let method: GRPCMethod
    private let request: Bytes
    private let deadline: Instant
    private let needsLeader: Bool
    private let isRepeatable: Bool
    private var done: ((Result<Bytes, GRPCStatus>) -> Void)?
    private var response: Bytes?
    private var call: GRPCClientCall?
    private var timer = TimerID.none
    private var attempt = 0
    /// Attempts that no server has processed. The first of them do not count as attempts.
    private var returns = 0
    /// Refusals by learners. They do not count for about half a second, or until no other member is left to be tried.
    private var refusals = 0
    private static let refusalsMin: Int = 8
    private var backoff = Backoff()
    private var earlierMayHaveRun = false
    /// The number of the token that the present attempt carries.
    private var tokenNumber = 0
    private var tokensReplaced = 0
    private var silenceTimer: SilenceTimer?
    /// After this time without progress the request is sent once more, by `twin`. The first answer counts.
    private var patience: Interval = .zero
    private var twinTimer: SilenceTimer?
    private var twin: UnaryCall?
    /// The call whose twin this is. Nothing else keeps it alive once it has yielded. The cycle ends when that call finishes.
    private var original: UnaryCall?
    /// The twin is not sent to a member that has the request already.
    private var needsAnotherMember: Bool = false
    /// The answer is on its way, however slowly.
    private(set) var hasAnswerBegun: Bool = false
    /// Where the same request is unanswered or was refused.
    fileprivate var avoided: [GRPCClientConnection] = []
    fileprivate var fields: GRPCMetadata?
    /// When the connection of the last attempt was made.
    private(set) var connectedAt: Instant = .distantFuture

    init(
        _ channel: Channel, _ method: GRPCMethod, _ request: Bytes, deadline: Instant, needsLeader: Bool, repeatable: Bool,
        _ done: @escaping (Result<Bytes, GRPCStatus>) -> Void
    ) {
        self.needsLeader = needsLeader
        isRepeatable = repeatable || method.isRepeatable
        self.channel = channel
        self.method = method
        self.request = request
        self.deadline = deadline
        self.done = done
    }

    func start() {
        // A call without any time must not slip through on a connection that is ready.
        guard Clock.now < deadline else {
            return failed(GRPCStatus(code: GRPCCode.deadlineExceeded, message: "context deadline exceeded", mayHaveRun: false), on: nil)
        }
        tokenNumber = channel.login.tokenNumber
        if method.needsUser, channel.login.mustSignInFirst { return replaceToken() }
        let head: GRPCRequestHead =
            if let fields { channel.head(method, needsLeader: needsLeader, adding: fields) } else { channel.head(method, needsLeader: needsLeader) }
        let call = GRPCClientCall(head, deadline: deadline, self)
        self.call = call
        call.send(request)
        if !method.staysOpen { call.closeSend() }
        if avoided.isEmpty { channel.start(call) } else { channel.start(call, avoiding: avoided) }
    }

    /// A member has the request, as far as this side knows.
    package var isAtMember: Bool { connection != nil }

    /// To that member.
    package var connection: GRPCClientConnection? { call?.connection ?? twin?.connection }

    /// For a read that is under way: without progress for this time, it is also sent to another member. One that is cut off from its peers
    /// answers probes, but no linearizable read. Only on a channel that leaves silent members.
    package func askAnotherMember(after patience: Interval) {
        guard done != nil, isRepeatable, twinTimer == nil, channel.configuration.silence != nil else { return }
        needsAnotherMember = true
        sendAgain(after: patience)
    }

    /// Ends it without calling `done`.
    package func cancel() {
        done = nil
        call?.cancel()
        channel.loop.cancel(timer)
        silenceTimer?.cancel()
        twinTimer?.cancel()
        twin.take()?.cancel()
    }

    package func began(_ metadata: GRPCMetadata, on call: GRPCClientCall) {
        guard !method.staysOpen else { return }
        hasAnswerBegun = true
        // The answer may be large, so it is downloaded from one member only.
        original?.yieldToTwin()
        guard let twin = twin.take() else { return }
        twin.cancel()
        sendAgain(after: patience)
    }

    private func yieldToTwin() {
        hasAnswerBegun = true
        channel.passOver(call?.connection)
        call.take()?.cancel()
        channel.loop.cancel(timer)
        original?.yieldToTwin()
    }

    package func received(_ message: Bytes, on call: GRPCClientCall) {
        response = message
        if needsLeader { channel.leaderOutage.end() }
        guard method.staysOpen else { return }
        call.closeSend()
        finish(.success(message))
    }

    package func ended(_ status: GRPCStatus, on call: GRPCClientCall) {
        self.call = nil
        guard done != nil else { return }
        connectedAt = call.connection?.readyAt ?? .distantFuture
        guard status.isOK else { return failed(status, on: call.connection) }
        guard let response else {
            return finish(.failure(GRPCStatus(code: GRPCCode.internal, message: "the server's answer has no message")))
        }
        finish(.success(response))
    }

    private func failed(_ status: GRPCStatus, on connection: GRPCClientConnection?) {
        response = nil
        hasAnswerBegun = false
        if status.message.hasPrefix("etcdserver: " + Advice.waitsWithoutData) { channel.waitReason = status.message }
        let cannotServe: Bool = status.code == GRPCCode.unavailable || status.message == GRPCError.notSupportedForLearner.text
        if !avoided.isEmpty, cannotServe, let connection, !avoided.contains(where: { $0 === connection }) {
            avoided.append(connection)
        }
        var status = status
        // The official etcd also says this of a promotion that it has forwarded to a leader which was then lost.
        if needsLeader, status.message == GRPCError.noLeader.text, method != .memberPromote {
            status.mayHaveRun = false
            // Every other endpoint is tried quickly once, because only this member may be cut off.
            let outage: Interval = channel.leaderOutage.noteRefusal(now: Clock.now)
            let hasTriedAllEndpoints: Bool = returns + attempt + 1 >= channel.links.count
            if hasTriedAllEndpoints { backoff.catchUp(withOutageOf: outage) }
        }
        guard !channel.isClosed else { return finish(.failure(status)) }
        if method.carriesToken, channel.login.canMend(status.message, after: tokensReplaced) { return replaceToken() }
        if !status.mayHaveRun, status.code == GRPCCode.unavailable, returns < 3 {
            returns += 1
            return pause()
        }
        if refusals < max(Self.refusalsMin, channel.links.count) || channel.isConnecting, Clock.now < deadline,
            mayAskAnother(after: status, connection)
        {
            refusals += 1
            return pause()
        }
        // Renewals are repeated through a whole outage, which would flood the log.
        if method != .leaseKeepAlive { channel.onAttemptFailed?(attempt, status) }
        guard RetryRule.repeatsRequest(after: status, isRepeatable: isRepeatable), Clock.now < deadline else { return finish(.failure(status)) }
        attempt += 1
        earlierMayHaveRun = earlierMayHaveRun || status.mayHaveRun
        pause()
    }

    /// A member without a leader refuses a write before it proposes it. Another one may have a leader, as when only a standby is cut off.
    private func mayAskAnother(after status: GRPCStatus, _ connection: GRPCClientConnection?) -> Bool {
        if channel.isRefusedByLearner(status, connection) { return true }
        guard status.message == GRPCError.noLeader.text, !needsLeader, !isRepeatable, method != .memberPromote else { return false }
        guard channel.configuration.endpoints.count > 1 else { return false }
        channel.passOver(connection)
        return true
    }

    private func replaceToken() {
        tokensReplaced += 1
        // The login may take longer than this call has time, because other calls wait for it too.
        if deadline != .distantFuture { timer = channel.loop.schedule(deadline, self) }
        channel.login.replaceToken(tokenNumber, deadline: deadline) { [self] failure in
            guard done != nil else { return }
            channel.loop.cancel(timer)
            if let failure, !failure.isPassing || Clock.now >= deadline { return finish(.failure(failure)) }
            if tokensReplaced == 1 { start() } else { pause() }
        }
    }

    private func pause() { timer = channel.loop.schedule(min(Clock.now + backoff.next(), deadline), self) }

    package func timerFired(_ tag: UInt64, now: Instant) { start() }

    // MARK: Silence

    /// A repeated attempt counts only when its answer has begun. Otherwise members that keep refusing the request would keep the call alive.
    private func progressAt() -> Instant? {
        let isFirstAttempt: Bool = attempt + returns + refusals == 0 && original == nil
        let own: Instant? = isFirstAttempt || hasAnswerBegun ? call?.progressAt() : nil
        return own ?? twin?.progressAt()
    }

    fileprivate func limitSilence(to limit: Interval) {
        silenceTimer = SilenceTimer(limit, on: channel.loop) { [self] in
            (progressAt(), connection?.allowance ?? channel.connectAllowance)
        } expire: { [self] in
            if let call { return call.timeOut() }
            failed(GRPCStatus(code: GRPCCode.deadlineExceeded, message: "context deadline exceeded", mayHaveRun: false), on: nil)
        }
    }

    fileprivate func sendAgain(after patience: Interval) {
        self.patience = patience
        guard Clock.now + patience < deadline else { return }
        twinTimer = SilenceTimer(patience, on: channel.loop) { [self] in
            (attempt == 0 ? call?.progressAt() : nil, connection?.allowance ?? .zero)
        } expire: { [self] in
            startTwin()
        }
    }

    private func startTwin() {
        guard let connection, !hasAnswerBegun, !needsAnotherMember || channel.member(besides: avoided + [connection]) != nil else {
            return sendAgain(after: patience)
        }
        earlierMayHaveRun = true
        let twin: UnaryCall = UnaryCall(channel, method, request, deadline: deadline, needsLeader: needsLeader, repeatable: true) { [weak self] in
            self?.takeFromTwin($0)
        }
        (twin.fields, twin.avoided, twin.needsAnotherMember) = (fields, avoided + [connection], needsAnotherMember)
        twin.original = self
        self.twin = twin
        twin.sendAgain(after: patience.scaled(by: 2))
        twin.start()
    }

    private func takeFromTwin(_ outcome: Result<Bytes, GRPCStatus>) {
        connectedAt = twin?.connectedAt ?? .distantFuture
        if case .success = outcome { channel.passOver(call?.connection) }
        finish(outcome)
    }

    private func finish(_ outcome: Result<Bytes, GRPCStatus>) {
        guard let done = done.take() else { return }
        if twinTimer != nil || silenceTimer != nil { cancel() }
        guard earlierMayHaveRun, case .failure(var status) = outcome else { return done(outcome) }
        status.mayHaveRun = true
        done(.failure(status))
    }
}

extension Channel {
    /// Sends a request; `done` is called once, unless the call is cancelled. With `needsLeader`, a member that has no leader refuses it
    /// before processing it, and the next one is asked. `repeatable`: the method may write, but this request does no harm the second time.
    ///
    /// `patience` is for a repeatable request that a member passes on to its leader, and that is lost if the leader is frozen. A channel that
    /// leaves silent members also sends it again after this time, which then doubles, and to another member if there is one. `fields` are added
    /// to the metadata. It is sent on one of the connections in `avoiding` only if there is no other.
    ///
    /// `silenceMax` is for a time limit that no user has chosen: the call times out only when it has made no progress for that long.
    @discardableResult
    package func unary(
        _ method: GRPCMethod, _ request: Bytes, deadline: Instant, silenceMax: Interval? = nil, needsLeader: Bool = false, repeatable: Bool = false,
        patience: Interval? = nil, fields: GRPCMetadata? = nil, avoiding: [GRPCClientConnection] = [],
        _ done: @escaping (Result<Bytes, GRPCStatus>) -> Void
    ) -> UnaryCall {
        let call = UnaryCall(self, method, request, deadline: deadline, needsLeader: needsLeader, repeatable: repeatable, done)
        if let patience, configuration.silence != nil, repeatable || method.isRepeatable { call.sendAgain(after: patience) }
        if let silenceMax { call.limitSilence(to: silenceMax) }
        (call.fields, call.avoided) = (fields, avoiding)
        call.start()
        return call
    }
}

extension WireMessage {
    /// The message with which a unary call has ended, or its error.
    package init(answer: Result<Bytes, GRPCStatus>) throws(ClientError) {
        switch answer {
        case .success(let bytes):
            do throws(WireError) { try self.init(decoding: bytes) } catch {
                throw ClientError(code: GRPCCode.internal, message: "malformed answer: \(error)")
            }
        case .failure(let status): throw ClientError(status)
        }
    }
}
