import EtcdBase

/// The fields of a message, by which its encoding is translated to JSON and back.
package struct MessageSchema: Sendable {
    package struct Field: Sendable {
        package enum Kind: Sendable {
            case int64, uint64, uint32, bool, string, bytes
            case enumeration(names: StaticString)
            case message(any WireMessage.Type)
        }

        package enum Presence: Sendable {
            /// Zero is left out.
            case implicit
            case explicit, repeated, packed
            /// A case of the message's only oneof.
            case oneof
        }

        let number: UInt32
        let kind: Kind
        let presence: Presence

        package init(_ number: UInt32, _ kind: Kind, _ presence: Presence = .implicit) {
            (self.number, self.kind, self.presence) = (number, kind, presence)
        }

        var isList: Bool { presence == .repeated || presence == .packed }
    }

    /// All spellings of the fields' names; see `NameTable`.
    let spellings: StaticString
    /// As in the .proto file.
    package let names: [String]
    /// In ascending order of their numbers.
    let fields: [Field]

    @inline(never)
    package init(_ spellings: StaticString, _ fields: [Field]) {
        (self.spellings, self.fields) = (spellings, fields)
        names = spellings.description.split(separator: ",").map { String($0.prefix { $0 != "|" }) }
    }
}
