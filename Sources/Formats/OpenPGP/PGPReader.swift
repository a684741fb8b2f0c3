/// Reads the packets of RFC 4880 §4 and the fields in them.
struct PGPReader {
    enum Tag: UInt8 {
        case sessionKey = 1
        case secretKey = 5
        case secretSubkey = 7
        case compressed = 8
        case encryptedWithoutCheck = 9
        case literal = 11
        case encrypted = 18
        case encryptedWithOCB = 20
    }

    private(set) var rest: ArraySlice<UInt8>
    /// What is thrown when the bytes are not as they should be.
    let damage: OpenPGPError

    init(_ bytes: [UInt8], damage: OpenPGPError) {
        rest = bytes[...]
        self.damage = damage
    }

    mutating func bytes(_ count: Int) throws(OpenPGPError) -> [UInt8] {
        guard count <= rest.count else { throw damage }
        defer { rest = rest.dropFirst(count) }
        return Array(rest.prefix(count))
    }

    mutating func number(bytes count: Int = 1) throws(OpenPGPError) -> Int { try bytes(count).reduce(0) { $0 << 8 | Int($1) } }

    /// A field after one byte that has its length.
    mutating func counted() throws(OpenPGPError) -> [UInt8] { try bytes(try number()) }

    /// A multiprecision integer (§3.2), with the highest byte first.
    mutating func integer() throws(OpenPGPError) -> [UInt8] { try bytes((try number(bytes: 2) + 7) / 8) }

    /// Nil at the end. The tag is nil for a packet that has no part in decryption, such as a signature.
    mutating func packet() throws(OpenPGPError) -> (tag: Tag?, body: PGPReader)? {
        guard let header = rest.popFirst() else { return nil }
        guard header & 0x80 != 0 else { throw damage }
        if header & 0x40 != 0 { return (Tag(rawValue: header & 0x3F), PGPReader(try newFormatBody(), damage: damage)) }
        let length = header & 3 == 3 ? rest.count : try number(bytes: 1 << Int(header & 3))
        return (Tag(rawValue: header >> 2 & 0x0F), PGPReader(try bytes(length), damage: damage))
    }

    /// §4.2.2: any number of parts with partial lengths, and a last one.
    private mutating func newFormatBody() throws(OpenPGPError) -> [UInt8] {
        var body: [UInt8] = []
        var first = try number()
        while (224..<255).contains(first) {
            body += try bytes(1 << (first & 0x1F))
            first = try number()
        }
        let length = first < 192 ? first : first == 255 ? try number(bytes: 4) : (first - 192) << 8 + (try number()) + 192
        return body + (try bytes(length))
    }

    /// The checksum of secret keys and session keys.
    static func checksum(_ bytes: some Sequence<UInt8>) -> Int { bytes.reduce(0) { ($0 + Int($1)) & 0xFFFF } }
}
