import EtcdBase
import TextFormats

/// Decides what may be shown of a Secret: its metadata, its type and the names of its data. All else is hidden, so that damage which moves data
/// to another field does not reveal it. It also finds the Secrets that are inside of other objects and of text.
enum SecretMask {
    /// Parts of the names of annotations in which kubectl, kapp, Rancher and OpenShift keep a copy of the data.
    private static let copyMarks = ["applied", "original", "token-secret"].map { Array($0.utf8) }
    private static let (kindName, secretKind, dataName) = (Array("kind".utf8), Array("Secret".utf8), Array("ata".utf8))
    private static let protobufType = Array("\n\u{2}v1\u{12}\u{6}Secret".utf8)
    /// In UTF-16 of either byte order, which PowerShell writes.
    private static let wideSecretKind: [UInt8] = Array("S\0e\0c\0r\0e\0t".utf8)
    /// Between a name and its value there is room for quotes that are escaped several times.
    private static let gapBytesMax = 24
    /// Annotations are searched for so many values of the data, and for none that is as short as a common word.
    private static let (copiesMax, copyBytesMin) = (64, 6)

    /// `members` are those of a Secret.
    static func apply(to members: ValueTree.Members, isEncrypted: Bool) -> ValueTree.Members {
        members.map { member in
            switch member.name {
            case "apiVersion", "kind", "type", "immutable": member.with(harmless(member.value))
            case "metadata": member.with(harmless(member.value).changing("annotations") { withoutCopies($0, of: members) })
            case "encrypted" where isEncrypted: member
            case "data", "stringData": member.with(hiddenValues(member.value))
            default: hidden(member)
            }
        }
    }

    /// Masks each Secret in an object of another kind. A reference to a Secret has no data, and stays.
    static func apply(inside field: ValueTree, parsesText: Bool = true) -> ValueTree {
        switch field {
        case .literal, .masked: return field
        case .text(let text): return hasSecret(Array(text.utf8), parsesText: parsesText) ? .masked(field) : field
        case .data(let bytes), .bytes(let bytes): return hasSecret(bytes, parsesText: parsesText) ? .masked(field) : field
        case .list(let elements): return .list(elements.map { apply(inside: $0, parsesText: parsesText) })
        case .object(let members):
            if field["kind"] == .text("Secret"), field["data"] != nil || field["stringData"] != nil {
                return .object(apply(to: members, isEncrypted: false))
            }
            if field["kind"] == .text("SecretList"), case .list(let items)? = field["items"] {
                return field.changing("items") { _ in .list(items.map { .object(apply(to: $0.members, isEncrypted: false)) }) }
            }
            return .object(members.map { $0.with(apply(inside: $0.value, parsesText: parsesText)) })
        }
    }

    /// Whether `kind: Secret` is in the bytes, in any encoding and with any quotes. It is quick, and true for references too.
    static func mentionsKind(_ stored: [UInt8]) -> Bool {
        let bytes: [UInt8] = narrowed(stored)
        return bytes.has(secretKind) { start in
            let (before, after) = (bytes[..<start].suffix(gapBytesMax + kindName.count), bytes[(start + secretKind.count)...])
            if bytes[..<after.startIndex].suffix(protobufType.count).elementsEqual(protobufType) { return true }
            // CBOR has the length before the text, and that looks like a letter.
            if before.dropLast().suffix(kindName.count).elementsEqual(kindName) { return true }
            return !isLetter(before.last) && (!isLetter(after.first) || after.starts(with: "List".utf8)) && Array(before).has(kindName)
        }
    }

