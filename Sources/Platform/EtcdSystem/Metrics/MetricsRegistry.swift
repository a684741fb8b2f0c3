import EtcdBase
import Synchronization

/// All metrics of the process, and their exposition in Prometheus' text format 0.0.4. Any thread may use it. Looking up a metric
/// takes a lock, so callers keep the metrics that they use.
package final class MetricsRegistry: Sendable {
    package typealias Labels = [(name: String, value: String)]

    package static let contentType = "text/plain; version=0.0.4; charset=utf-8"

    package enum Kind: String, Sendable { case counter, gauge, histogram }

    private enum Metric: Sendable {
        case counter(Counter)
        case gauge(Gauge)
        case histogram(Histogram)
        case sampled(@Sendable () -> Double)
        case collected(@Sendable (inout MetricLines) -> Void)
    }

    private struct Family {
        var help: String
        var kind: Kind
        /// By the labels' text.
        var metrics: [String: Metric] = [:]
    }

    private let families = Mutex<[String: Family]>([:])

    package init() {}

    /// The counter with this name and these labels, created if it is new. All metrics of a name have the same kind.
    package func counter(_ name: String, help: String, labels: Labels = []) -> Counter {
        let metric = find(name, help, .counter, labels) { .counter(Counter()) }
        guard case .counter(let counter) = metric else { preconditionFailure("metric \(name) is not a counter") }
        return counter
    }

    package func gauge(_ name: String, help: String, labels: Labels = []) -> Gauge {
        let metric = find(name, help, .gauge, labels) { .gauge(Gauge()) }
        guard case .gauge(let gauge) = metric else { preconditionFailure("metric \(name) is not a gauge") }
        return gauge
    }

    package func histogram(_ name: String, help: String, bounds: [Double], labels: Labels = []) -> Histogram {
        let metric = find(name, help, .histogram, labels) { .histogram(Histogram(bounds: bounds)) }
        guard case .histogram(let histogram) = metric else { preconditionFailure("metric \(name) is not a histogram") }
        return histogram
    }

    /// A gauge, or with `isCounter` a counter, whose value `sample` returns at each exposition, on the thread that exposes.
    package func sampled(
        _ name: String, help: String, labels: Labels = [], isCounter: Bool = false, _ sample: @escaping @Sendable () -> Double
    ) {
        _ = find(name, help, isCounter ? .counter : .gauge, labels) { .sampled(sample) }
    }

    /// All metrics of a name at once: `collect` writes them at each exposition, on the thread that exposes.
    package func collected(_ name: String, help: String, _ kind: Kind, _ collect: @escaping @Sendable (inout MetricLines) -> Void) {
        _ = find(name, help, kind, []) { .collected(collect) }
    }

    /// Removes the metrics of every name that have exactly these labels. Their holders can still update them, without effect.
    package func removeAll(labeled labels: Labels) {
        let key: String = MetricsRegistry.text(labels)
        families.withLock { families in
            for name in Array(families.keys) { families[name]?.metrics[key] = nil }
        }
    }

    private func find(_ name: String, _ help: String, _ kind: Kind, _ labels: Labels, _ make: () -> Metric) -> Metric {
        let key = MetricsRegistry.text(labels)
        return families.withLock { families in
            var family = families[name] ?? Family(help: help, kind: kind)
            precondition(family.kind == kind, "metric \(name) was registered as another kind")
            if let metric = family.metrics[key] { return metric }
            let metric = make()
            family.metrics[key] = metric
            families[name] = family
            return metric
        }
    }

    // MARK: Exposition

    /// All metrics, sorted by name and labels.
    package func exposition() -> String {
        let snapshot = families.withLock { $0 }
        var text = ""
        for (name, family) in snapshot.ordered(by: { $0.key < $1.key }) {
            var lines = MetricLines(name)
            for (labels, metric) in family.metrics.ordered(by: { $0.key < $1.key }) { MetricsRegistry.expose(labels, metric, in: &lines) }
            // A name without metrics would only announce what does not come.
            guard !lines.text.isEmpty else { continue }
            text += "# HELP \(name) \(MetricsRegistry.escaped(family.help, quotes: false))\n# TYPE \(name) \(family.kind.rawValue)\n"
            text += lines.text
        }
        return text
    }

    private static func expose(_ labels: String, _ metric: Metric, in lines: inout MetricLines) {
        switch metric {
        case .counter(let counter): lines.add(labels, Double(counter.value))
        case .gauge(let gauge): lines.add(labels, gauge.value)
        case .sampled(let sample): lines.add(labels, sample())
        case .collected(let collect): collect(&lines)
        case .histogram(let histogram):
            let counts = histogram.bucketCounts
            lines.add(labels, bounds: histogram.bounds, counts: counts, total: counts.reduce(0, +), sum: histogram.sum)
        }
    }

    /// Labels as they stand between the braces.
    package static func text(_ labels: Labels) -> String {
        labels.map { "\($0.name)=\"\(escaped($0.value, quotes: true))\"" }.joined(separator: ",")
    }

    private static func escaped(_ text: String, quotes: Bool) -> String {
        guard text.utf8.contains(where: { $0 == 0x5C || $0 == 0x0A || $0 == 0x22 }) else { return text }
        var result = ""
        for character in text.unicodeScalars {
            switch character {
            case "\\": result += "\\\\"
            case "\n": result += "\\n"
            case "\"" where quotes: result += "\\\""
            default: result.unicodeScalars.append(character)
            }
        }
        return result
    }
}
