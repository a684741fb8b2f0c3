import EtcdBase
import EtcdSystem
import Glibc

extension Subprocess {
    /// What a program has written, and how it ended.
    package struct Outcome {
        package var output: [UInt8] = []
        package var errorOutput: [UInt8] = []
        /// Nil for success.
        package var problem: String?
    }

    /// Runs a program and collects what it writes. One that takes longer than `timeout`, or writes more than `bytesMax`, is killed.
    package static func capture(_ words: [String], timeout: Interval, bytesMax: Int) -> Outcome {
        var readers: [Int32] = []
        var writers: [Int32] = []
        defer { for descriptor in readers + writers { close(descriptor) } }
        for _ in 0..<2 {
            var ends: [Int32] = [-1, -1]
            guard unsafe pipe(&ends) == 0 else { return Outcome(problem: "too many open files") }
            for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
            _ = fcntl(ends[0], F_SETFL, O_NONBLOCK)
            readers.append(ends[0])
            writers.append(ends[1])
        }
        var process: pid_t = 0
        if let problem = start(&process, words, [], outputs: writers) { return Outcome(problem: problem) }
        // The end of the program counts, not that of the pipes: it may leave an agent behind that keeps them open.
        let deadline = Clock.now + timeout
        var outcome = Outcome()
        while true {
            var status: Int32 = 0
            let hasEnded = unsafe waitpid(process, &status, WNOHANG) != 0
            drain(readers[0], into: &outcome.output, bytesMax: bytesMax)
            drain(readers[1], into: &outcome.errorOutput, bytesMax: bytesMax)
            let isTooLong = max(outcome.output.count, outcome.errorOutput.count) > bytesMax
            if hasEnded, !isTooLong {
                outcome.problem = problem(status)
                return outcome
            }
            if isTooLong || Clock.now > deadline {
                if !hasEnded, kill(process, SIGKILL) == 0 { _ = wait(for: process) }
                return Outcome(problem: isTooLong ? "it wrote more than \(bytesMax) bytes" : "it did not finish within \(timeout.text)")
            }
            var watched = readers.map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
            _ = unsafe poll(&watched, 2, 20)
        }
    }

    private static func drain(_ descriptor: Int32, into bytes: inout [UInt8], bytesMax: Int) {
        var piece = [UInt8](repeating: 0, count: 4096)
        while bytes.count <= bytesMax {
            let count = unsafe read(descriptor, &piece, 4096)
            guard count > 0 else { return }
            bytes += piece[..<count]
        }
    }
}
