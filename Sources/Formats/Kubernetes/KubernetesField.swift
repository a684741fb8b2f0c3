import CommandLine

/// A decoded value, or a part of it, in any of the encodings.
enum KubernetesField: Sendable {
    typealias Members = [(name: String, field: KubernetesField)]

    case text(String)
    case bytes([UInt8])
    /// A number, true, false or null, as JSON writes it.
    case literal(String)
    case list([KubernetesField])
    case object([(name: String, field: KubernetesField)])

    /// These bound the stack and the memory of a decoder. What is beyond them is shown as bytes.
    static let depthMax = 100
    static let countMax = 500_000

    /// Text if the bytes are UTF-8.
    init(_ bytes: ArraySlice<UInt8>) { self = String(validating: bytes, as: UTF8.self).map { .text($0) } ?? .bytes(Array(bytes)) }

    /// The member for what is damaged, or beyond the limits.
    static func undecoded(_ bytes: ArraySlice<UInt8>) -> (name: String, field: KubernetesField) { ("undecoded", KubernetesField(bytes)) }

    /// Whether a brief reading needs this member of an object that has `depth` others around it.
    static func isInBrief(_ name: String, depth: Int) -> Bool {
        depth == 0 ? name == "apiVersion" || name == "kind" || name == "metadata" : depth == 1 && (name == "name" || name == "namespace")
    }

    static func isPrintable(_ text: String) -> Bool {
        text.utf8.allSatisfy { $0 >= 0x20 && $0 < 0x7F } || text.unicodeScalars.allSatisfy(GoText.isPrintable)
    }

    /// The first member with this name.
    subscript(name: String) -> KubernetesField? {
        guard case .object(let members) = self else { return nil }
        return members.first { $0.name == name }?.field
    }

    /// The text, if it is short, printable and not empty. A name whose length is damaged, so that it takes in the next fields, is not.
    var label: String? {
        guard case .text(let text) = self, (1...512).contains(text.utf8.count), Self.isPrintable(text) else { return nil }
        return text
    }

    /// Without the lists of fields that each manager owns, which are often longer than the object.
    var withShortManagedFields: KubernetesField {
        changing("metadata") { metadata in
            metadata.changing("managedFields") { managers in
                guard case .list(let entries) = managers else { return managers }
                return .list(
                    entries.map { entry in
                        guard case .object(let members) = entry else { return entry }
                        return .object(members.filter { !$0.name.hasPrefix("fields") })
                    })
            }
        }
    }

    private func changing(_ name: String, _ change: (KubernetesField) -> KubernetesField) -> KubernetesField {
        guard case .object(let members) = self else { return self }
        return .object(members.map { $0.name == name ? (name, change($0.field)) : $0 })
    }
}
