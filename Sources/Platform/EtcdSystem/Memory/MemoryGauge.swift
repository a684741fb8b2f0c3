import EtcdBase

/// Follows the memory use of the process for one event loop, and compares it with the budget. Loop's thread.
///
/// A measurement is too expensive for every request. The owner reports the bytes that it moves, and the gauge measures again when they could
/// have changed the result, or when the last measurement is old.
package struct MemoryGauge {
    package let budget: MemoryBudget
    package private(set) var use: MemoryUse = .init(totalBytes: 0)
    package private(set) var nextMeasurement: Instant = .init(nanoseconds: .min)
    private var nextReturn: Instant = .init(nanoseconds: .min)

    private static let interval: Interval = .milliseconds(250)

    package init(_ budget: MemoryBudget) { self.budget = budget }

    /// The owner measures again after it has moved this many bytes.
    package var stepBytes: Int { min(budget.limit.bytes / 128, 32 << 20) }

    package var isShort: Bool { use.totalBytes > budget.backpressureBytes }
    package var isExhausted: Bool { excessBytes > 0 }

    /// How much has to be freed. The kernel's socket buffers come and go within moments, so they may use a part of the reserve.
    package var excessBytes: Int { max(use.totalBytes - use.socketBytes - budget.disconnectionBytes, use.totalBytes - budget.fullBytes) }

    /// `countedBytes` is what the owner knows to be in use. It takes the place of a measurement that the system cannot give.
    package mutating func measure(countedBytes: Int, now: Instant) {
        use = budget.measure() ?? MemoryUse(totalBytes: countedBytes)
        nextMeasurement = now + Self.interval
    }

    /// The allocator keeps freed memory, which must not be the reason for disconnecting a client. Returning it blocks all allocations, so it gets
    /// at most a twentieth of the time. Returns false if it is too early.
    package mutating func returnFreedMemory(now: Instant) -> Bool {
        guard nextReturn <= now else { return false }
        let began: Instant = Clock.now
        MemoryReturn.now()
        nextReturn = now + max(.milliseconds(50), (Clock.now - began).scaled(by: 20))
        return true
    }
}
