import EtcdBase
import EtcdHTTP
import EtcdPlatform
import EtcdWire
import Replica

/// Writes down what took long, in the words for which operators search etcd's log, and not more often than a log can bear. One for each
/// thread that writes.
struct SlowLog {
    private let logger: Logger
    private var requests = LogLimiter()
    private var calls = LogLimiter()
    private var heartbeats = LogLimiter()

    init(_ logger: Logger) { self.logger = logger }

    mutating func note(_ slow: SlowRequest, expected: Interval, now: Instant) {
        guard let leftOut = requests.admit(now: now) else { return }
        let prefix =
            switch slow.kind {
            case .range: "read-only range "
            case .readOnlyTxn: "read-only txn "
            case .applied: ""
            }
        var response = slow.answerKeys.map { "range_response_count:\($0) " } ?? ""
        if let bytes = slow.answerBytes { response += "size:\(bytes)" }
        if !slow.failure.isEmpty { response = "error:\(slow.failure)" }
        logger.warn(
            "apply request took too long",
            [
                "took": .interval(slow.took), "expected-duration": .interval(expected), "prefix": .string(prefix),
                "request": .string("\(slow.kind.name) \(RequestText.describe(slow.kind, slow.message))"), "response": .string(response),
                "requests-applied-together": .uint(slow.together), "further-ones-not-logged": .int(leftOut),
            ])
    }

    /// `address`: the client's.
    mutating func note(_ call: SlowCall, from address: Bytes, now: Instant) {
        guard let leftOut = calls.admit(now: now) else { return }
        let name = call.method.served?.path
        logger.warn(
            "request stats",
            [
                "time spent": .interval(call.took), "remote": .string(address.string), "response type": .string(name ?? "\(call.method)"),
                "request size": .int(call.message.count), "response size": .int(call.answerBytes),
                "request content": .string(RequestText.describe(call: call.method, call.message)), "further-ones-not-logged": .int(leftOut),
            ])
    }

    mutating func note(lateHeartbeat: Interval, interval: Interval, now: Instant) {
        guard let leftOut = heartbeats.admit(now: now) else { return }
        logger.warn(
            "leader failed to send out heartbeat on time; this machine gives it too little processor time, or swaps its memory out",
            [
                "heartbeat-interval": .interval(interval), "expected-duration": .interval(interval.scaled(by: 2)),
                "exceeded-duration": .interval(lateHeartbeat), "further-ones-not-logged": .int(leftOut),
            ])
    }
}
