import CEtcdSystem
import DataFiles
import EtcdBase
import EtcdSystem
import Synchronization

/// Gives the data directory up to a restore (`RestoreMarks`): the member stops when one asks.
///
/// Whoever runs the member starts it again, on the restored data. Process 1 of a container does that by itself: Docker would pause first, and call
/// the container unhealthy meanwhile. The check has a thread of its own, because it must also reach a member that still looks for its cluster.
package enum RestoreWatch {
    private static let wantsRestart: Atomic<Bool> = Atomic(false)

    /// Whether the member starts again after the signal that it has just got. True only once: a further signal is a user's.
    package static func takeRestart() -> Bool { wantsRestart.exchange(false, ordering: .acquiringAndReleasing) }

    /// `startsAgain`: the member restarts itself, also outside a container.
    static func begin(_ dataDirectory: String, startsAgain: Bool, _ logger: Logger) throws(SystemError) {
        try Thread.start(name: "restore-watch", stackBytes: 256 << 10) { watch(RestoreMarks(dataDirectory), startsAgain, logger) }.detach()
    }

    private static func watch(_ marks: RestoreMarks, _ startsAgain: Bool, _ logger: Logger) {
        let waker = Waker()
        while !marks.isStopRequested { waker.park(until: Clock.now.nextWholeSecond) }
        logger.warn("a restore needs the data directory; this member stops", ["data-dir": .string(marks.dataDirectory)])
        if startsAgain || getpid() == 1 {
            wantsRestart.store(true, ordering: .releasing)
            marks.promiseReturn()
        }
        kill(getpid(), SIGTERM)
    }
}
