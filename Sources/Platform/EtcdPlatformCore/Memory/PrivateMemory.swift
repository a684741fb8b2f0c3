import CEtcdSystem
import Glibc

/// Measures the resident memory of this process without the pages of files. Any thread may use it.
package enum PrivateMemory {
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

    /// The sum of the numbers in the lines that begin with a name. The text may arrive in pieces of any size.
    package struct LineSum {
        package private(set) var total: Int = 0
        private let name: [UInt8]
        /// How many bytes of the current line match the name. Nil if the line has another name.
        private var matchedBytes: Int? = 0
        private var number: Int = 0

        package init(of name: String) { self.name = Array(name.utf8) }

        package mutating func add(_ text: ArraySlice<UInt8>) {
            for byte in text {
                if byte == UInt8(ascii: "\n") {
                    (total, number, matchedBytes) = (total &+ number, 0, 0)
                } else if let matched = matchedBytes, matched < name.count {
                    matchedBytes = byte == name[matched] ? matched + 1 : nil
                } else if matchedBytes != nil, case let digit = byte &- UInt8(ascii: "0"), digit < 10 {
                    number = number &* 10 &+ Int(digit)
                }
            }
        }
    }
}
