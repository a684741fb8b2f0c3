import EtcdBase

/// The lines of one family of metrics in Prometheus' text format.
package struct MetricLines: ~Copyable {
    private let name: String
    private(set) var text = ""

    init(_ name: String) { self.name = name }

    /// `labels` as `MetricsRegistry.text` writes them.
    package mutating func add(_ labels: String = "", _ value: Double) { add("", labels, value) }

    /// `counts`: how many observations lie at or below each of `bounds` and above the one before it. `total` also counts those above all.
    package mutating func add(_ labels: String = "", bounds: [Double], counts: [UInt64], total: UInt64, sum: Double) {
        var cumulated: UInt64 = 0
        let prefix = labels.isEmpty ? "" : labels + ","
        for (bound, count) in zip(bounds, counts) {
            cumulated += count
            add("_bucket", prefix + "le=\"" + MetricLines.number(bound) + "\"", Double(cumulated))
        }
        // The numbers may have been read while others were being counted.
        let total = max(total, cumulated)
        add("_bucket", prefix + "le=\"+Inf\"", Double(total))
        add("_sum", labels, sum)
        add("_count", labels, Double(total))
    }

    private mutating func add(_ suffix: String, _ labels: String, _ value: Double) {
        text += name
        text += suffix
        if !labels.isEmpty {
            text += "{"
            text += labels
            text += "}"
        }
        text += " "
        text += MetricLines.number(value)
        text += "\n"
    }

    // MARK: Numbers

    /// A number as Go writes it with %g and the fewest digits, because dashboards and tests may compare etcd's text.
    package static func number(_ value: Double) -> String {
        if value.isNaN { return "NaN" }
        if value.isInfinite { return value < 0 ? "-Inf" : "+Inf" }
        if value.magnitude < 1_000_000, value == value.rounded(.towardZero) { return String(Int64(value)) }
        let (digits, exponent) = shortestDigits(value.magnitude)
        let sign = value < 0 ? "-" : ""
        if exponent < -4 || exponent >= 6 { return sign + scientific(digits, exponent) }
        if exponent < 0 { return sign + "0." + String(repeating: "0", count: -exponent - 1) + digits }
        if digits.count <= exponent + 1 { return sign + digits + String(repeating: "0", count: exponent + 1 - digits.count) }
        let split = digits.index(digits.startIndex, offsetBy: exponent + 1)
        return sign + digits[..<split] + "." + digits[split...]
    }

    private static func scientific(_ digits: String, _ exponent: Int) -> String {
        let rest = digits.dropFirst()
        let power = exponent.magnitude < 10 ? "0\(exponent.magnitude)" : "\(exponent.magnitude)"
        return "\(digits.first ?? "0")\(rest.isEmpty ? "" : "." + rest)e\(exponent < 0 ? "-" : "+")\(power)"
    }

    /// The digits of the shortest decimal that converts back to `value`, and the power of ten of the first digit.
    private static func shortestDigits(_ value: Double) -> (String, Int) {
        let parts = value.description.split(separator: "e")
        var exponent = parts.count == 2 ? Int(parts[1]) ?? 0 : 0
        let mantissa = parts[0].split(separator: ".", omittingEmptySubsequences: false)
        var digits = mantissa[0] + (mantissa.count == 2 ? mantissa[1] : "")
        exponent += mantissa[0].count - 1
        while digits.first == "0", digits.count > 1 {
            digits.removeFirst()
            exponent -= 1
        }
        while digits.last == "0", digits.count > 1 { digits.removeLast() }
        return (String(digits), exponent)
    }
}