    /// Whether the bytes have a Secret with its data. That is exact for JSON. Other text counts if it has the kind and a field of that name.
    static func hasSecret(_ stored: [UInt8], parsesText: Bool = true) -> Bool {
        let bytes: [UInt8] = narrowed(stored)
        guard mentionsKind(bytes) else { return false }
        if parsesText, let document = ValueTree(json: bytes) { return apply(inside: document, parsesText: false) != document }
        return bytes.has(protobufType)
            || bytes.has(dataName) { start in
                let (before, after) = (bytes[..<start], bytes[(start + dataName.count)...].prefix(gapBytesMax))
                func follows(_ text: String) -> Bool { before.suffix(text.utf8.count).elementsEqual(text.utf8) }
                // The first is how CBOR writes the name.
                return follows("Dd") || ((follows("stringD") || (follows("d") && !follows("metad"))) && !isLetter(after.first))
            }
    }

    /// Whether the bytes are text with a Secret, and not what is left of a damaged object.
    static func isManifest(_ bytes: [UInt8]) -> Bool {
        hasSecret(bytes) && (isWide(bytes) || !bytes.contains { $0 < 0x20 && !(0x09...0x0D).contains($0) })
    }

    /// Whether the bytes have the kind in UTF-16.
    static func isWide(_ bytes: [UInt8]) -> Bool { bytes.has(wideSecretKind) }

    /// The names that are looked for are ASCII, so UTF-16 only has to lose its zeros.
    private static func narrowed(_ bytes: [UInt8]) -> [UInt8] { isWide(bytes) ? bytes.filter { $0 != 0 } : bytes }

    /// The bytes of a value of `data`, which JSON has in base64.
    static func content(of field: ValueTree) -> [UInt8]? {
        switch field {
        case .data(let bytes): bytes
        case .text(let text): Base64.decode(Array(text.utf8))
        case .bytes, .literal, .list, .object, .masked: nil
        }
    }

    private static func withoutCopies(_ annotations: ValueTree, of secret: ValueTree.Members) -> ValueTree {
        guard case .object(let members) = annotations else { return annotations }
        let values = secret.filter { $0.name == "data" || $0.name == "stringData" }.flatMap(\.value.members).prefix(copiesMax)
        let contents = values.flatMap { [content(of: $0.value), $0.value.label.map { Array($0.utf8) }] }.compactMap { $0 }
        let copies = contents.filter { $0.count >= copyBytesMin }.flatMap { [$0, Array(Base64.text($0).utf8)] }
        return .object(
            members.map { member in
                guard let text = member.value.label.map({ Array($0.utf8) }), copies.contains(where: { text.has($0) }) else { return member }
                return hidden(member)
            })
    }

    private static func hiddenValues(_ field: ValueTree) -> ValueTree {
        guard case .object(let members) = field else { return .masked(field) }
        return .object(members.map(hidden))
    }

    /// Keeps names and short words, and nothing that may hold an object.
    private static func harmless(_ field: ValueTree) -> ValueTree {
        switch field {
        case .literal, .masked: field
        case .bytes, .data: .masked(field)
        case .text(let text): isWord(text) ? field : .masked(field)
        case .list(let elements): .list(elements.map(harmless))
        case .object(let members): .object(members.map { mayHoldData($0.name) ? hidden($0) : $0.with(harmless($0.value)) })
        }
    }

    /// A field that has only a number is none of the metadata.
    private static func mayHoldData(_ name: String) -> Bool {
        !isWord(name) || Int(name) != nil || name == "data" || name == "stringData" || name == "undecoded"
            || copyMarks.contains { Array(name.utf8).has($0) }
    }

    private static func isWord(_ text: String) -> Bool {
        text.isEmpty || (ValueTree.text(text).label != nil && !text.utf8.contains { $0 == UInt8(ascii: "{") || $0 == UInt8(ascii: "\"") })
    }

    private static func isLetter(_ byte: UInt8?) -> Bool { byte.map { (0x61...0x7A).contains($0 | 0x20) } ?? false }

    private static func hidden(_ member: ValueTree.Member) -> ValueTree.Member {
        isWord(member.name) ? member.with(.masked(member.value)) : .init("(hidden)", .masked(member.value))
    }
}
