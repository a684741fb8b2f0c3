import TextFormats

/// The verdict of `check perf`, by etcd's criteria: at least nine tenths of the wanted rate, no request longer than half a
/// second, and a standard deviation of at most a tenth of a second.
struct CheckVerdict {
    private(set) var isGood: Bool
    /// A line for each criterion, and the result.
    private(set) var text = ""

    /// `seconds`: the duration of each successful write. `duration`: that of the whole run, in seconds. The text is exactly that
    /// of etcd's tool, which rounds the rate up.
    init(_ load: CheckPerf.Load, seconds: [Double], over duration: Double, hasErrors: Bool) {
        isGood = !hasErrors
        let rate = Double(seconds.count) / max(duration, 1e-9)
        let shown = Int(rate) + 1
        say(rate > Double(load.writesPerSecond) * 0.9, "Throughput is \(shown) writes/s", "FAIL: Throughput too low: \(shown) writes/s")
        let slowest = seconds.max() ?? 0
        let worst = GoText.fixed(slowest, 6)
        say(slowest <= 0.5, "Slowest request took \(worst)s", "Slowest request took too long: \(worst)s")
        let count = Double(max(1, seconds.count))
        let mean = seconds.reduce(0, +) / count
        let deviation = (seconds.reduce(0) { $0 + ($1 - mean) * ($1 - mean) } / count).squareRoot()
        let spread = GoText.fixed(deviation, 6)
        say(deviation <= 0.1, "Stddev is \(spread)s", "Stddev too high: \(spread)s")
        text += isGood ? "PASS\n" : "FAIL\n"
    }

    private mutating func say(_ good: Bool, _ pass: String, _ fail: String) {
        isGood = isGood && good
        text += good ? "PASS: \(pass)\n" : "\(fail)\n"
    }
}
