import DataFiles
import EtcdBase
import EtcdSystem
import Synchronization

/// The size of a member's `KeptData`. A scrape gets the last measurement and starts the next one on another thread, because the disk may stall.
final class KeptDataMetric: Sendable {
    private let state: Mutex<(bytes: Int64, dueAt: Instant)> = Mutex((0, Clock.now))
    private let dataDirectory: String
    private let log: String

    init(_ directory: DataDirectory) { (dataDirectory, log) = (directory.path, directory.log) }

    func register(in registry: MetricsRegistry) {
        registry.sampled("etcd_swift_kept_data_bytes", help: "Size of the earlier data that `etcd-admin kept` lists, as of the previous scrape.") {
            Double(self.sample())
        }
        _ = sample()
    }

    private func sample() -> Int64 {
        state.withLock { state in
            if state.dueAt <= Clock.now, (try? Thread.start(name: "kept-data", stackBytes: 1 << 20) { self.measure() }.detach()) != nil {
                state.dueAt = .distantFuture
            }
            return state.bytes
        }
    }

    private func measure() {
        let bytes = KeptData.all(in: dataDirectory, log: log).reduce(0) { $0 + $1.bytes }
        state.withLock { $0 = (bytes, Clock.now + .seconds(1)) }
    }
}
