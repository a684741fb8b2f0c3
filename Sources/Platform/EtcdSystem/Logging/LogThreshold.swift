import Synchronization

/// The least important level that a logger and its copies write. It can change while they are in use.
final class LogThreshold: Sendable {
    private let value: Atomic<UInt8>

    init(_ level: LogLevel) { value = Atomic(level.rawValue) }

    var level: LogLevel {
        get { LogLevel(rawValue: value.load(ordering: .relaxed)) ?? .info }
        set { value.store(newValue.rawValue, ordering: .relaxed) }
    }
}
