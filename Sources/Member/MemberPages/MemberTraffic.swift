import EtcdBase
import EtcdSystem
import Raft
import Synchronization

/// What members have sent to each other, for `/v2/stats`. Written by the peer thread, once for each batch of messages.
package final class MemberTraffic: Sendable {
    /// How long another member takes to answer, in milliseconds.
    struct Latency {
        var current = 0.0
        var minimum = Double.infinity
        var maximum = 0.0
        var sum = 0.0
        var sumOfSquares = 0.0
        var successes: UInt64 = 0
        var failures: UInt64 = 0

        var average: Double { successes == 0 ? 0 : sum / Double(successes) }
        var deviation: Double { successes == 0 ? 0 : max(0, sumOfSquares / Double(successes) - average * average).squareRoot() }
    }

    /// Nanoseconds since 1970.
    let startedAt = Clock.wallNanoseconds
    private let leaderSince = Atomic(Clock.wallNanoseconds)
    private let appendsSent = Atomic<UInt64>(0)
    private let appendsReceived = Atomic<UInt64>(0)
    private let latencies = Mutex<[MemberID: Latency]>([:])

    package init() {}

    package func sent(_ messages: [Message]) { Self.count(messages, in: appendsSent) }
    package func received(_ messages: [Message]) { Self.count(messages, in: appendsReceived) }

    private static func count(_ messages: [Message], in counter: borrowing Atomic<UInt64>) {
        var count: UInt64 = 0
        for message in messages where message.kind == .append { count += 1 }
        if count > 0 { counter.wrappingAdd(count, ordering: .relaxed) }
    }

    package func measured(_ id: MemberID, roundTrip: Interval?) {
        latencies.withLock { all in
            guard let roundTrip else { return all[id, default: Latency()].failures += 1 }
            let milliseconds = roundTrip.seconds * 1000
            var latency = all[id] ?? Latency()
            latency.current = milliseconds
            latency.minimum = min(latency.minimum, milliseconds)
            latency.maximum = max(latency.maximum, milliseconds)
            latency.sum += milliseconds
            latency.sumOfSquares += milliseconds * milliseconds
            latency.successes += 1
            all[id] = latency
        }
    }

    package func leaderChanged() { leaderSince.store(Clock.wallNanoseconds, ordering: .relaxed) }

    var ledSince: Int64 { leaderSince.load(ordering: .relaxed) }
    var sentCount: UInt64 { appendsSent.load(ordering: .relaxed) }
    var receivedCount: UInt64 { appendsReceived.load(ordering: .relaxed) }
    func latency(of id: MemberID) -> Latency { latencies.withLock { $0[id] } ?? Latency() }
}
