import EtcdPlatform
import Synchronization

/// A thread for slow computations that clients ask for, such as checking a password. It keeps them away from the client loops,
/// which serve others meanwhile, and from the background thread, on whose commits writes depend.
///
/// The queue is bounded: what does not fit is refused at once, so that a flood of such requests costs the others nothing. The thread
/// starts with the first job.
package final class ClientWorker: Sendable {
    private enum Work: Sendable {
        case job(@Sendable () -> Void)
        case stop
    }

    private let inbox = Inbox<Work>()
    private let queueMax: Int
    private let queued = Atomic(0)
    private let thread = Mutex<Thread?>(nil)

    package init(queueMax: Int) { self.queueMax = queueMax }

    /// Has `job` run after those before it; it posts its result to whichever loop waits. False when too many wait already.
    package func submit(_ job: @escaping @Sendable () -> Void) -> Bool {
        guard queued.wrappingAdd(1, ordering: .relaxed).newValue <= queueMax, start() else {
            queued.wrappingSubtract(1, ordering: .relaxed)
            return false
        }
        inbox.post(.job(job))
        return true
    }

    private func start() -> Bool {
        thread.withLock { thread in
            if thread == nil { thread = try? Thread.start(name: "client-worker") { [self] in run() } }
            return thread != nil
        }
    }

    private func run() {
        var batch: [Work] = []
        while true {
            inbox.wait()
            inbox.drain(into: &batch)
            for work in batch {
                guard case .job(let job) = work else { return }
                job()
                queued.wrappingSubtract(1, ordering: .relaxed)
            }
            batch.removeAll(keepingCapacity: true)
        }
    }

    /// Returns when the jobs that were submitted before are done.
    package func stop() {
        inbox.post(.stop)
        thread.withLock { thread in
            thread?.join()
            thread = nil
        }
    }
}
