import EtcdBase
import EtcdSystem

/// The text with which a file of `age` begins (c2sp.org/age, "Header"): the file's key, wrapped for each recipient, and a MAC of all that.
struct AgeHeader {
    /// A stanza of the type X25519.
    struct Stanza {
        let share: [UInt8]
        let body: [UInt8]
    }

    static let fileKeyBytes = 16
    private static let format = "age-encryption.org/"
    private static let bytesMax = 1 << 20
    private static let lineBytesMax = 16 << 10
    private static let bodyColumns = 64
    /// Each pair of a stanza and an identity costs a multiplication on the curve.
    private static let attemptsMax = 50_000

    private let input: ArchiveStream
    private var stanzas: [Stanza] = []
    private var otherTypes: [String] = []
    private var label: [String] = []
    /// All that was read.
    private var text: [UInt8] = []

    static func begins(_ head: [UInt8]) -> Bool { head.starts(with: format.utf8) }

    /// The type of a stanza that wraps no key. Readers pass over the types that they do not know.
    private static let labelType: String = "etcd-backup"

    /// The words of that stanza, which nothing has authenticated yet. Empty if the file has none.
    static func label(_ input: ArchiveStream) throws(ArchiveError) -> [String] {
        var header: AgeHeader = AgeHeader(input: input)
        _ = try header.read()
        return header.label
    }

    static func text(fileKey: [UInt8], recipients: [AgeRecipient], label: [String] = []) throws(ArchiveError) -> [UInt8] {
        var text = format + "v1\n"
        for stanza in recipients.map({ $0.wrap(fileKey) }) { text += "-> X25519 \(base64(stanza.share))\n\(base64(stanza.body))\n" }
        if !label.isEmpty { text += "-> \(labelType) \(label.joined(separator: " "))\n\n" }
        text += "---"
        text += " \(base64(mac(Array(text.utf8), fileKey)))\n"
        guard text.utf8.count <= bytesMax else { throw ArchiveError("\(recipients.count) recipients are too many for one file; give fewer") }
        return Array(text.utf8)
    }

    /// Reads the header, and returns the file's key.
    static func fileKey(_ input: ArchiveStream, identities: [AgeIdentity]) throws(ArchiveError) -> [UInt8] {
        var header = AgeHeader(input: input)
        let (signed, found) = try header.read()
        let key = try header.unwrap(identities)
        guard AgeCrypto.areEqual(mac(signed, key), found) else { throw input.damaged("its header was altered") }
        return key
    }

    /// Returns the text that the MAC covers, and the MAC.
    private mutating func read() throws(ArchiveError) -> (signed: [UInt8], mac: [UInt8]) {
        let version = try line()
        guard version.last != 0x0D else { throw input.damaged("it was copied as text, which has changed its line endings") }
        guard version.elementsEqual((Self.format + "v1").utf8) else {
            throw ArchiveError("\(input.name) is damaged, or has another version of age's format than v1; decrypt it first with age -d")
        }
        while true {
            let start = text.count
            let words = try line().split(separator: 0x20, omittingEmptySubsequences: false).map(Array.init)
            guard words.count >= 2, words.allSatisfy({ !$0.isEmpty && $0.allSatisfy { $0 > 0x20 && $0 < 0x7F } }) else { throw malformed }
            if words[0].elementsEqual("---".utf8), words.count == 2 { return (Array(text[..<(start + 3)]), try bytes(words[1])) }
            guard words[0].elementsEqual("->".utf8) else { throw malformed }
            try readStanza(type: String(decoding: words[1], as: UTF8.self), arguments: words[2...])
        }
    }

    private mutating func readStanza(type: String, arguments: ArraySlice<[UInt8]>) throws(ArchiveError) {
        var body: [UInt8] = []
        while true {
            let line = try line()
            guard line.count <= Self.bodyColumns else { throw malformed }
            body += try bytes(line)
            if line.count < Self.bodyColumns { break }
        }
        guard type != Self.labelType else { return label = arguments.map { String(decoding: $0, as: UTF8.self) } }
        guard type == "X25519" else { return otherTypes.append(type) }
        guard arguments.count == 1, body.count == Self.fileKeyBytes + AgeCrypto.tagBytes else { throw malformed }
        let share = try bytes(arguments[arguments.startIndex])
        guard share.count == AgeCrypto.keyBytes else { throw malformed }
        stanzas.append(Stanza(share: share, body: body))
    }

    private func unwrap(_ identities: [AgeIdentity]) throws(ArchiveError) -> [UInt8] {
        let name = input.name
        guard !stanzas.isEmpty, !otherTypes.contains("scrypt") else {
            guard let type = otherTypes.first, stanzas.isEmpty else { throw malformed }
            let means = type == "scrypt" ? "with a passphrase" : type.hasPrefix("ssh-") ? "to an SSH key" : "to a key of the type \(type.prefix(40))"
            throw ArchiveError("\(name) is encrypted \(means), which is not supported; decrypt it first with age -d", lacksIdentity: true)
        }
        guard !identities.isEmpty else {
            throw ArchiveError("\(name) is encrypted; name the file with its private key: --identity FILE", lacksIdentity: true)
        }
        guard stanzas.count * identities.count <= Self.attemptsMax else {
            throw ArchiveError(
                "\(name) has \(stanzas.count) recipients: too many to try \(identities.count) identities; give fewer", lacksIdentity: true)
        }
        for identity in identities {
            for stanza in stanzas { if let key = identity.unwrap(stanza) { return key } }
        }
        let tried = identities.prefix(3).map(\.recipient.description).joined(separator: ", ") + (identities.count > 3 ? ", …" : "")
        throw ArchiveError(
            "\(name) is encrypted to another key than that of the identity (\(tried)), or its header is damaged; give the right file with --identity",
            lacksIdentity: true)
    }

    private var malformed: ArchiveError { input.damaged("its header is not in the format of age") }

    /// Without its line feed.
    private mutating func line() throws(ArchiveError) -> [UInt8] {
        let line = try input.line(bytesMax: Self.lineBytesMax)
        guard line.last == 0x0A else { throw try input.isAtEnd() ? input.truncated() : malformed }
        text += line
        guard text.count <= Self.bytesMax else { throw input.damaged("its header is larger than \(Self.bytesMax >> 20) MiB") }
        return line.dropLast()
    }

    /// The format allows one spelling only: the standard alphabet, no padding, and zeros in the unused bits.
    private func bytes(_ text: [UInt8]) throws(ArchiveError) -> [UInt8] {
        guard let bytes = Base64.decode(text), Self.base64(bytes).utf8.elementsEqual(text) else { throw malformed }
        return bytes
    }

    private static func base64(_ bytes: [UInt8]) -> String { String(Base64.text(bytes).prefix { $0 != "=" }) }

    private static func mac(_ text: [UInt8], _ fileKey: [UInt8]) -> [UInt8] {
        Crypto.hmac(key: AgeCrypto.derive(fileKey, salt: [], label: "header"), text)
    }
}
