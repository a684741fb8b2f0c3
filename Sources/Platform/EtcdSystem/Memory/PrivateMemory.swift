import CEtcdSystem
import Glibc

/// Measures the resident memory of this process without the pages of files. Any thread may use it.
enum PrivateMemory {
    /// Returns 0 without /proc.
    static func bytes() -> Int {
        let pages: [Double] = ProcessMetrics.memoryPages()
        // A running program always has resident pages of its own file. gVisor reports none, and counts all of a mapped file as resident.
        guard pages[2] > 0 else { return anonymousBytesOfMappings() }
        return Int(pages[1] - pages[2]) * Int(getpagesize())
    }

    /// Adds up the `Anonymous:` lines of /proc/self/smaps. Linux walks all page tables to produce that file, so it is only the second choice.
    private static func anonymousBytesOfMappings() -> Int {
        let descriptor: Int32 = unsafe csystem_open_for_reading("/proc/self/smaps")
        guard descriptor >= 0 else { return 0 }
        defer { close(descriptor) }
        var buffer: [UInt8] = .init(repeating: 0, count: 32 << 10)
        var sum: LineSum = .init(of: "Anonymous:")
        while true {
            let count: Int = unsafe read(descriptor, &buffer, buffer.count)
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { return count == 0 ? sum.total << 10 : 0 }
            sum.add(buffer.prefix(count))
        }
    }
}
