import CEtcdSystem
import EtcdSystem
import Glibc

/// A command that does not outlive this process, and neither do its descendants (guard.h). It is started as by `Subprocess.start`.
package struct GuardedCommand: Sendable {
    package struct Failure: Error {
        package let text: String

        package init(text: String) { self.text = text }
    }

    package let process: pid_t
    private let guardProcess: pid_t
    /// The pipe from the guard. `wait` closes it.
    private let report: Int32

    /// `environment` ("NAME=value") is added to this process's own.
    package init(_ words: [String], environment: [String]) throws(Failure) {
        var ends: [Int32] = [-1, -1]
        guard unsafe pipe(&ends) == 0 else { throw Failure(text: Subprocess.problem(starting: words[0], code: errno)) }
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        csystem_adopt_orphans()
        let bounds = Self.argumentBounds
        guardProcess = unsafe Subprocess.withLists(words, environment) { arguments, variables in
            let started = unsafe csystem_start_guard(arguments, variables, ends[1], bounds.start, bounds.end)
            return started < 0 ? -errno : started
        }
        close(ends[1])
        report = ends[0]
        process = guardProcess < 0 ? guardProcess : Self.number(from: ends[0]) ?? -ECHILD
        guard process < 0 else { return }
        close(report)
        if guardProcess > 0 { release() }
        throw Failure(text: Subprocess.problem(starting: words[0], code: -process))
    }

    /// Waits until the command exits, and returns its status as `waitpid` reports it. Call it once, on any thread.
    package func wait() -> Int32 {
        defer { close(report) }
        if let status = Self.number(from: report) { return status }
        // The guard was killed. Once it is reaped, its children belong to this process.
        _ = Subprocess.wait(for: guardProcess)
        csystem_kill_descendants()
        return SIGKILL
    }

    /// Stops the guard, so that the processes which the command has left in the background keep running. Requires that the command has exited.
    package func release() {
        var status: Int32 = 0
        if unsafe waitpid(guardProcess, &status, WNOHANG) == 0, kill(guardProcess, SIGKILL) == 0 { _ = Subprocess.wait(for: guardProcess) }
    }

    private static func number(from descriptor: Int32) -> Int32? {
        var number: Int32 = 0
        while true {
            let count = unsafe read(descriptor, &number, 4)
            if count >= 0 || errno != EINTR { return count == 4 ? number : nil }
        }
    }

    /// The fields 48 and 49 of proc_pid_stat(5). The second field is the program's name, in parentheses.
    private static var argumentBounds: (start: UInt, end: UInt) {
        let afterName = ((try? Files.readStream("/proc/self/stat")) ?? []).split(separator: UInt8(ascii: ")")).last ?? []
        let fields = String(decoding: afterName, as: UTF8.self).split(separator: " ")
        guard fields.count > 46, let start = UInt(fields[45]), let end = UInt(fields[46]), start > 0 else { return (0, 0) }
        return (start, end)
    }
}
