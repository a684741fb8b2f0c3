import EtcdBase

/// Writes the header blocks of responses (RFC 7541).
///
/// Only the two fields that all gRPC answers have in common enter the client's table, so that the heads and trailers of most answers are the same few
/// bytes. All others are spelt out.
struct HPACKEncoder {
    /// How many of `content-type: application/grpc` and `grpc-status: 0` are in the client's table, in this order.
    private var remembered = 0
    /// Both fit into the client's table.
    private var remembers = true
    /// What the next block has to say first.
    private var newCapacity: Int?

    /// What the two fields take of the table (RFC 7541 §4.1).
    private static let bytes = 28 + 12 + 2 * HPACKTable.overhead

    /// The client allows another size of its table.
    mutating func resize(to capacity: Int) {
        newCapacity = min(capacity, HPACKTable.bytesMax)
        remembers = capacity >= Self.bytes
        remembered = 0
    }

    /// Every block begins with it (RFC 7541 §4.2). The table is emptied first, so that both ends know what is in it.
    @inline(__always)
    mutating func begin(_ out: inout ByteBuffer) {
        guard let newCapacity else { return }
        out.append(0x20)
        out.append(number: newCapacity, bits: 5, 0x20)
        self.newCapacity = nil
    }

    /// `:status: 200`, `content-type: application/grpc`.
    mutating func appendGRPCHead(_ out: inout ByteBuffer) {
        out.append(0x88)
        switch (remembered, remembers) {
        case (0, false): out.append(field: "content-type", "application/grpc")
        case (0, true):
            out.append(0x5F)
            out.append(string: "application/grpc")
            remembered = 1
        default: out.append(UInt8(0x80 + HPACKStaticTable.count + remembered))
        }
    }

    /// `grpc-status: 0`. The head of the same answer has gone before.
    mutating func appendOK(_ out: inout ByteBuffer) {
        switch remembered {
        case 0: out.append(field: "grpc-status", "0")
        case 1:
            out.append(0x40)
            out.append(string: "grpc-status")
            out.append(string: "0")
            remembered = 2
        default: out.append(UInt8(0x80 + HPACKStaticTable.count + 1))
        }
    }
}

extension ByteBuffer {
    /// A literal field that the client does not remember (RFC 7541 §6.2.2). Its name is written in lower case, as HTTP/2 wants it.
    mutating func append(field name: String, _ value: String) {
        append(0)
        append(number: name.utf8.count, bits: 7, 0)
        for byte in name.utf8 { append(UInt8(ascii: "A")...UInt8(ascii: "Z") ~= byte ? byte | 0x20 : byte) }
        append(string: value)
    }

    fileprivate mutating func append(string: String) {
        append(number: string.utf8.count, bits: 7, 0)
        append(string)
    }

    /// RFC 7541 §5.1. `flags`: the bits above.
    fileprivate mutating func append(number: Int, bits: UInt8, _ flags: UInt8) {
        let mask = 1 << Int(bits) - 1
        guard number >= mask else { return append(flags | UInt8(number)) }
        append(flags | UInt8(mask))
        append(varint: UInt64(number - mask))
    }
}
