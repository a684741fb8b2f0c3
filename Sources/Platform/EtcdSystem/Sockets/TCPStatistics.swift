import CEtcdSystem
import EtcdBase

/// The kernel's measurements of one TCP connection, which distinguish a slow link from a dead one.
///
/// The counters keep rising while a message waits in a socket buffer or behind a lost packet, when reads and writes show nothing. They describe
/// the remote kernel, not the remote process: the kernel of a frozen process acknowledges data until its receive buffer is full.
package struct TCPStatistics: Equatable, Sendable {
    /// The smoothed round-trip time, including the time in queues.
    package let roundTrip: Interval
    /// The mean deviation of the round-trip time (RFC 6298 §2).
    package let roundTripVariation: Interval
    /// The bytes that the remote kernel has acknowledged in order.
    package let acknowledgedBytes: UInt64
    /// The packets that the remote kernel has acknowledged, including those behind a lost packet. The counter wraps around.
    package let deliveredPackets: UInt32
    /// The packets with data that have arrived, including those behind a lost packet. The counter wraps around.
    package let receivedPackets: UInt32
    /// Whether some written data is still unsent or unacknowledged.
    package let hasUndeliveredData: Bool
    /// The written bytes that the kernel has not sent yet.
    package let unsentBytes: UInt64
    /// All bytes that were written to the socket.
    package let writtenBytes: UInt64
    /// The packets that have arrived behind a lost packet. The counter wraps around.
    let outOfOrderPackets: UInt32
    /// The time since data last arrived in order.
    let receivedDataAge: Interval
    /// The time since the last acknowledgement, which may be the response to a window probe or a keepalive probe.
    let acknowledgementAge: Interval
    /// The estimated time since data was last acknowledged.
    let deliveryAge: Interval

    /// The time to add to a timeout that assumes a fast network: enough for a TLS handshake and a retransmission. It is capped, because the
    /// remote side can inflate the round-trip time.
    package var allowance: Interval { min(roundTrip.scaled(by: 4), .seconds(60)) }

    /// Byte offsets in `struct tcp_info` of <linux/tcp.h>, which only grows at its end. glibc's copy of the struct lacks the later fields.
    private enum Offset {
        static let unacknowledgedPackets: Int = 24
        static let sentDataAge: Int = 44
        static let receivedDataAge: Int = 52
        static let acknowledgementAge: Int = 56
        static let roundTrip: Int = 68
        static let roundTripVariation: Int = 72
        static let acknowledgedBytes: Int = 120
        static let unsentBytes: Int = 144
        static let receivedPackets: Int = 152
        static let deliveredPackets: Int = 192
        static let sentBytes: Int = 200
        static let retransmittedBytes: Int = 208
        static let outOfOrderPackets: Int = 224
        static let end: Int = 232
    }

    /// Costs one system call. Returns nil unless `descriptor` is a TCP socket. A field that the kernel does not have is zero.
    package init?(_ descriptor: Int32) {
        var info = [UInt8](repeating: 0, count: Offset.end)
        var length = socklen_t(info.count)
        guard unsafe getsockopt(descriptor, Int32(IPPROTO_TCP), TCP_INFO, &info, &length) == 0 else { return nil }
        func field<Value: BitwiseCopyable>(_ offset: Int, as type: Value.Type) -> Value {
            unsafe info.withUnsafeBytes { unsafe $0.loadUnaligned(fromByteOffset: offset, as: type) }
        }
        roundTrip = Interval(nanoseconds: Int64(field(Offset.roundTrip, as: UInt32.self)) * 1000)
        roundTripVariation = Interval(nanoseconds: Int64(field(Offset.roundTripVariation, as: UInt32.self)) * 1000)
        acknowledgedBytes = field(Offset.acknowledgedBytes, as: UInt64.self)
        deliveredPackets = field(Offset.deliveredPackets, as: UInt32.self)
        receivedPackets = field(Offset.receivedPackets, as: UInt32.self)
        outOfOrderPackets = field(Offset.outOfOrderPackets, as: UInt32.self)
        unsentBytes = UInt64(field(Offset.unsentBytes, as: UInt32.self))
        writtenBytes = field(Offset.sentBytes, as: UInt64.self) &- field(Offset.retransmittedBytes, as: UInt64.self) &+ unsentBytes
        let hasDataInFlight: Bool = field(Offset.unacknowledgedPackets, as: UInt32.self) > 0
        hasUndeliveredData = unsentBytes > 0 || hasDataInFlight
        receivedDataAge = .milliseconds(Int64(field(Offset.receivedDataAge, as: UInt32.self)))
        acknowledgementAge = .milliseconds(Int64(field(Offset.acknowledgementAge, as: UInt32.self)))
        // Probes are sent only while no data is in flight. The last data was then acknowledged about one round trip after it was sent.
        let sentDataAge: Interval = .milliseconds(Int64(field(Offset.sentDataAge, as: UInt32.self)))
        deliveryAge = hasDataInFlight ? acknowledgementAge : max(acknowledgementAge, sentDataAge - roundTrip - roundTripVariation.scaled(by: 4))
    }
}
