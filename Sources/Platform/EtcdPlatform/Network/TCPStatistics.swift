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

    /// Byte offsets in `struct tcp_info` of <linux/tcp.h>, which only grows at its end. glibc's copy of the struct lacks the later fields.
    private enum Offset {
        static let unacknowledgedPackets: Int = 24
        static let roundTrip: Int = 68
        static let roundTripVariation: Int = 72
        static let acknowledgedBytes: Int = 120
        static let unsentBytes: Int = 144
        static let receivedPackets: Int = 152
        static let deliveredPackets: Int = 192
        static let end: Int = 200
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
        hasUndeliveredData = field(Offset.unacknowledgedPackets, as: UInt32.self) > 0 || field(Offset.unsentBytes, as: UInt32.self) > 0
    }
}
