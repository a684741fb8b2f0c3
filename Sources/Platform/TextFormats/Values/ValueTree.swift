/// A value of JSON or YAML, or of a format that is shown as one of them. Texts are equal only if their bytes are.
package enum ValueTree: Equatable, Sendable {
    package typealias Members = [Member]

    package struct Member: Equatable, Sendable {
        package var name: String
        package var value: ValueTree
        /// No schema knows the field, and the name is its number.
        package private(set) var isUnknown: Bool = false
        private var nameIfNotUTF8: [UInt8]?

        package init(_ name: String, _ value: ValueTree) { (self.name, self.value) = (name, value) }

        package init(number: UInt32, _ value: ValueTree) { (name, self.value, isUnknown) = ("\(number)", value, true) }

        package init(key: [UInt8], _ value: ValueTree) {
            let text: String? = String(validating: key, as: UTF8.self)
            (name, self.value, nameIfNotUTF8) = (text ?? String(decoding: key, as: UTF8.self), value, text == nil ? key : nil)
        }

        package var key: [UInt8] { nameIfNotUTF8 ?? Array(name.utf8) }

        package func with(_ value: ValueTree) -> Member {
            var member: Member = self
            member.value = value
            return member
        }

        package static func == (one: Member, other: Member) -> Bool {
            one.name.utf8.elementsEqual(other.name.utf8) && one.nameIfNotUTF8 == other.nameIfNotUTF8 && one.value == other.value
        }
    }

    case text(String)
    /// What a schema declares as bytes. It is shown as text in base64.
    case data([UInt8])
    /// What was expected to be text or a message, and is not.
    case bytes([UInt8])
    /// A number, true, false or null, as JSON writes it.
    case literal(String)
    case list([ValueTree])
    case object([Member])
    /// It is compared, but never written.
    indirect case masked(ValueTree)

    package static let null: ValueTree = .literal("null")

    /// Text if the bytes are UTF-8.
    package init(_ bytes: ArraySlice<UInt8>) { self = String(validating: bytes, as: UTF8.self).map { .text($0) } ?? .bytes(Array(bytes)) }

    /// Empty unless it is an object.
    package var members: Members { if case .object(let members) = self { members } else { [] } }

    /// The first member with this name.
    package subscript(name: String) -> ValueTree? { members.first { $0.name == name }?.value }

    /// What is written in its place if it is secret.
    var mask: String {
        switch self {
        case .text(let text): "(hidden, \(text.utf8.count) bytes)"
        case .data(let bytes), .bytes(let bytes): "(hidden, \(bytes.count) bytes)"
        case .literal, .list, .object, .masked: "(hidden)"
        }
    }

    /// With the members of each object in the order of Go's YAML writer, and the unknown ones behind them.
    package func sorted(insideLists: Bool = true) -> ValueTree {
        switch self {
        case .list(let elements) where insideLists: return .list(elements.map { $0.sorted() })
        case .object(let members):
            let known = members.filter { !$0.isUnknown }.map { (Self.rank(of: $0.name), $0) }.sorted { $0.0.lexicographicallyPrecedes($1.0) }
            return .object((known.map(\.1) + members.filter(\.isUnknown)).map { $0.with($0.value.sorted(insideLists: insideLists)) })
        default: return self
        }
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

    package static func == (one: ValueTree, other: ValueTree) -> Bool {
        switch (one, other) {
        case (.text(let one), .text(let other)), (.literal(let one), .literal(let other)): one.utf8.elementsEqual(other.utf8)
        case (.data(let one), .data(let other)), (.bytes(let one), .bytes(let other)): one == other
        case (.list(let one), .list(let other)): one == other
        case (.object(let one), .object(let other)): one == other
        case (.masked(let one), .masked(let other)): one == other
        default: false
        }
    }
}
