import Doctor
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// The polls of one address of the observer's survey, and their latest answers. The observer's thread.
final class MemberAddress {
    /// A request that is made again and again, but not twice at a time.
    final class Poll {
        private(set) var isRunning = false
        /// The last one has timed out, so nobody waits for the next.
        private(set) var isLate = false
        /// Until then, answers to the page wait for it.
        private(set) var awaitedUntil = Instant.never

        private static let wait = Interval.milliseconds(800)

        /// False if it runs already.
        func begin() -> Bool {
            guard !isRunning else { return false }
            isRunning = true
            if !isLate { awaitedUntil = Clock.now + Self.wait }
            return true
        }

        func end(isLate: Bool) { (isRunning, self.isLate, awaitedUntil) = (false, isLate, .never) }
    }

    let surveyed: SurveyAddress
    var endpoint: Endpoint { surveyed.endpoint }
    var channel: Channel { surveyed.channel }
    let (metricsPoll, readPoll, statusPoll) = (Poll(), Poll(), Poll())
    var wasPolled = false
    /// Only the member that has answered last is reached through this address.
    var reading: MemberReading? { didSet { surveyed.members = reading.map { [$0.id] } ?? [] } }
    /// Why there is no reading.
    var failure = "no answer yet"
    /// Something answers, but not with metrics: a member may serve only gRPC here.
    var lacksMetrics = false
    var statusDueAt = Instant.never
    /// From the last status of a Go member. Before 3.7 its metrics have no alarms.
    var alarms: [String] = []
    /// Whether the last linearizable read has succeeded; nil: none could be made.
    var isConfirmed: Bool?

    init(_ surveyed: SurveyAddress) { self.surveyed = surveyed }

    func forget() { (reading, isConfirmed, wasPolled) = (nil, nil, false) }
}

/// One attempt of a unary call with metadata of its own. `UnaryCall` takes the token from its channel, which all callers share here.
final class SingleCall: GRPCClientCallHandler {
    private let done: (Result<Bytes, GRPCStatus>) -> Void
    private var response = Bytes()

    static func start(
        _ head: GRPCRequestHead, _ request: Bytes, on channel: Channel, silenceMax: Interval, _ done: @escaping (Result<Bytes, GRPCStatus>) -> Void
    ) {
        let call = GRPCClientCall(head, deadline: .distantFuture, SingleCall(done))
        _ = call.send(request)
        call.closeSend()
        channel.start(call)
        call.limitSilence(to: silenceMax, on: channel.loop)
    }

    private init(_ done: @escaping (Result<Bytes, GRPCStatus>) -> Void) { self.done = done }

    func received(_ message: Bytes, on call: GRPCClientCall) { response = message }
    func ended(_ status: GRPCStatus, on call: GRPCClientCall) { done(status.isOK ? .success(response) : .failure(status)) }
}

extension Instant {
    /// Before all other instants, for what has not happened yet.
    static var never: Instant { Instant(nanoseconds: .min) }
}
