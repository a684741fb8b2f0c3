import EtcdBase
import EtcdSystem
import Synchronization

/// When the replica's own thread has to take a turn though nothing is posted.
///
/// Turns of other threads often bring that forward for a moment, when news is held back (`CommitNews`), and the next turn takes it back. So while a
/// client writes one key after the other, the thread looks regularly by itself, without any lock, and nobody has to wake it.
///
/// While the time is far away, the loop of the peers keeps it instead (`AlarmKeeper`), and the replica's thread wakes only once a second.
struct ReplicaAlarm: ~Copyable {
    /// Nanoseconds, like the others.
    private let dueAt = Atomic<Int64>(0)
    /// Until then it is likely to be brought forward, by `commitNewsWait` from then on.
    private let looksUntil = Atomic<Int64>(0)
    private let wakesAt = Atomic<Int64>(0)
    /// When the keeper looks next.
    private let keptAt = Atomic<Int64>(.max)

    /// A client with a short way to its member sends the next write within this time.
    static var commitNewsWait: Interval { .microseconds(400) }
    /// A loop's timer may fire two milliseconds late.
    static var keeperLateMax: Interval { .milliseconds(5) }

    init() {}

    var due: Instant { Instant(nanoseconds: dueAt.load(ordering: .sequentiallyConsistent)) }

    /// After each turn. False: the replica's thread would sleep for too long.
    borrowing func set(_ due: Instant, looksUntil: Instant, now: Instant) -> Bool {
        self.looksUntil.store(looksUntil.nanoseconds, ordering: .relaxed)
        // Either this thread sees how long the others sleep, or they see the new time before they sleep.
        dueAt.store(due.nanoseconds, ordering: .sequentiallyConsistent)
        return isCovered(due, now: now)
    }

    /// The keeper will look at that time; `distantFuture`: it will not. False: the replica's thread would sleep for too long.
    borrowing func keep(until time: Instant, now: Instant) -> Bool {
        keptAt.store(time.nanoseconds, ordering: .sequentiallyConsistent)
        return isCovered(due, now: now)
    }

    private borrowing func isCovered(_ due: Instant, now: Instant) -> Bool {
        wakesAt.load(ordering: .sequentiallyConsistent) <= due.nanoseconds || isKept(due, now: now)
    }

    /// A keeper that is overdue may be held up, and nobody relies on it. Nor does a near deadline wait for its coarse timer.
    private borrowing func isKept(_ due: Instant, now: Instant) -> Bool {
        let kept = Instant(nanoseconds: keptAt.load(ordering: .sequentiallyConsistent))
        guard kept != .distantFuture, now < kept + Self.keeperLateMax else { return false }
        return due == kept || due >= max(kept, now + Self.keeperLateMax)
    }

    /// On the replica's thread: returns when something is posted, a turn is due, or at `latest`.
    borrowing func sleep(on inbox: Inbox<ReplicaInput>, until latest: Instant) {
        var isWoken = false
        while !isWoken, case let (now, due) = (Clock.now, self.due), now < min(due, latest) {
            let looksAgain = now.nanoseconds < looksUntil.load(ordering: .relaxed)
            let end = min(latest, isKept(due, now: now) ? .distantFuture : due, looksAgain ? now + Self.commitNewsWait : .distantFuture)
            wakesAt.store(end.nanoseconds, ordering: .sequentiallyConsistent)
            guard isCovered(self.due, now: now) else { continue }
            isWoken = inbox.wait(until: end)
        }
    }
}
