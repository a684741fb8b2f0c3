import EtcdBase
import EtcdSystem

/// A public X25519 key of `age`, to which files are encrypted.
package struct AgeRecipient: Hashable, Sendable, CustomStringConvertible {
    let point: [UInt8]

    /// `age1…`
    package var description: String { Bech32.encode(point, prefix: "age") }

    /// One `age1…` key, or a recipients file; never none. `source` names the flag or the file in messages.
    package static func parse(_ text: [UInt8], source: String) throws(ArchiveError) -> [AgeRecipient] {
        let words = try AgeKeyText.words(text, source: source)
        if let secret = words.first(where: { AgeKeyText.hasPrivateKey($0.bytes) }) {
            throw ArchiveError(
                "\(secret.place) has a private key, which must not be stored where backups are "
                    + "made. Give its public key, age1…, which age-keygen -y prints")
        }
        var (recipients, seen) = ([AgeRecipient](), Set<AgeRecipient>())
        for word in words {
            let recipient = try parse(word)
            if seen.insert(recipient).inserted { recipients.append(recipient) }
        }
        guard !recipients.isEmpty else { throw ArchiveError("\(source) has no public key; give one that begins with age1, from age-keygen") }
        return recipients
    }

    private static func parse(_ word: AgeKeyText.Word) throws(ArchiveError) -> AgeRecipient {
        if let kind = AgeKeyText.otherKind(word) {
            throw ArchiveError("\(word.place) has \(kind), which is not supported; give an X25519 key of age-keygen, age1…")
        }
        // Other text is not shown: it may be a part of a private key, or a passphrase.
        guard word.begins("age1") else {
            throw ArchiveError("\(word.place) has no public key of age; give one that begins with age1, from age-keygen")
        }
        guard let point = Bech32.decode(word.bytes, prefix: "age"), point.count == AgeCrypto.keyBytes,
            Crypto.x25519(AgeCrypto.basePoint, point) != nil
        else {
            let shown = String(decoding: word.bytes.prefix(16), as: UTF8.self) + (word.bytes.count > 16 ? "…" : "")
            throw ArchiveError("\(word.place): \(shown) is not a valid public key: a character is wrong or missing. Copy it again")
        }
        return AgeRecipient(point: point)
    }

    /// The stanza from which this recipient's identity gets the key of a file.
    func wrap(_ fileKey: [UInt8]) -> AgeHeader.Stanza {
        let ephemeral = Entropy.bytes(AgeCrypto.keyBytes)
        guard let share = Crypto.x25519(ephemeral, AgeCrypto.basePoint), let secret = Crypto.x25519(ephemeral, point) else {
            preconditionFailure("a recipient is checked when it is made")
        }
        return AgeHeader.Stanza(share: share, body: AgeCrypto.seal(fileKey, key: wrappingKey(secret, share: share)))
    }

    func wrappingKey(_ secret: [UInt8], share: [UInt8]) -> [UInt8] {
        AgeCrypto.derive(secret, salt: share + point, label: "age-encryption.org/v1/X25519")
    }
}
