import CEtcdNGHTTP2
import EtcdBase
import EtcdSystem

/// Spreads the resets that a client sends on one connection.
///
/// Servers close a connection on which very many come at once, and all other calls on it fail then. A proxy gives up thousands of calls
/// together when the cluster pauses and its clients' deadlines pass. Loop's thread.
@safe
final class PacedResets: TimerHandler {
    private let limits: GRPCClientLimits
    private unowned let session: HTTP2ClientSession
    private let loop: EventLoop
    /// So many may still be sent at once.
    private var allowance: Int
    private var filledAt: Instant
    /// Streams to be reset later, unless the server ends them before. The first `done` are over.
    private var waiting: [(stream: Int32, code: nghttp2_error_code)] = []
    private var done = 0
    private var timer = TimerID.none
    private var isStopped = false

    private static let pause = Interval.milliseconds(50)

    init(_ session: HTTP2ClientSession, _ loop: EventLoop, _ limits: GRPCClientLimits) {
        self.session = session
        self.loop = loop
        self.limits = limits
        allowance = limits.resetBurst
        filledAt = loop.now
    }

    func add(_ stream: Int32, _ code: nghttp2_error_code) {
        guard !isStopped else { return }
        // nghttp2 then drops the request, and the server learns nothing of it.
        guard session.isOpen(stream) else { return session.sendReset(stream, code) }
        if allowance < limits.resetBurst { fill(loop.now) } else { filledAt = loop.now }
        guard allowance == 0 || !waiting.isEmpty else {
            allowance -= 1
            return session.sendReset(stream, code)
        }
        waiting.append((stream, code))
        if waiting.count == 1 { timer = loop.schedule(loop.now + Self.pause, self) }
    }

    /// The connection has ended.
    func stop() {
        isStopped = true
        loop.cancel(timer)
    }

    private func fill(_ now: Instant) {
        let earned = Int(clamping: (now - filledAt).milliseconds * Int64(limits.resetsPerSecond) / 1000)
        guard earned > 0 else { return }
        allowance = min(limits.resetBurst, allowance + earned)
        filledAt = now
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        fill(now)
        while allowance > 0, done < waiting.count {
            let (stream, code) = waiting[done]
            done += 1
            guard session.isOpen(stream) else { continue }
            allowance -= 1
            session.sendReset(stream, code)
        }
        guard done < waiting.count else {
            waiting = []
            done = 0
            return
        }
        timer = loop.schedule(now + Self.pause, self)
    }
}
