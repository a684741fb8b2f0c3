/// Decides what may be shown of a Secret: its metadata, its type and the names of its data. All else is hidden, so that damage which moves data
/// to another field does not reveal it.
enum SecretMask {
    /// Parts of the names of annotations in which kubectl, kapp, Rancher and OpenShift keep a copy of the data.
    private static let copyMarks = ["applied", "original", "token-secret"].map { Array($0.utf8) }

    static func apply(to members: KubernetesField.Members, isEncrypted: Bool) -> KubernetesField.Members {
        members.map { name, field in
            switch name {
            case "apiVersion", "kind", "type", "immutable", "metadata": (name, harmless(field))
            case "encrypted" where isEncrypted: (name, field)
            case "data", "stringData": (name, hiddenValues(field))
            default: (shown(name), hidden(field))
            }
        }
    }

    private static func hiddenValues(_ field: KubernetesField) -> KubernetesField {
        guard case .object(let members) = field else { return hidden(field) }
        return .object(members.map { (shown($0.name), hidden($0.field)) })
    }

    /// Keeps names and short words, and nothing that may hold an object.
    private static func harmless(_ field: KubernetesField) -> KubernetesField {
        switch field {
        case .literal: field
        case .bytes: hidden(field)
        case .text(let text): isWord(text) ? field : hidden(field)
        case .list(let elements): .list(elements.map(harmless))
        case .object(let members): .object(members.map { (shown($0.name), mayHoldData($0.name) ? hidden($0.field) : harmless($0.field)) })
        }
    }

    /// A field that has only a number is none of the metadata.
    private static func mayHoldData(_ name: String) -> Bool {
        Int(name) != nil || name == "data" || name == "stringData" || name == "undecoded" || copyMarks.contains(where: Array(name.utf8).has)
    }

    private static func isWord(_ text: String) -> Bool {
        text.isEmpty || (KubernetesField.text(text).label != nil && !text.utf8.contains { $0 == UInt8(ascii: "{") || $0 == UInt8(ascii: "\"") })
    }

    private static func shown(_ name: String) -> String { isWord(name) ? name : "(hidden)" }

    private static func hidden(_ field: KubernetesField) -> KubernetesField {
        switch field {
        case .text(let text): .text("(hidden, \(text.utf8.count) bytes)")
        case .bytes(let bytes): .text("(hidden, \(bytes.count) bytes)")
        case .literal, .list, .object: .text("(hidden)")
        }
    }
}
