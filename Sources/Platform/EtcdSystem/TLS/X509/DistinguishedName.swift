/// The subject or the issuer of a certificate (RFC 5280 §4.1.2.4).
struct DistinguishedName {
    /// Two names are the same only if these bytes are, as in Go: letter case and the kind of string count.
    let encoded: ArraySlice<UInt8>
    private var attributes: [(kind: ObjectID, value: String)] = []

    private static let commonName = ObjectID(2, 5, 4, 3)
    private static let abbreviations = [
        commonName: "CN", ObjectID(2, 5, 4, 5): "serialNumber", ObjectID(2, 5, 4, 6): "C", ObjectID(2, 5, 4, 7): "L", ObjectID(2, 5, 4, 8): "ST",
        ObjectID(2, 5, 4, 10): "O", ObjectID(2, 5, 4, 11): "OU", ObjectID(1, 2, 840, 113_549, 1, 9, 1): "emailAddress",
        ObjectID(0, 9, 2342, 19_200_300, 100, 1, 25): "DC",
    ]

    init(_ sequence: DERReader) throws(CertificateFault) {
        var sequence = sequence
        encoded = sequence.rest
        while !sequence.isAtEnd {
            var set = try sequence.enter(.set)
            while !set.isAtEnd {
                var attribute = try set.enter()
                let kind = try attribute.identifier()
                let (tag, contents) = try attribute.next()
                guard let value = Self.string(tag, contents) else { throw attribute.malformed }
                attributes.append((kind, value))
            }
        }
    }

    /// The last one if there are several, as in Go; empty if there is none.
    var commonName: String { attributes.last { $0.kind == Self.commonName }?.value ?? "" }

    var unit: String { attributes.last { $0.kind == ObjectID(2, 5, 4, 11) }?.value ?? "" }

    /// As in `O = etcd, CN = m1`. Control characters are left out, because this goes to logs and terminals.
    var text: String {
        let whole = attributes.map { "\(Self.abbreviations[$0.kind] ?? $0.kind.description) = \($0.value)" }.joined(separator: ", ")
        return String(whole.unicodeScalars.filter { $0.properties.generalCategory != .control })
    }

    /// Nil if the bytes are no string of this kind.
    private static func string(_ tag: DERReader.Tag, _ bytes: ArraySlice<UInt8>) -> String? {
        func ascii(where isAllowed: (UInt8) -> Bool) -> String? { bytes.allSatisfy(isAllowed) ? String(decoding: bytes, as: UTF8.self) : nil }
        switch tag {
        case .utf8String: return String(validating: bytes, as: UTF8.self)
        case .ia5String: return ascii { $0 < 0x80 }
        case .numericString: return ascii { " 0123456789".utf8.contains($0) }
        // The standard has neither * nor &, but many authorities use them.
        case .printableString: return ascii { HostName.isLetterOrDigit($0) || " '()+,-./:=?*&".utf8.contains($0) }
        // In practice this is Latin-1.
        case .teletexString: return String(decoding: bytes.map(UInt16.init), as: UTF16.self)
        case .bmpString where bytes.count % 2 == 0:
            var units = stride(from: bytes.startIndex, to: bytes.endIndex, by: 2).map { UInt16(bytes[$0]) << 8 | UInt16(bytes[$0 + 1]) }
            if units.last == 0 { units.removeLast() }
            return units.contains { (0xD800...0xDFFF).contains($0) } ? nil : String(decoding: units, as: UTF16.self)
        default: return nil
        }
    }
}
