import EtcdBase
import EtcdSystem
import Synchronization

/// The way to the log, whose own thread makes all that has gathered durable with one sync.
///
/// When a loop has a single short write and nothing else to do, its thread writes instead, which spares two wake-ups. The log's thread then looks
/// from time to time whether the disk holds the other one up, and takes its place at the clients.
final class LogInbox: SpareTimeWork {
    let inbox = Inbox<LogDriver.Work>()
    /// Nil before the start and after the end. A thread that holds this lock takes neither that of the replica nor a loop's.
    private let driver = TriedLock<LogDriver?>(nil)
    /// When the thread of a loop began to write, in nanoseconds; 0: none does. Changes only under the lock.
    private let loopWritesSince = Atomic<Int64>(0)
    /// A thread that has written for so long is held up.
    private static var patience: Interval { .milliseconds(1) }

    var isHeldByThisThread: Bool { driver.isHeldByThisThread }

    func work() -> [Waker] {
        var receivers: [Waker] = []
        let isDone =
            driver.withLockIfAvailable { driver in
                loopWritesSince.store(Clock.now.nanoseconds, ordering: .relaxed)
                defer { loopWritesSince.store(0, ordering: .relaxed) }
                return driver?.shortTurn(self, &receivers) ?? false
            } ?? false
        // Work that has come meanwhile has woken the log's thread, but it did not get the lock.
        if !isDone || !inbox.isEmpty { inbox.waker.wake() }
        return receivers
    }

    /// The log's thread, until the member ends. `loops`: those whose threads may write.
    func run(loops: [EventLoop.StandIn], _ makeDriver: () -> sending LogDriver) {
        driver.withLock { $0 = makeDriver() }
        var deadline: Instant? = Clock.now
        while let end = deadline {
            inbox.wait(until: end == .distantFuture ? nil : end)
            var receivers: [Waker] = []
            let isFree: Void? = driver.withLockIfAvailable { deadline = $0?.turn(inbox, &receivers) }
            // While more is to be written, others answer the clients.
            for receiver in receivers { if inbox.isEmpty { receiver.help() } else { receiver.wake() } }
            if isFree == nil {
                let since = loopWritesSince.load(ordering: .relaxed)
                if since != 0, Clock.now.nanoseconds - since > Self.patience.nanoseconds { for loop in loops { loop.takeTurn() } }
                deadline = Clock.now + Self.patience
            }
        }
        driver.withLock { $0 = nil }
    }
}
