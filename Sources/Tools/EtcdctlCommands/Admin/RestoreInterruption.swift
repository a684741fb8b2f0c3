import CommandLine
import EtcdSystem
import Glibc
import Offline
import Restoration
import Synchronization

/// Decides what Ctrl-C and `docker stop` do to a restore: it is undone until it changes the cluster, and finished from then on. It says which.
///
/// A thread of its own takes the signals, since the restore may be busy with a large file.
enum RestoreInterruption {
    enum Stage: Sendable {
        /// Only these folders are written. The request that the members stop ends with the process.
        case preparing(folders: [String])
        case replacing
        case finished
    }

    private static let stage: Mutex<Stage> = Mutex(.preparing(folders: []))

    /// Runs a command that replaces data. To be called before a second thread is started.
    static func watching(_ command: () throws(ExitError) -> Void) throws(ExitError) {
        let heeded: [Int32] = EndingSignals.heeded
        Signals.block()
        do throws(SystemError) { try Thread.start(name: "interruption") { watch(heeded) }.detach() } catch {
            throw ExitError(ExitError.Status.error, "\(error)")
        }
        // A command that fails because it is being undone waits here for the end of the process.
        defer { stage.withLock { _ in } }
        try command()
    }

    /// Does not return if the restore is being undone.
    static func enter(_ next: Stage) { stage.withLock { $0 = next } }

    /// Claims the directories of these members.
    static func replacement(_ directories: MemberDirectories, _ names: [String]) throws(ToolError) -> DataReplacement {
        let replacement: DataReplacement = try DataReplacement(directories, names)
        enter(.preparing(folders: names.map(replacement.staging)))
        return replacement
    }

    private static func watch(_ heeded: [Int32]) {
        var set: sigset_t = sigset_t()
        unsafe sigemptyset(&set)
        for number in heeded { unsafe sigaddset(&set, number) }
        var number: Int32 = 0
        while unsafe sigwait(&set, &number) == 0 { stage.withLock { [number] in answer(number, in: $0) } }
    }

    private static func answer(_ signal: Int32, in stage: Stage) {
        switch stage {
        case .preparing(let folders):
            // The next restore removes what is left.
            for folder in folders { try? Files.removeTree(folder) }
            StandardStreams.errorLine("Interrupted: the restore is undone, and nothing was replaced. The members keep the data that they had")
            _exit(128 + signal)
        case .replacing:
            StandardStreams.errorLine("Interrupted too late to undo the restore: it is being finished")
        case .finished:
            StandardStreams.errorLine("Interrupted: the restore is finished, and the members start by themselves")
            _exit(0)
        }
    }
}
