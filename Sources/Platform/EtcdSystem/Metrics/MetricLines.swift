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
        if value.magnitude < 1_000_000, value == value.rounded(.towardZero) { return String(Int64(value)) }
        return GoFloat.text(value, "g")
    }
}
