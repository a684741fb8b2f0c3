/// Reads the values of one part of a certificate, one after the other (ITU-T X.690 §10). It refuses every encoding but the shortest.
struct DERReader {
    typealias Contents = ArraySlice<UInt8>

    struct Tag: Hashable {
        let byte: UInt8

        static let boolean = Tag(byte: 0x01)
        static let integer = Tag(byte: 0x02)
        static let bitString = Tag(byte: 0x03)
        static let octetString = Tag(byte: 0x04)
        static let identifier = Tag(byte: 0x06)
        static let utf8String = Tag(byte: 0x0C)
        static let numericString = Tag(byte: 0x12)
        static let printableString = Tag(byte: 0x13)
        static let teletexString = Tag(byte: 0x14)
        static let ia5String = Tag(byte: 0x16)
        static let utcTime = Tag(byte: 0x17)
        static let generalizedTime = Tag(byte: 0x18)
        static let bmpString = Tag(byte: 0x1E)
        static let sequence = Tag(byte: 0x30)
        static let set = Tag(byte: 0x31)

        /// `[number]` with a simple value.
        static func field(_ number: UInt8) -> Tag { Tag(byte: 0x80 | number) }
        /// `[number]` with other values in it.
        static func group(_ number: UInt8) -> Tag { Tag(byte: 0xA0 | number) }
    }

    /// What is not read yet.
    private(set) var rest: Contents
    /// What is being read, as errors name it.
    private let part: String

    init(_ bytes: Contents, part: String) {
        rest = bytes
        self.part = part
    }

    var isAtEnd: Bool { rest.isEmpty }
    var malformed: CertificateFault { CertificateFault("malformed \(part)") }

    func isNext(_ tag: Tag) -> Bool { rest.first == tag.byte }

    mutating func next() throws(CertificateFault) -> (tag: Tag, contents: Contents) {
        // Certificates have no tags of more than one byte.
        guard let tag = rest.popFirst(), tag & 0x1F != 0x1F, let first = rest.popFirst() else { throw malformed }
        var length = Int(first)
        if first >= 0x80 {
            let count = Int(first & 0x7F)
            guard (1...3).contains(count), rest.count >= count, rest.first != 0 else { throw malformed }
            length = rest.prefix(count).reduce(0) { $0 << 8 | Int($1) }
            rest = rest.dropFirst(count)
            guard length >= 0x80 else { throw malformed }
        }
        guard length <= rest.count else { throw malformed }
        defer { rest = rest.dropFirst(length) }
        return (Tag(byte: tag), rest.prefix(length))
    }

    mutating func read(_ tag: Tag) throws(CertificateFault) -> Contents {
        guard isNext(tag) else { throw malformed }
        return try next().contents
    }

    /// Nil if another value comes next, or none.
    mutating func readIfPresent(_ tag: Tag) throws(CertificateFault) -> Contents? { isNext(tag) ? try read(tag) : nil }

    /// A reader for the values inside the next one.
    mutating func enter(_ tag: Tag = .sequence, part: String? = nil) throws(CertificateFault) -> DERReader {
        DERReader(try read(tag), part: part ?? self.part)
    }

    /// Reads all that is left, with one call of `element` for each entry.
    mutating func list<Element>(_ element: (inout DERReader) throws(CertificateFault) -> Element) throws(CertificateFault) -> [Element] {
        var elements: [Element] = []
        while !isAtEnd { elements.append(try element(&self)) }
        return elements
    }

    /// False if it is left out.
    mutating func flag() throws(CertificateFault) -> Bool {
        guard let contents = try readIfPresent(.boolean) else { return false }
        guard contents == [0] || contents == [0xFF] else { throw malformed }
        return contents == [0xFF]
    }

    /// In two's complement, of any length.
    mutating func bigInteger(_ tag: Tag = .integer) throws(CertificateFault) -> Contents {
        let bytes = try read(tag)
        guard let first = bytes.first else { throw malformed }
        if let second = bytes.dropFirst().first, first == 0 && second < 0x80 || first == 0xFF && second >= 0x80 { throw malformed }
        return bytes
    }

    mutating func integer(_ tag: Tag = .integer) throws(CertificateFault) -> Int {
        let bytes = try bigInteger(tag)
        guard bytes.count <= 8 else { throw malformed }
        return bytes.reduce(bytes[bytes.startIndex] < 0x80 ? 0 : -1) { $0 << 8 | Int($1) }
    }

    /// The bits that fill the last byte are zero.
    mutating func bits() throws(CertificateFault) -> Contents {
        var bytes = try read(.bitString)
        guard let unused = bytes.popFirst(), unused < 8, (bytes.last ?? 0xFF) & (1 << unused - 1) == 0 else { throw malformed }
        return bytes
    }

    mutating func identifier() throws(CertificateFault) -> ObjectID {
        let bytes = try read(.identifier)
        guard let last = bytes.last, last < 0x80 else { throw malformed }
        return ObjectID(encoded: bytes)
    }
}
