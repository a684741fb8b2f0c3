import EtcdBase

/// Decides whether one direction of a connection is too slow to wait for while memory is short.
///
/// A transfer is stalled if it moves less than a twentieth of what it holds within `HTTPLimits.shortagePatience`. At that pace, it would keep the
/// memory for more than a minute.
package struct TransferPace {
    private var mark: (at: Instant, movedBytes: UInt64, heldBytes: Int)?
    package private(set) var isStalled: Bool = false

    private static let part: Int = 20

    package init() {}

    /// To be called regularly during a shortage. `movedBytes` is a counter that only grows. It is evaluated once in each `patience`.
    package mutating func update(heldBytes: Int, movedBytes: @autoclosure () -> UInt64, patience: Interval, now: Instant) {
        guard heldBytes > 0 else { return self = TransferPace() }
        if let mark, now - mark.at < patience { return }
        let moved: UInt64 = movedBytes()
        isStalled = false
        // An older mark is from an earlier shortage.
        if let mark, now - mark.at < patience.scaled(by: 3) {
            isStalled = moved &- mark.movedBytes <= UInt64(min(mark.heldBytes, heldBytes) / Self.part)
        }
        mark = (now, moved, heldBytes)
    }
}

/// Both directions of a connection. It is an object, so that the many connections that never need it stay small.
final class ConnectionPace {
    var input: TransferPace = .init()
    var output: TransferPace = .init()
}
