import EtcdBase
import EtcdSystem
import EtcdWire
import Replica

/// Writes down what took long, in the words for which operators search etcd's log, and not more often than a log can bear. One for each
/// thread that writes.
struct SlowLog {
    private let logger: Logger
    private let metrics: MemberMetrics
    private var requests = LogLimiter()
    private var calls = LogLimiter()
    private var heartbeats = LogLimiter()

    init(_ logger: Logger, _ metrics: MemberMetrics) { (self.logger, self.metrics) = (logger, metrics) }

    /// `what` follows the member's name. The count includes those that the log has left out.
    private func mark(_ what: String, _ detail: String, took: Interval, leftOut: Int) {
        let text: String = "\(TimelineEvent.member(metrics.memberID.rawValue)) \(what)"
        var event = TimelineEvent(.slowRequest, .warning, text, detail: detail, milliseconds: took.milliseconds)
        event.count += Int64(leftOut)
        metrics.timeline.note(event)
    }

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
        let request: String = "\(slow.kind.name) \(RequestText.describe(slow.kind, slow.message))"
        mark("was kept busy by an expensive request", request, took: slow.took, leftOut: leftOut)
        logger.warn(
            "apply request took too long",
            [
                "took": .interval(slow.took), "expected-duration": .interval(expected), "prefix": .string(prefix),
                "request": .string(request), "response": .string(response),
                "requests-applied-together": .uint(slow.together), "further-ones-not-logged": .int(leftOut),
            ])
    }

    /// `address`: the client's.
    mutating func note(_ call: SlowCall, from address: Bytes, now: Instant) {
        guard let leftOut = calls.admit(now: now) else { return }
        let name = call.method.served?.path
        let content: String = RequestText.describe(call: call.method, call.message)
        let words: [String] = [call.method.served?.name ?? "\(call.method)", content, "from", address.string]
        mark("was slow to answer a request", words.filter { !$0.isEmpty }.joined(separator: " "), took: call.took, leftOut: leftOut)
        logger.warn(
            "request stats",
            [
                "time spent": .interval(call.took), "remote": .string(address.string), "response type": .string(name ?? "\(call.method)"),
                "request size": .int(call.message.count), "response size": .int(call.answerBytes),
                "request content": .string(content), "further-ones-not-logged": .int(leftOut),
            ])
    }

    mutating func note(lateHeartbeat: Interval, interval: Interval, now: Instant) {
        guard let leftOut = heartbeats.admit(now: now) else { return }
        mark("sent a heartbeat late, for lack of processor time or memory", "", took: lateHeartbeat, leftOut: leftOut)
        logger.warn(
            "leader failed to send out heartbeat on time; this machine gives it too little processor time, or swaps its memory out",
            [
                "heartbeat-interval": .interval(interval), "expected-duration": .interval(interval.scaled(by: 2)),
                "exceeded-duration": .interval(lateHeartbeat), "further-ones-not-logged": .int(leftOut),
            ])
    }
}
