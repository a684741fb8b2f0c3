import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// Finds out what became of a write whose member is gone, by asking the other members one after the other (ARCHITECTURE §5.4). Loop's thread.
final class CallInquiry: GRPCClientCallHandler, TimerHandler {
    private let channel: Channel
    private let head: GRPCRequestHead
    private let tracked: TrackedCall
    private let deadline: Instant
    /// Until then it waits for a member to ask. A connection that broke is back sooner.
    private let waitsUntil: Instant
    /// Called once, unless the inquiry is cancelled, with the connection of the member that knew; with nil if none did.
    private var done: ((CallOutcome, GRPCClientConnection?) -> Void)?
    private var asked: [GRPCClientConnection]
    private(set) var call: GRPCClientCall?
    private var answer: Bytes?
    private var timer = TimerID.none

    init(
        _ channel: Channel, _ head: GRPCRequestHead, about tracked: TrackedCall, lostOn connection: GRPCClientConnection, deadline: Instant,
        _ done: @escaping (CallOutcome, GRPCClientConnection?) -> Void
    ) {
        self.channel = channel
        self.head = head
        self.tracked = tracked
        self.deadline = deadline
        self.done = done
        waitsUntil = channel.loop.now + .milliseconds(300) + channel.connectAllowance
        asked = [connection]
    }

    /// A member that says this has waited for a leader or a quorum already. Another would only wait again.
    static func hasWaitedForCluster(_ status: GRPCStatus) -> Bool {
        status.message.hasPrefix(GRPCError.timeout.text) || status.message == GRPCError.noLeader.text
    }

    /// Not at once: the member's other calls are ending too.
    func start() { timer = channel.loop.schedule(channel.loop.now + .milliseconds(1), self) }

    func cancel() {
        done = nil
        channel.loop.cancel(timer)
        call?.cancel()
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        guard now < deadline else { return finish(.unknown, nil) }
        guard let (connection, _) = channel.nextMember(except: asked) else {
            guard now < waitsUntil else { return finish(.unknown, nil) }
            timer = channel.loop.schedule(now + .milliseconds(10), self)
            return
        }
        asked.append(connection)
        let call = GRPCClientCall(head, deadline: deadline, self)
        (self.call, answer) = (call, nil)
        call.send(tracked.inquiry)
        call.closeSend()
        if !connection.start(call) { call.end(GRPCStatus(code: GRPCCode.unavailable, message: "", mayHaveRun: false)) }
    }

    func received(_ message: Bytes, on call: GRPCClientCall) { answer = message }

    func ended(_ status: GRPCStatus, on call: GRPCClientCall) {
        self.call = nil
        guard !Self.hasWaitedForCluster(status) else { return finish(.unknown, nil) }
        let outcome = status.isOK ? answer.map(CallOutcome.init(decoding:)) ?? .unknown : .unknown
        // A member that has started lately knows less than the others.
        if outcome == .unknown { start() } else { finish(outcome, call.connection) }
    }

    private func finish(_ outcome: CallOutcome, _ connection: GRPCClientConnection?) { done.take()?(outcome, connection) }
}
