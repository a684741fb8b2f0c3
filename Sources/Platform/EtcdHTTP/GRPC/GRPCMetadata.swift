import EtcdBase

/// The header fields of a gRPC call that belong to its caller and not to the protocol, in the order in which they travel.
///
/// Names are in lower case. The value of a name that ends in `-bin` is base64 and passes unchanged.
package struct GRPCMetadata: Sendable, Equatable, ExpressibleByDictionaryLiteral {
    package struct Field: Sendable, Equatable {
        package let name: String
        package let value: String
    }

    package private(set) var fields: [Field] = []

    package init() {}

    package init(dictionaryLiteral elements: (String, String)...) { for (name, value) in elements { append(name, value) } }

    package mutating func append(_ name: String, _ value: String) { fields.append(Field(name: name.lowercased(), value: value)) }

    package mutating func append(_ other: GRPCMetadata) { fields += other.fields }

    /// The value of the first field of that name.
    package subscript(name: String) -> String? { fields.first { $0.name == name }?.value }

    package var isEmpty: Bool { fields.isEmpty }

    /// Names that the protocol uses itself. They are never part of the metadata, so that a received call can be sent on as it is.
    static func isReserved(_ name: RawSpan) -> Bool {
        guard name.byteCount > 0, name.byte(at: 0) != UInt8(ascii: ":") else { return true }
        return reserved.contains { name.equals($0.span) }
    }

    private static let reserved = [
        "content-type", "grpc-encoding", "grpc-message", "grpc-message-type", "grpc-status", "grpc-timeout", "te", "user-agent",
    ].map { Bytes($0) }

    /// What HTTP/2 cannot carry, in grpc-go's words; nil when all is well.
    package var problem: String? {
        for field in fields {
            guard !field.name.isEmpty, field.name.utf8.allSatisfy(GRPCMetadata.isNameByte) else {
                return "header key \"\(field.name)\" contains illegal characters not in [0-9a-z-_.]"
            }
            guard field.name.hasSuffix("-bin") || field.value.utf8.allSatisfy({ $0 >= 0x20 && $0 <= 0x7E }) else {
                return "header key \"\(field.name)\" contains value with non-printable ASCII characters"
            }
        }
        return nil
    }

    private static func isNameByte(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "-"), UInt8(ascii: "_"),
            UInt8(ascii: "."):
            true
        default: false
        }
    }
}
