import EtcdBase
import EtcdWire

/// A lease as the bucket `lease` stores it: the key is the id in big-endian order, the value a leasepb.Lease (formats.md §4.2).
///
/// The id is any number except 0. Clients may choose a negative id, and such a lease must be found after a restart too (etcd #14239).
package struct LeaseRow: Equatable, Sendable {
    package var id: LeaseID
    /// The granted TTL, seconds.
    package var ttl: Int64
    /// Seconds that were left at the last checkpoint; 0 if there is no checkpoint.
    package var remainingTTL: Int64

    package init(id: LeaseID, ttl: Int64, remainingTTL: Int64 = 0) {
        self.id = id
        self.ttl = ttl
        self.remainingTTL = remainingTTL
    }

    package init(key: RawSpan, value: RawSpan) throws(LeaseError) {
        let hex = Hex.text(key.array)
        guard key.byteCount == 8 else { throw .damagedRow(key: hex, reason: "a lease's key has 8 bytes, not \(key.byteCount)") }
        let message: Leasepb.Lease
        do { message = try Leasepb.Lease(decoding: value) } catch {
            throw .damagedRow(key: hex, reason: "the value is not a leasepb.Lease (\(error))")
        }
        let id = Int64(bitPattern: key.loadBigEndian64(at: 0))
        guard id == message.id, id != 0 else {
            throw .damagedRow(key: hex, reason: "the value names lease \(message.id)")
        }
        self.init(id: LeaseID(id), ttl: message.ttl, remainingTTL: message.remainingTTL)
    }

    /// The key of a lease's row.
    package static func key(_ id: LeaseID) -> [UInt8] {
        (0..<8).map { UInt8(truncatingIfNeeded: id.rawValue >> (56 - 8 * $0)) }
    }

    package var value: [UInt8] {
        var message = Leasepb.Lease()
        message.id = id.rawValue
        message.ttl = ttl
        message.remainingTTL = remainingTTL
        var buffer = ByteBuffer(capacity: message.encodedSize)
        message.encode(into: &buffer)
        return buffer.span.array
    }
}
