import EtcdBase
import EtcdSystem
import Replica

/// Takes the replica's ticks on the loop of the peers, which wakes for each heartbeat in any case. So an idle member has one thread to wake, not two.
/// Deadlines that are near stay with the replica's thread, whose timer is more precise. Belongs to the loop.
final class AlarmKeeper: TimerHandler, TurnHandler {
    private unowned let loop: EventLoop
    private let replica: ReplicaInbox
    private var timer = TimerID.none
    private var keptAt = Instant.distantFuture
    /// Any turn of the loop may wait for the disk, so the replica's thread keeps the time.
    var isSuspended = false

    private static var distanceMin: Interval { .milliseconds(10) }

    init(_ loop: EventLoop, _ replica: ReplicaInbox) {
        self.loop = loop
        self.replica = replica
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        timer = .none
        if replica.alarm.due <= now { replica.bring(.input(.tick), in: loop) }
    }

    /// At the end of each turn.
    func turn(now: Instant) {
        assert(loop.isOwnedByThisThread)
        guard !isSuspended else { return giveUp() }
        let due = replica.alarm.due
        // Another thread's timer would wake the loop. Under load a follower's tick moves with every message, and the timer follows in steps.
        if !timer.isNone, loop.isHelped || due < keptAt + Self.distanceMin { return }
        keep(until: !loop.isHelped && due - now >= Self.distanceMin ? due : .distantFuture)
    }

    /// For the rest of this turn, which may wait for the disk. The replica would take ticks that are missing for a pause of the process.
    func giveUp() { keep(until: .distantFuture) }

    private func keep(until time: Instant) {
        assert(loop.isOwnedByThisThread)
        guard time != keptAt else { return }
        loop.cancel(timer)
        timer = time == .distantFuture ? .none : loop.schedule(time, self)
        keptAt = time
        if !replica.alarm.keep(until: time, now: loop.now) { replica.inbox.waker.wake() }
    }
}
