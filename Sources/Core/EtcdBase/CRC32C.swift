import CEtcdSystem

/// CRC-32C (Castagnoli), the checksum of etcd's WAL and of all its hashes: reflected polynomial 0x82F63B78, initial value and
/// final xor 0xFFFFFFFF. The sum over all parts, each `continuing` the one before, equals the sum over the whole.
package enum CRC32C {
    private static let table: [UInt32] = (0..<256).map { index in
        (0..<8).reduce(UInt32(index)) { sum, _ in sum & 1 == 1 ? (sum >> 1) ^ 0x82F6_3B78 : sum >> 1 }
    }

    package static func checksum(continuing sum: UInt32 = 0, _ bytes: RawSpan) -> UInt32 {
        // Not kept in a lazy global: each use of one is a call of the runtime, and this function runs for each row that is read.
        guard csystem_has_crc32c() != 0 else { return checksumByTable(continuing: sum, bytes) }
        return unsafe bytes.withUnsafeBytes { raw in
            guard let start = raw.baseAddress else { return sum }
            if raw.count >= 4096 { return unsafe csystem_crc32c_long(sum, start.assumingMemoryBound(to: UInt8.self), raw.count, nil) }
            return unsafe csystem_crc32c_hardware(sum, start.assumingMemoryBound(to: UInt8.self), raw.count)
        }
    }

    /// Also appends the bytes to `out`, in the same pass.
    package static func checksum(continuing sum: UInt32, _ bytes: RawSpan, copyingTo out: inout ByteBuffer) -> UInt32 {
        guard csystem_has_crc32c() != 0 else {
            out.append(bytes)
            return checksumByTable(continuing: sum, bytes)
        }
        var sum: UInt32 = sum
        unsafe bytes.withUnsafeBytes { source in
            unsafe out.appendUninitialized(source.count) { room in
                sum = unsafe csystem_crc32c_long(sum, source.baseAddress, source.count, room.baseAddress)
                return source.count
            }
        }
        return sum
    }

    /// The same checksum without the processor's instruction: for other machines, and to test the fast version.
    package static func checksumByTable(continuing sum: UInt32 = 0, _ bytes: RawSpan) -> UInt32 {
        var rest = ~sum
        for index in 0..<bytes.byteCount {
            rest = table[Int(UInt8(truncatingIfNeeded: rest) ^ bytes.byte(at: index))] ^ (rest >> 8)
        }
        return ~rest
    }

    /// Bytes that are known by their checksum and their number alone. A checksum can go on over them without reading them.
    package struct Part: Sendable {
        private let sum: UInt32
        /// x to the power of the number of bits, modulo the polynomial.
        private var shift = Part.one

        private static let one: UInt32 = 1 << 31

        /// The shifts for 0 to 255 bytes, then for 0 to 255 times 256 bytes, and so on.
        private static let shifts: [UInt32] = {
            var (shifts, step) = ([UInt32](), one >> 8)
            for _ in 0..<MemoryLayout<Int>.size {
                var shift = one
                for _ in 0..<256 {
                    shifts.append(shift)
                    shift = product(shift, step)
                }
                step = shift
            }
            return shifts
        }()

        package init(sum: UInt32, byteCount: Int) {
            self.sum = sum
            var (rest, table) = (byteCount, 0)
            while rest > 0 {
                let factor = Self.shifts[table + (rest & 255)]
                shift = table == 0 ? factor : Self.product(shift, factor)
                (rest, table) = (rest >> 8, table + 256)
            }
        }

        package func checksum(continuing before: UInt32) -> UInt32 { Self.product(before, shift) ^ sum }

        /// Of two polynomials, whose highest bit stands for 1.
        private static func product(_ a: UInt32, _ b: UInt32) -> UInt32 {
            var (product, a, b): (UInt32, UInt32, UInt32) = (0, a, b)
            for _ in 0..<32 {
                product ^= b & (0 &- (a >> 31))
                a <<= 1
                b = (b >> 1) ^ (0x82F6_3B78 & (0 &- (b & 1)))
            }
            return product
        }
    }
}
