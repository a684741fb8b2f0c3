import CEtcdSystem

extension FuzzTarget {
    private static let shortBytes = 8 << 10
    private static let factor = 16

    /// The input, repeated until it is sixteen times as long, takes about sixteen times as long. Where each byte costs a look at all bytes
    /// before it, it would be 256 times.
    func checkTime(_ input: [UInt8]) throws(Finding) {
        guard input.count > prefixBytes else { return }
        let short = repeated(input, bytes: Self.shortBytes)
        let long = repeated(input, bytes: Self.shortBytes * Self.factor)
        // The first run pays for what is made only once.
        _ = try nanoseconds(short)
        let shortTime = try nanoseconds(short)
        let timeMax = 4 * Int64(Self.factor) * shortTime + 30_000_000
        var longTime = try nanoseconds(long)
        // AddressSanitizer releases freed memory in large batches, which can slow down any one run. A slow algorithm is slow in every run.
        for _ in 0..<2 where longTime >= timeMax { longTime = try nanoseconds(long) }
        try require(longTime < timeMax, "\(long.count) bytes take \(longTime / 1000) µs, but \(short.count) take \(shortTime / 1000) µs")
    }

    private func repeated(_ input: [UInt8], bytes: Int) -> [UInt8] {
        let part = input.dropFirst(prefixBytes)
        var result = Array(input.prefix(prefixBytes))
        while result.count < bytes { result += part }
        return result
    }

    /// Processor time of this thread, so that other work on the machine does not count.
    private func nanoseconds(_ input: [UInt8]) throws(Finding) -> Int64 {
        let start = Self.threadTime
        try check(input)
        return Self.threadTime - start
    }

    private static var threadTime: Int64 {
        var time = timespec()
        unsafe _ = clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
    }
}
