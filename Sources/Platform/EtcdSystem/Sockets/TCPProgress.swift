import EtcdBase

/// When a TCP connection last moved data in each direction, according to the kernel.
///
/// The owner calls `update` only when a timeout is about to expire, so a fast connection costs no system call. A socket without statistics never
/// shows progress.
package struct TCPProgress: Sendable {
    /// When the remote kernel last acknowledged new data.
    package private(set) var deliveredAt = Instant(nanoseconds: .min)
    /// When data last arrived, even if it cannot be read yet: it may follow a lost packet, or be a part of a TLS record.
    package private(set) var arrivedAt = Instant(nanoseconds: .min)
    private var deliveredPackets: UInt32 = 0
    private var receivedPackets: UInt32 = 0
    private var outOfOrderPackets: UInt32 = 0

    package init() {}

    package mutating func update(_ statistics: TCPStatistics, now: Instant) {
        if statistics.deliveredPackets != deliveredPackets { deliveredAt = now - statistics.deliveryAge }
        if statistics.receivedPackets != receivedPackets { arrivedAt = max(arrivedAt, now - statistics.receivedDataAge) }
        // The kernel records the time of an out-of-order packet only as the time of an acknowledgement.
        if statistics.outOfOrderPackets != outOfOrderPackets { arrivedAt = max(arrivedAt, now - statistics.acknowledgementAge) }
        deliveredPackets = statistics.deliveredPackets
        receivedPackets = statistics.receivedPackets
        outOfOrderPackets = statistics.outOfOrderPackets
    }
}
