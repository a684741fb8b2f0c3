import TextFormats

/// A decoded value, or a part of it, in any of the encodings.
enum KubernetesField: Equatable, Sendable {
    typealias Members = [Member]

    struct Member: Equatable, Sendable {
        var name: String
        var field: KubernetesField
        /// The schema does not know the field, and the name is its number.
        var isUnknown = false

        init(_ name: String, _ field: KubernetesField) { (self.name, self.field) = (name, field) }

        init(number: UInt32, _ field: KubernetesField) { (name, self.field, isUnknown) = ("\(number)", field, true) }

        func with(_ field: KubernetesField) -> Member {
            var member = self
            member.field = field
            return member
        }
    }

    case text(String)
    /// What Kubernetes declares as bytes, and shows as text in base64.
    case data([UInt8])
    /// What was expected to be text or a message, and is not.
    case bytes([UInt8])
    /// A number, true, false or null, as JSON writes it.
    case literal(String)
    case list([KubernetesField])
    case object([Member])
    /// It is compared, but never written.
    indirect case masked(KubernetesField)

    static let null = literal("null")

    /// These bound the stack and the memory of a decoder. What is beyond them is shown as bytes.
    static let depthMax = 100
    static let countMax = 500_000

    /// Text if the bytes are UTF-8.
    init(_ bytes: ArraySlice<UInt8>) { self = String(validating: bytes, as: UTF8.self).map { .text($0) } ?? .bytes(Array(bytes)) }

    /// The member for what is damaged, or beyond the limits.
    static func undecoded(_ bytes: ArraySlice<UInt8>) -> Member { Member("undecoded", KubernetesField(bytes)) }

    /// Whether a brief reading needs this member of an object that has `depth` others around it.
    static func isInBrief(_ name: String, depth: Int) -> Bool {
        depth == 0 ? name == "apiVersion" || name == "kind" || name == "metadata" : depth == 1 && (name == "name" || name == "namespace")
    }

    static func isPrintable(_ text: String) -> Bool {
        text.utf8.allSatisfy { $0 >= 0x20 && $0 < 0x7F } || text.unicodeScalars.allSatisfy(GoText.isPrintable)
    }

    /// Empty unless it is an object.
    var members: Members { if case .object(let members) = self { members } else { [] } }

    /// The first member with this name.
    subscript(name: String) -> KubernetesField? { members.first { $0.name == name }?.field }

    /// The text, if it is short, printable and not empty. A name whose length is damaged, so that it takes in the next fields, is not.
    var label: String? {
        guard case .text(let text) = self, (1...512).contains(text.utf8.count), Self.isPrintable(text) else { return nil }
        return text
    }

    /// The lists of the fields that each manager owns are often longer than the object, and kubectl leaves them out too.
    var withoutManagedFields: KubernetesField {
        changing("metadata") { $0["managedFields"] == nil ? $0 : .object($0.members.filter { $0.name != "managedFields" }) }
    }

    /// With the members of each object in kubectl's order, and the unknown ones behind them.
    var sorted: KubernetesField {
        switch self {
        case .list(let elements): return .list(elements.map(\.sorted))
        case .object(let members):
            let known = members.filter { !$0.isUnknown }.map { (Self.rank(of: $0.name), $0) }.sorted { $0.0.lexicographicallyPrecedes($1.0) }
            return .object((known.map(\.1) + members.filter(\.isUnknown)).map { $0.with($0.field.sorted) })
        case .text, .data, .bytes, .literal, .masked: return self
        }
    }

    func changing(_ name: String, _ change: (KubernetesField) -> KubernetesField) -> KubernetesField {
        guard case .object(let members) = self else { return self }
        return .object(members.map { $0.name == name ? $0.with(change($0.field)) : $0 })
    }

    /// Signs come first, then numbers by their value, then letters.
    private static func rank(of name: String) -> [UInt64] {
        let (numbers, letters): (UInt64, UInt64) = (1 << 8, 1 << 63)
        var (ranks, rest) = ([UInt64](), Array(name.utf8)[...])
        while let byte = rest.first {
            let digits = rest.prefix(18).prefix { (0x30...0x39).contains($0) }
            if digits.isEmpty {
                ranks.append(UInt64(byte) + (byte >= 0x80 || (0x61...0x7A).contains(byte | 0x20) ? letters : 0))
            } else {
                ranks += [numbers + digits.reduce(0) { $0 * 10 + UInt64($1 - 0x30) }, UInt64(digits.count)]
            }
            rest = rest.dropFirst(max(1, digits.count))
        }
        return ranks
    }
}
