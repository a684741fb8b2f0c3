import EtcdBase
import EtcdSystem
import Synchronization

/// Calls that have ended and wait to be sent to a collector. Bounded: what does not fit is counted and dropped. Any thread may use it.
package final class SpanQueue: Sendable {
    private let spans = Mutex<[CallSpan]>([])
    private let droppedCount = Atomic<UInt64>(0)
    private let countMax: Int
    /// Wakes the thread that sends them when the first one comes.
    package let waker: Waker

    package init(countMax: Int = 8192, waker: Waker = Waker()) {
        self.countMax = countMax
        self.waker = waker
    }

    package var dropped: UInt64 { droppedCount.load(ordering: .relaxed) }

    package func drop(_ count: Int) { droppedCount.wrappingAdd(UInt64(count), ordering: .relaxed) }

    func add(_ span: CallSpan) {
        let count = spans.withLock { spans in
            if spans.count < countMax { spans.append(span) } else { drop(1) }
            return spans.count
        }
        if count == 1 { waker.wake() }
    }

    /// The oldest ones, at most `count`.
    package func take(_ count: Int) -> [CallSpan] {
        spans.withLock { spans in
            let taken = Array(spans.prefix(count))
            spans.removeFirst(taken.count)
            return taken
        }
    }
}

/// Decides which gRPC calls of one server are traced. Loop's thread.
///
/// A client that traces its own work decides itself; of the other calls a share is taken, by the trace's id, as OpenTelemetry's sampler
/// does it.
package final class CallTracer {
    private let queue: SpanQueue
    private var random: RandomSource
    /// Traces whose id, without its last bit, is below this are taken.
    private let bound: UInt64

    package init(_ queue: SpanQueue, samplesPerMillion: Int, seed: UInt64) {
        self.queue = queue
        random = RandomSource(seed: seed)
        bound = UInt64(Double(samplesPerMillion) / 1_000_000 * Double(UInt64(1) << 63))
    }

    /// Nil: the call is not traced.
    func begin(_ parent: TraceParent?) -> TraceContext? {
        if let parent {
            guard parent.isSampled else { return nil }
            return TraceContext(traceHigh: parent.traceHigh, traceLow: parent.traceLow, span: id(), parent: parent.span)
        }
        guard bound > 0 else { return nil }
        let low = id()
        return low >> 1 < bound ? TraceContext(traceHigh: id(), traceLow: low, span: id(), parent: 0) : nil
    }

    func end(_ span: CallSpan) { queue.add(span) }

    /// Zero is no id.
    private func id() -> UInt64 { max(1, random.next()) }
}

/// What a server does for a call whose time or trace is wanted.
extension HTTPServer {
    func beginFollowing(_ stream: ServerStream) {
        stream.servedAt = loop.now
        guard let tracer else { return }
        stream.trace = tracer.begin(stream.head.traceParent)
    }

    func endFollowing(_ stream: ServerStream, code: Int) {
        if calls.isTiming { calls.took(loop.now - stream.servedAt, stream.method) }
        guard let tracer, let context = stream.trace else { return }
        stream.trace = nil
        // The loop's time stands still within a turn, and a call that is refused at once takes no longer than that.
        let duration = Clock.now - stream.servedAt
        tracer.end(
            CallSpan(
                context: context, method: stream.method, code: code, begin: Clock.wallNanoseconds - duration.nanoseconds, duration: duration,
                client: stream.connection?.address ?? Bytes()))
    }
}

extension RequestHead {
    /// Looked for only when calls are traced.
    var traceParent: TraceParent? {
        for field in fields where span(field.name).equals("traceparent") { return TraceParent(span(field.value)) }
        return nil
    }
}
