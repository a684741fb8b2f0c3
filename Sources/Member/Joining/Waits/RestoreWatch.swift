import CEtcdSystem
import DataFiles
import EtcdBase
import EtcdSystem
import Service
import Synchronization

/// Gives the data directory up to a restore (`RestoreMarks`): the member stops when one asks, and does not start before it is over.
///
/// Whoever runs the member starts it again, on the restored data. Process 1 of a container does that by itself: Docker would pause first, and call
/// the container unhealthy meanwhile. The check has a thread of its own, because it must also reach a member that still looks for its cluster.
package enum RestoreWatch {
    private static let wantsRestart: Atomic<Bool> = Atomic(false)

    /// Whether the member starts again after the signal that it has just got. True only once: a further signal is a user's.
    package static func takeRestart() -> Bool { wantsRestart.exchange(false, ordering: .acquiringAndReleasing) }

    /// Returns when the member may open `dataDirectory`. `startsAgain`: by itself, also outside a container.
    package static func begin(_ dataDirectory: String, startsAgain: Bool, _ logger: Logger) throws(StartError) {
        let marks = RestoreMarks(dataDirectory)
        do { try waitForEnd(marks, startsAgain, logger) } catch { throw StartError("\(error)") }
        if let kept = marks.unfinishedRestore {
            throw StartError(
                "a restore was interrupted while it replaced the members' data (\(marks.replacingFile)), so that they may not belong together. "
                    + "Run the same command of etcd-admin again; the earlier data is kept under the name \(kept)")
        }
        do throws(SystemError) { try Thread.start(name: "restore-watch", stackBytes: 256 << 10) { watch(marks, startsAgain, logger) }.detach() } catch
        {
            throw StartError("\(error)")
        }
    }

    private static func waitForEnd(_ marks: RestoreMarks, _ startsAgain: Bool, _ logger: Logger) throws {
        guard marks.isStopRequested else { return }
        logger.info("a restore is in progress; this member starts when it is over", ["data-dir": .string(marks.dataDirectory)])
        let loop = try EventLoop()
        let signals = try FounderSearch.endOnSignal(loop, logger)
        defer { signals.cancel() }
        while marks.isStopRequested { loop.pause(.milliseconds(100)) }
        // `etcd-admin join` may have changed the settings.
        if startsAgain { ProcessRestart.startAgainOrExit(logger) }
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
