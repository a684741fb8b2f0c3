import EtcdBase
import EtcdSystem
import Synchronization

/// Threads for slow work that clients ask for, such as checking a password. They keep it away from the client loops,
/// which serve others meanwhile, and from the background thread, on whose commits writes depend.
///
/// The queue is bounded: what does not fit is refused at once, so that a flood of such requests costs the others nothing. A thread
/// starts when a job finds none idle.
package final class ClientWorker: Sendable {
    private struct State {
        var waiting: Queue<@Sendable () -> Void> = Queue()
        /// Jobs that wait or run.
        var count: Int = 0
        var threads: Int = 0
        var idle: [Waker] = []
    }

    private let state: Mutex<State> = Mutex(State())
    private let drained: Waker = .init()
    private let name: String
    private let threadsMax: Int
    private let queueMax: Int

    package init(name: String = "client-worker", threads: Int = 1, queueMax: Int) {
        (self.name, threadsMax, self.queueMax) = (name, threads, queueMax)
    }

    /// Has `job` begin after those before it; it posts its result to whichever loop waits. False when too many wait already.
    package func submit(_ job: @escaping @Sendable () -> Void) -> Bool {
        var idle: Waker?
        defer { idle?.wake() }
        return state.withLock { state in
            guard state.count < queueMax else { return false }
            idle = state.idle.popLast()
            if idle == nil, state.threads < threadsMax, let thread = try? Thread.start(name: name, { [self] in run() }) {
                thread.detach()
                state.threads += 1
            }
            guard state.threads > 0 else { return false }
            state.waiting.append(job)
            state.count += 1
            return true
        }
    }

    private func run() {
        Thread.setComputesLong(true)
        let waker = Waker()
        while true {
            guard let job = next(waker) else {
                _ = waker.park(until: nil)
                continue
            }
            job()
            state.withLock { $0.count -= 1 }
            drained.wake()
        }
    }

    private func next(_ waker: Waker) -> (@Sendable () -> Void)? {
        state.withLock { state in
            state.idle.removeAll { $0 === waker }
            if state.waiting.isEmpty { state.idle.append(waker) }
            return state.waiting.popFirst()
        }
    }

    /// Returns when no job waits or runs. For one thread at a time.
    package func drain() { while state.withLock({ $0.count > 0 }) { _ = drained.park(until: nil) } }
}
