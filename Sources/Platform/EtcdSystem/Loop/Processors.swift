import EtcdBase

/// How much this process may compute at a time.
package enum Processors {
    /// The processors that the process may run on, less where its control group allows fewer (`docker run --cpus`). At least 1.
    package static var count: Int {
        let permitted = Files.systemText("/proc/self/status").flatMap(permitted) ?? 1
        return min(permitted, ControlGroup.ofProcess.processors ?? permitted)
    }

    /// From the line `Cpus_allowed`: a hexadecimal mask with commas.
    static func permitted(status: String) -> Int? {
        guard let line = status.split(separator: "\n").first(where: { $0.hasPrefix("Cpus_allowed:") }) else { return nil }
        let count = line.dropFirst("Cpus_allowed:".count).reduce(0) { $0 + ($1.hexDigitValue?.nonzeroBitCount ?? 0) }
        return count > 0 ? count : nil
    }

    /// From "microseconds of computing, microseconds of time", rounded up; nil for "max".
    static func quota(_ text: String) -> Int? {
        let numbers = text.split { $0 == " " || $0 == "\n" }.map { Int($0) }
        guard numbers.count == 2, let allowed = numbers[0], let period = numbers[1], allowed > 0, period > 0 else { return nil }
        return (allowed - 1) / period + 1
    }
}
