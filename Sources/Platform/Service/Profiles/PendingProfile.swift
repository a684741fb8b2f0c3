import EtcdBase
import EtcdHTTP
import EtcdSystem
import Synchronization

/// Waits for a profile that another thread takes, and sends it. Cancels the profile if the client leaves or the server stops. Loop's thread.
final class PendingProfile: TimerHandler {
    /// What the two threads share.
    final class Progress: Sendable {
        let isCancelled: Atomic<Bool> = Atomic(false)
        let answer: Mutex<PlainAnswer?> = Mutex(nil)
    }

    private let reply: PageReply
    private let progress: Progress

    private init(_ reply: PageReply, _ progress: Progress) {
        self.reply = reply
        self.progress = progress
    }

    /// Returns false if `worker` has no room for the work.
    static func start(on worker: ClientWorker, for reply: PageReply, _ work: @escaping @Sendable (Progress) -> PlainAnswer) -> Bool {
        let progress = Progress()
        let isAccepted: Bool = worker.submit {
            let answer: PlainAnswer = work(progress)
            progress.answer.withLock { $0 = answer }
        }
        if isAccepted { PendingProfile(reply, progress).checkLater() }
        return isAccepted
    }

    private func checkLater() { _ = reply.server.loop.schedule(Clock.now + .milliseconds(20), self) }

    func timerFired(_ tag: UInt64, now: Instant) {
        if let answer = progress.answer.withLock({ $0 }) { return reply.send(answer) }
        let hasClientLeft: Bool = !reply.server.isPlainRequest(reply.stream)
        if hasClientLeft || reply.server.isDraining { progress.isCancelled.store(true, ordering: .relaxed) }
        checkLater()
    }
}
