import EtcdBase
import EtcdPlatform
import Synchronization

/// When the replica's own thread has to take a turn though nothing is posted.
///
/// Turns of other threads often bring that forward for a moment, when news is held back (`CommitNews`), and the next turn takes it back. So while a
/// client writes one key after the other, the thread looks regularly by itself, without any lock, and nobody has to wake it.
struct ReplicaAlarm: ~Copyable {
    /// Nanoseconds, like the others.
    private let dueAt = Atomic<Int64>(0)
    /// Until then it is likely to be brought forward, by `commitNewsWait` from then on.
    private let looksUntil = Atomic<Int64>(0)
    private let wakesAt = Atomic<Int64>(0)

    /// A client with a short way to its member sends the next write within this time.
    static var commitNewsWait: Interval { .microseconds(400) }

    init() {}

    /// After each turn. False: the replica's thread would sleep for too long.
    borrowing func set(_ due: Instant, looksUntil: Instant) -> Bool {
        self.looksUntil.store(looksUntil.nanoseconds, ordering: .relaxed)
        // Either this thread sees how long the other one sleeps, or that one sees the new time before it sleeps.
        dueAt.store(due.nanoseconds, ordering: .sequentiallyConsistent)
        return wakesAt.load(ordering: .sequentiallyConsistent) <= due.nanoseconds
    }

    /// On the replica's thread: returns when something is posted or a turn is due.
    borrowing func sleep(on inbox: Inbox<ReplicaInput>) {
        var isWoken = false
        while !isWoken, case let now = Clock.now, now.nanoseconds < dueAt.load(ordering: .relaxed) {
            let looksAgain = now.nanoseconds < looksUntil.load(ordering: .relaxed)
            let end = min(dueAt.load(ordering: .relaxed), looksAgain ? (now + Self.commitNewsWait).nanoseconds : .max)
            wakesAt.store(end, ordering: .sequentiallyConsistent)
            guard dueAt.load(ordering: .sequentiallyConsistent) >= end else { continue }
            isWoken = inbox.wait(until: Instant(nanoseconds: end))
        }
    }
}
