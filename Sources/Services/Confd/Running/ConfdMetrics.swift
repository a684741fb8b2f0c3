import EtcdBase
import EtcdSystem

/// The metrics, with the names and labels that abtreece/confd gives them.
struct ConfdMetrics {
    struct Backend {
        let health: Gauge
        let watchErrors: Counter
        fileprivate let reads: Counter
        fileprivate let readErrors: Counter
        fileprivate let readTimes: Histogram

        func read(took time: Interval, failed: Bool) {
            reads.add()
            readTimes.observe(time.seconds)
            if failed { readErrors.add() }
        }
    }

    let registry = MetricsRegistry()
    let resources: Gauge
    let watchedKeys: Gauge
    let rounds: Counter
    let failedRounds: Counter
    private let changedFiles: Counter

    /// Those of Prometheus' client library.
    private static let bounds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]

    init() {
        ProcessMetrics.register(in: registry)
        resources = registry.gauge("confd_templates_loaded", help: "Resources in use.")
        watchedKeys = registry.gauge("confd_watched_keys", help: "Entries of `keys` that are watched.")
        rounds = registry.counter("confd_batch_process_total", help: "Rounds in which resources were run.")
        failedRounds = registry.counter("confd_batch_process_failed_total", help: "Rounds in which a resource failed.")
        changedFiles = registry.counter("confd_file_changed_total", help: "Number of file replacements, across all files.")
    }

    func backend(_ name: String) -> Backend {
        func labels(_ operation: String) -> MetricsRegistry.Labels { [("backend", name), ("operation", operation)] }
        func errors(_ operation: String) -> Counter {
            registry.counter("confd_backend_errors_total", help: "Reads and watches that failed.", labels: labels(operation))
        }
        return Backend(
            health: registry.gauge("confd_backend_healthy", help: "1 if the last read or watch succeeded.", labels: [("backend", name)]),
            watchErrors: errors("watch_prefix"),
            reads: registry.counter("confd_backend_request_total", help: "Reads of a resource's keys.", labels: labels("get_values")),
            readErrors: errors("get_values"),
            readTimes: registry.histogram(
                "confd_backend_request_duration_seconds", help: "Time to read a resource's keys.", bounds: Self.bounds, labels: labels("get_values")))
    }

    func processed(_ destination: String, took time: Interval, succeeded: Bool) {
        let status = succeeded ? "success" : "error"
        registry.counter("confd_template_process_total", help: "Runs of a resource.", labels: [("dest", destination), ("status", status)]).add()
        let help = "Time from reading a resource's keys until its file is up to date."
        registry.histogram("confd_template_process_duration_seconds", help: help, bounds: Self.bounds, labels: [("dest", destination)])
            .observe(time.seconds)
        registry.counter("confd_batch_templates_succeeded_total", help: "Successful runs, across all resources.").add(succeeded ? 1 : 0)
        registry.counter("confd_batch_templates_failed_total", help: "Failed runs, across all resources.").add(succeeded ? 0 : 1)
    }

    func wrote(_ destination: String) {
        changedFiles.add()
        registry.counter("confd_file_sync_total", help: "Number of times this file was replaced.", labels: [("dest", destination)]).add()
    }

    func ran(_ kind: String, for destination: String, took time: Interval, exitCode: Int32) {
        let labels: MetricsRegistry.Labels = [("dest", destination), ("type", kind)]
        registry.counter("confd_command_total", help: "Check and reload commands that have run.", labels: labels).add()
        registry.histogram("confd_command_duration_seconds", help: "Duration of check and reload commands.", bounds: Self.bounds, labels: labels)
            .observe(
                time.seconds)
        registry.counter("confd_command_exit_code_total", help: "Commands by exit status.", labels: [("exit_code", "\(exitCode)"), ("type", kind)])
            .add()
    }
}
