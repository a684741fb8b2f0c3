import EtcdBase
import Synchronization

/// Writes the lines of one output on a thread of its own, so that an output which takes nothing holds up nobody: a full pipe, a stalled disk.
///
/// Whoever logs waits a moment for its line. So the line is usually written before anything else happens, a crash too. Nobody waits while the output is
/// behind, and lines for which the queue has no room are dropped and counted. Any thread may use it.
final class LogQueue: Sendable {
    private enum Work {
        case line(Bytes, LogLevel)
        case reopen(onFailure: @Sendable (FileError) -> Void)
        /// Nothing: somebody waits until all before it is written.
        case mark
    }

    private struct State {
        var waiting: [(work: Work, caller: Waker?)] = []
        var bytes = 0
        /// Since the last line that said so.
        var dropped = 0
        /// A caller has waited in vain, and the queue has not been empty since.
        var isBehind = false
        /// How long callers may still wait before `periodEnd`.
        var patience = Interval.zero
        var periodEnd = Instant(nanoseconds: 0)
    }

    /// Lines of this process that were dropped, or that an output has refused.
    static let droppedLines = Atomic<UInt64>(0)
    private static let bytesMax = 1 << 20
    private static let patiencePerSecond = Interval.milliseconds(50)

    private let output: LogOutput
    private let format: LogFormat
    private let state = Mutex(State())
    private let waker = Waker()

    init(_ output: LogOutput, _ format: LogFormat) throws(SystemError) {
        self.output = output
        self.format = format
        try Thread.start(name: "log-output", stackBytes: 256 << 10) { [self] in run() }.detach()
    }

    func write(_ line: RawSpan, _ level: LogLevel) { submit(.line(Bytes(copying: line), level), bytes: line.byteCount) }

    func reopen(onFailure: @escaping @Sendable (FileError) -> Void) { submit(.reopen(onFailure: onFailure), bytes: 1) }

    /// Returns when all that came before is written, or at `deadline`.
    func flush(until deadline: Instant) {
        let caller = Waker()
        state.withLock { $0.waiting.append((.mark, caller)) }
        waker.wake()
        caller.park(until: deadline)
    }

    private func submit(_ work: Work, bytes: Int) {
        let (caller, began) = (Waker(), Clock.now)
        let patience = state.withLock { state -> Interval in
            guard state.bytes < Self.bytesMax else {
                state.dropped += 1
                Self.droppedLines.wrappingAdd(1, ordering: .relaxed)
                return .zero
            }
            if state.periodEnd <= began { (state.patience, state.periodEnd) = (Self.patiencePerSecond, began + .seconds(1)) }
            let patience = state.isBehind ? .zero : state.patience
            state.waiting.append((work, patience > .zero ? caller : nil))
            state.bytes += bytes
            return patience
        }
        waker.wake()
        guard patience > .zero else { return }
        let isWritten = caller.park(until: began + patience)
        let waited = Clock.now - began
        state.withLock { state in
            state.patience = state.patience - waited
            if !isWritten, state.bytes > 0 { state.isBehind = true }
        }
    }

    // MARK: Its own thread

    private func run() {
        while true {
            let (batch, bytes) = state.withLock { state in
                defer { state.waiting = [] }
                return (state.waiting, state.bytes)
            }
            for (work, caller) in batch {
                carryOut(work)
                caller?.wake()
            }
            let (dropped, isEmpty) = state.withLock { state in
                state.bytes -= bytes
                if state.waiting.isEmpty { state.isBehind = false }
                defer { state.dropped = 0 }
                return (state.dropped, state.waiting.isEmpty)
            }
            if dropped > 0 { tell(dropped: dropped) }
            if isEmpty { waker.park() }
        }
    }

    private func carryOut(_ work: Work) {
        switch work {
        case .line(let line, let level):
            if !output.write(line.span, level) { Self.droppedLines.wrappingAdd(1, ordering: .relaxed) }
        case .reopen(let onFailure):
            guard case .file(let file) = output else { return }
            do throws(FileError) { try file.reopen() } catch { onFailure(error) }
        case .mark: break
        }
    }

    private func tell(dropped: Int) {
        var text = ByteBuffer(capacity: 256)
        let line = LogLine(
            level: .warn, message: "dropped log lines, because this output did not accept them", fields: ["lines": .int(dropped)], file: #fileID,
            line: #line)
        format.append(line, microseconds: Clock.wallNanoseconds / 1000, to: &text)
        output.write(text.span, .warn)
    }
}

/// The queues of a logger and its copies: one for each output, or none while those who log write themselves.
final class LogQueues: Sendable {
    private let started = Mutex<[LogQueue]>([])

    var all: [LogQueue] { started.withLock { $0 } }

    /// Without threads for all outputs it stays as it was.
    func start(_ outputs: [LogOutput], _ format: LogFormat) {
        started.withLock { queues in
            guard queues.isEmpty else { return }
            queues = (try? outputs.map { output throws(SystemError) in try LogQueue(output, format) }) ?? []
        }
    }

    /// At the end of the process, which an output that takes nothing must not prevent.
    func flush() {
        let deadline = Clock.now + .seconds(2)
        for queue in all { queue.flush(until: deadline) }
    }
}
