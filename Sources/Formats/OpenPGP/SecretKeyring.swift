import EtcdBase

/// The keys of confd's `-secret-keyring`, which decode values as the tool `crypt` stores them: gzip, then an OpenPGP message (RFC 4880), then base64.
/// As in confd, signatures are not checked. Any thread may use it.
package final class SecretKeyring: Sendable {
    private typealias Recipient = (id: [UInt8], fields: PGPReader)

    /// Of one value. Each costs an operation with a secret key.
    private static let attemptsMax = 64
    /// Of encrypted and compressed packets in each other.
    private static let layersMax = 4
    /// The ID in a message that does not tell whom it is for.
    private static let hiddenID = [UInt8](repeating: 0, count: 8)

    private let keys: [PGPSecretKey]

    /// Takes what `gpg --export-secret-keys` writes, with or without `--armor`.
    package init(_ fileContents: [UInt8]) throws(OpenPGPError) {
        var reader = PGPReader(try PGPArmor.packets(in: fileContents), damage: .damagedKeyring)
        var keys: [PGPSecretKey] = []
        var hasSecrets = false
        while let (tag, body) = try reader.packet() {
            guard tag == .secretKey || tag == .secretSubkey else { continue }
            hasSecrets = true
            if let key = try PGPSecretKey(body) { keys.append(key) }
        }
        guard hasSecrets else { throw OpenPGPError("the keyring has no secret key; export it with gpg --export-secret-keys, not --export") }
        guard !keys.isEmpty else {
            throw OpenPGPError("the keyring has no RSA, ElGamal or Curve25519 key for encryption; add one with gpg --quick-add-key")
        }
        guard !keys.allSatisfy(\.isProtected) else { throw Self.protection(of: keys[keys.count - 1]) }
        self.keys = keys
    }

    package func decode(_ value: [UInt8]) throws(OpenPGPError) -> [UInt8] {
        guard let message = Base64.decode(value.filter { $0 != 0x20 && $0 != 0x09 }), message.first ?? 0 >= 0x80 else {
            throw OpenPGPError("the value is not an OpenPGP message in base64; read it without decryption, or store it with: \(OpenPGPError.recipe)")
        }
        let content = try content(of: message, layer: 1)
        guard content.starts(with: [0x1F, 0x8B]) else {
            throw OpenPGPError("the value was not compressed with gzip before it was encrypted; store it with: \(OpenPGPError.recipe)")
        }
        return try Self.expanded(content, .gzip)
    }

    /// The literal data in a message (§11.3).
    private func content(of message: [UInt8], layer: Int) throws(OpenPGPError) -> ArraySlice<UInt8> {
        guard layer <= Self.layersMax else { throw .damagedValue }
        var reader = PGPReader(message, damage: .damagedValue)
        var recipients: [Recipient] = []
        while let (tag, packet) = try reader.packet() {
            var body = packet
            switch tag {
            case .sessionKey: if try body.number() == 3 { recipients.append((Array(try body.bytes(9).dropLast()), body)) }
            case .encrypted, .encryptedWithOCB: return try content(of: try decrypt(body, isOCB: tag != .encrypted, for: recipients), layer: layer + 1)
            case .compressed: return try content(of: try Self.expand(body), layer: layer + 1)
            case .literal: return try Self.literalData(body)
            case .encryptedWithoutCheck: throw .unsupported("is encrypted without an integrity check", option: "2.2 or later")
            case .secretKey, .secretSubkey, nil: continue
            }
        }
        throw .damagedValue
    }

    /// §5.9: the format, a file name and a date come before the data.
    private static func literalData(_ packet: PGPReader) throws(OpenPGPError) -> ArraySlice<UInt8> {
        var packet = packet
        _ = try (packet.number(), packet.counted(), packet.bytes(4))
        return packet.rest
    }

    private static func expand(_ packet: PGPReader) throws(OpenPGPError) -> [UInt8] {
        let data = packet.rest.dropFirst()
        switch packet.rest.first {
        case 0: return Array(data)
        case 1: return try Self.expanded(data, .raw)
        case 2: return try Self.expanded(data, .zlib)
        case 3: throw .unsupported("is compressed with bzip2", option: "--compress-algo none")
        default: throw .damagedValue
        }
    }

    private func decrypt(_ packet: PGPReader, isOCB: Bool, for recipients: [Recipient]) throws(OpenPGPError) -> [UInt8] {
        var packet = packet
        let version = try packet.number()
        guard version == 1 else { throw version == 2 ? .unsupported("is in the format of RFC 9580", option: "--encrypt") : .damagedValue }
        let (cipher, key) = try sessionKey(for: recipients)
        guard let packets = isOCB ? try cipher.openOCB(packet, key: key) : cipher.open(Array(packet.rest), key: key) else { throw .damagedValue }
        return packets
    }

    private func sessionKey(for recipients: [Recipient]) throws(OpenPGPError) -> (PGPCipher, [UInt8]) {
        let attempts = recipients.lazy.flatMap { recipient in
            self.keys.filter { !$0.isProtected && ($0.id == recipient.id || recipient.id == Self.hiddenID) }.map { ($0, recipient.fields) }
        }
        for (key, fields) in attempts.prefix(Self.attemptsMax) {
            guard let session = key.sessionKey(fields) else { continue }
            guard let cipher = PGPCipher(rawValue: session.cipher) else {
                throw .unsupported("is encrypted with a cipher other than AES, 3DES and CAST5", option: "--cipher-algo AES256")
            }
            guard session.key.count == cipher.keyBytes else { throw .damagedValue }
            return (cipher, session.key)
        }
        throw failure(for: recipients.map(\.id))
    }

    /// Why no key gave a session key.
    private func failure(for ids: [[UInt8]]) -> OpenPGPError {
        guard !ids.isEmpty else { return .unsupported("is encrypted with a passphrase instead of a key", option: "--encrypt") }
        let named = keys.filter { ids.contains($0.id) }
        if let key = named.first { return named.allSatisfy(\.isProtected) ? Self.protection(of: key) : .damagedValue }
        let wanted = ids.prefix(4).map { $0 == Self.hiddenID ? "a hidden recipient" : "the key \(Self.text(of: $0))" }.joined(separator: " and ")
        return OpenPGPError("the value is encrypted for \(wanted), which the keyring lacks; add that secret key, or encrypt the value again")
    }

    private static func protection(of key: PGPSecretKey) -> OpenPGPError {
        OpenPGPError("the key \(text(of: key.id)) in the keyring is protected by a passphrase; remove that with gpg --passwd, and export it again")
    }

    /// As `gpg --list-keys --keyid-format long` shows it.
    private static func text(of id: [UInt8]) -> String { Hex.text(id).uppercased() }

    private static func expanded(_ packed: ArraySlice<UInt8>, _ container: Deflate) throws(OpenPGPError) -> [UInt8] {
        let (input, bytesMax): ([UInt8], Int) = (Array(packed), 16 << 20)
        var out = ByteBuffer()
        do { try container.expand(input.rawSpan, limit: bytesMax, into: &out) } catch {
            throw error == .malformed ? .damagedValue : OpenPGPError("the decrypted value is larger than \(bytesMax >> 20) MiB; store a smaller one")
        }
        return out.span.array
    }
}
