import EtcdBase
import EtcdSystem
import Glibc

/// A private X25519 key of `age`. No message shows anything of the text that it comes from.
package struct AgeIdentity: Sendable, CustomStringConvertible {
    private let scalar: [UInt8]
    package let recipient: AgeRecipient

    package var description: String { "the identity of \(recipient)" }

    /// A new key. Nil if OpenSSL fails.
    package static func random() -> AgeIdentity? {
        let scalar: [UInt8] = Entropy.bytes(AgeCrypto.keyBytes)
        return Crypto.x25519(scalar, AgeCrypto.basePoint).map { AgeIdentity(scalar: scalar, recipient: AgeRecipient(point: $0)) }
    }

    /// The keys in a file of age-keygen, which may be a pipe; `-` is standard input. Never none.
    package static func load(path: String) throws(ArchiveError) -> [AgeIdentity] {
        guard !AgeKeyText.hasPrivateKey(Array(path.utf8)) else {
            throw ArchiveError("--identity has a private key itself, which other users may see there; give the path of a file that holds it")
        }
        let text: [UInt8]
        do throws(FileError) { text = try Files.read(path == "-" ? "/dev/stdin" : path, bytesMax: AgeKeyText.bytesMax).array } catch {
            throw error.code == EFBIG ? AgeKeyText.tooLarge(path) : ArchiveError("the identity file cannot be read: \(error)")
        }
        return try parse(text, source: path)
    }

    package static func parse(_ text: [UInt8], source: String) throws(ArchiveError) -> [AgeIdentity] {
        guard !Unpacking.isEncrypted(head: Array(text.prefix(Unpacking.headBytes))) else {
            throw ArchiveError("\(source) is encrypted itself. If it is an identity with a passphrase, give --identity <(age -d \(source))")
        }
        let words = try AgeKeyText.words(text, source: source)
        var identities: [AgeIdentity] = []
        // A public key may stand beside its private key.
        for word in words where !word.begins("age1") { identities.append(try parse(word)) }
        guard !identities.isEmpty else {
            let found = words.isEmpty ? "no key" : "only a public key, which cannot decrypt"
            throw ArchiveError("\(source) has \(found); specify a file from age-keygen, with a line that begins with AGE-SECRET-KEY-")
        }
        return identities
    }

    private static func parse(_ word: AgeKeyText.Word) throws(ArchiveError) -> AgeIdentity {
        if let kind = AgeKeyText.otherKind(word) {
            throw ArchiveError("\(word.place) has \(kind), which is not supported; decrypt the file first with age -d -i")
        }
        guard word.begins(AgeKeyText.privatePrefix) else {
            throw ArchiveError(
                "\(word.place) has no private key of age; specify a file from age-keygen, with a line that begins with AGE-SECRET-KEY-")
        }
        guard let scalar = Bech32.decode(word.bytes, prefix: AgeKeyText.privatePrefix), scalar.count == AgeCrypto.keyBytes,
            let point = Crypto.x25519(scalar, AgeCrypto.basePoint)
        else { throw ArchiveError("\(word.place): the private key is not valid: a character is wrong or missing. Copy it again") }
        return AgeIdentity(scalar: scalar, recipient: AgeRecipient(point: point))
    }

    /// The key of a file; nil if the stanza is for another identity.
    func unwrap(_ stanza: AgeHeader.Stanza) -> [UInt8]? {
        Crypto.x25519(scalar, stanza.share).flatMap { AgeCrypto.open(stanza.body, key: recipient.wrappingKey($0, share: stanza.share)) }
    }
}
