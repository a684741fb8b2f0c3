import EtcdSystem
import Synchronization

/// Work for a client's loop, from any thread. What it has accepted is carried out.
final class JobQueue: Sendable {
    typealias Job = @Sendable (ClientEngine) -> Void

    /// Keeps the loop from being released while another thread takes its turn. Unchecked, because nothing of the loop is used through it.
    private struct Running: @unchecked Sendable {
        let loop: EventLoop
    }

    private let state: Mutex<(running: Running?, jobs: [Job])>
    private let waker: Waker
    /// No call is under way, so that there is none with whose request a new one could be written together.
    let isQuiet = Atomic(true)

    init(_ loop: EventLoop) {
        state = Mutex((Running(loop: loop), []))
        waker = loop.waker
    }

    /// False: the loop has stopped.
    @discardableResult
    func post(_ job: @escaping Job) -> Bool {
        guard add(job) != nil else { return false }
        waker.wake()
        return true
    }

    /// Like `post`, but the calling thread does the job itself if the loop is idle, which saves waking that. It must hold no lock.
    func submit(_ job: @escaping Job) -> Bool {
        guard let running = add(job) else { return false }
        withExtendedLifetime(running) { if isQuiet.load(ordering: .relaxed) { waker.help() } else { waker.wake() } }
        return true
    }

    private func add(_ job: @escaping Job) -> Running? {
        state.withLock { state in
            if state.running != nil { state.jobs.append(job) }
            return state.running
        }
    }

    func take(isLast: Bool = false) -> [Job] {
        state.withLock { state in
            if isLast { state.running = nil }
            defer { state.jobs = [] }
            return state.jobs
        }
    }
}
