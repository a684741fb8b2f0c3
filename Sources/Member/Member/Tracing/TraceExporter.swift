import EtcdBase
import EtcdHTTP
import EtcdSystem
import MemberFlags
import Synchronization

/// Sends traced calls to a collector, on a thread of its own (`--enable-distributed-tracing`).
///
/// No call waits for it. While the collector does not answer, calls gather in the bounded queue and are then dropped and counted; the log says
/// once that it is away, and once that it is back.
final class TraceExporter: Sendable {
    private let settings: EtcdConfiguration.Tracing
    private let queue = SpanQueue()
    /// When `run` has to return, as an `Instant`'s nanoseconds.
    private let end = Atomic(Int64.max)
    private let logger: Logger

    private static let batchMax = 512
    /// Calls gather so long, so that a busy member sends few requests.
    private static let pause = Interval.seconds(1)
    private static let retryPause = Interval.seconds(5)

    init(_ settings: EtcdConfiguration.Tracing, metrics: MetricsRegistry, logger: Logger) {
        self.settings = settings
        self.logger = logger
        metrics.sampled(
            "etcd_swift_tracing_dropped_spans_total", help: "Traced calls that were not delivered to a collector.", isCounter: true
        ) { [queue] in Double(queue.dropped) }
        logger.info(
            "distributed tracing enabled",
            ["address": .string(HostAndPort(settings.host, settings.port).description), "sampling-rate": .int(settings.samplesPerMillion)])
    }

    /// One for each client loop.
    func makeTracer() -> CallTracer { CallTracer(queue, samplesPerMillion: settings.samplesPerMillion, seed: Entropy.number()) }

    /// `run` sends what it can within two seconds, and returns.
    func stop() {
        end.store((Clock.now + .seconds(2)).nanoseconds, ordering: .sequentiallyConsistent)
        queue.waker.wake()
    }

    private var isStopping: Bool { end.load(ordering: .sequentiallyConsistent) != .max }

    func run() {
        let encoding = TraceEncoding(settings)
        var link: CollectorLink?
        var isAway = false
        while true {
            let spans = queue.take(Self.batchMax)
            if spans.isEmpty {
                if isStopping { return }
                queue.waker.park()
                sleep(Self.pause)
                continue
            }
            let request = encoding.request(spans)
            while true {
                let isLast = isStopping
                let patience = Clock.now + .seconds(10)
                link = link ?? CollectorLink(settings)
                let failure =
                    link?.send(request) { min(patience, Instant(nanoseconds: end.load(ordering: .sequentiallyConsistent))) }
                    ?? .refused("no descriptors left")
                if case .none = failure {
                    if isAway { logger.info("the trace collector answers again", ["dropped-spans": .uint(queue.dropped)]) }
                    isAway = false
                    break
                }
                if !isAway { logger.warn("the trace collector does not answer; traces are dropped until it does", ["error": .string(failure.text)]) }
                isAway = true
                // What it has refused it would refuse again.
                let isOver = if case .refused = failure { true } else { false }
                if isLast || isOver {
                    queue.drop(spans.count)
                    if isLast { return }
                    break
                }
                sleep(Self.retryPause)
            }
        }
    }

    /// Returns early when the member stops.
    private func sleep(_ time: Interval) {
        let end = Clock.now + time
        while Clock.now < end, !isStopping { queue.waker.park(until: end) }
    }
}
