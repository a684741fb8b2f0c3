import ConfdTemplates
import EtcdBase
import EtcdSystem
import Synchronization

/// Runs work that may block on a thread of its own, and hands its result to the loop. Loop's thread.
final class BlockingWork: TurnHandler {
    private final class Slot<Value: Sendable>: Sendable {
        let outcome = Mutex<Result<Value, ConfdError>?>(nil)
    }

    private let finished: Mailbox<Int>
    private var waiting: [Int: () -> Void] = [:]
    private var count = 0

    init(_ loop: EventLoop) {
        finished = Mailbox(waker: loop.waker)
        loop.addTurnHandler(self, phase: .receive)
    }

    func run<Value: Sendable>(_ work: @escaping @Sendable () throws(ConfdError) -> Value, then done: @escaping (Result<Value, ConfdError>) -> Void) {
        count += 1
        let slot = Slot<Value>()
        do throws(SystemError) {
            try Thread.start(name: "render") { [finished, count] in
                let outcome = Result(catching: work)
                slot.outcome.withLock { $0 = outcome }
                finished.post(count)
            }.detach()
        } catch { return done(.failure(ConfdError(error))) }
        waiting[count] = { slot.outcome.withLock { $0.take() }.map(done) }
    }

    func turn(now: Instant) {
        guard finished.hasItems else { return }
        var numbers: [Int] = []
        finished.drain(into: &numbers)
        for number in numbers { waiting.removeValue(forKey: number)?() }
    }
}
