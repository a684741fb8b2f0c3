import Synchronization

/// Limits the questions about the cluster that wait for an answer. Callers that a member has admitted have a limit of their own, so that
/// others cannot lock them out. Any thread.
final class OpenQuestions: Sendable {
    enum Queue: Sendable {
        case admitted, others
    }

    private struct State {
        var admittedTokens: Set<String> = []
        var counts: [Queue: Int] = [:]
    }

    private static let countMax: Int = 256

    private let state: Mutex<State> = Mutex(State())

    func setAdmitted(_ tokens: Set<String>) { state.withLock { $0.admittedTokens = tokens } }

    /// Nil if the caller's queue is full. Otherwise pass the result to `end`, once.
    func begin(token: String) -> Queue? {
        state.withLock { state in
            let queue: Queue = state.admittedTokens.contains(token) ? .admitted : .others
            guard state.counts[queue, default: 0] < Self.countMax else { return nil }
            state.counts[queue, default: 0] += 1
            return queue
        }
    }

    func end(_ queue: Queue) { state.withLock { $0.counts[queue, default: 0] -= 1 } }
}
