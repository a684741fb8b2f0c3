import EtcdSystem

/// A key or subkey of version 4 that can decrypt (RFC 4880 §5.5). Its signatures and its expiry date do not matter for that.
struct PGPSecretKey: Sendable {
    enum Secret: Sendable {
        /// In the DER form of RFC 8017 §A.1.2.
        case rsa([UInt8])
        case elgamal(prime: [UInt8], exponent: [UInt8])
        /// `context` is the part of the key derivation's input that is the same for all messages (RFC 6637 §8).
        case curve25519(scalar: [UInt8], digest: PGPDigest, wrap: PGPCipher, context: [UInt8])
        case protected
    }

    private enum Algorithm: UInt8 {
        case rsa = 1
        case rsaEncryptOnly = 2
        case elgamal = 16
        case ecdh = 18
    }

    private static let curve25519OID: [UInt8] = [0x2B, 0x06, 0x01, 0x04, 0x01, 0x97, 0x55, 0x01, 0x05, 0x01]

    let id: [UInt8]
    let secret: Secret

    var isProtected: Bool { if case .protected = secret { true } else { false } }

    /// Nil for a key that only signs, or is of another version or curve.
    init?(_ packet: PGPReader) throws(OpenPGPError) {
        var reader = packet
        let header = try reader.bytes(6)
        guard header[0] == 4, let algorithm = Algorithm(rawValue: header[5]) else { return nil }
        if algorithm == .ecdh, try reader.counted() != Self.curve25519OID { return nil }
        let counts = algorithm == .ecdh ? (public: 1, secret: 1) : algorithm == .elgamal ? (public: 3, secret: 1) : (public: 2, secret: 4)
        let publics = try (0..<counts.public).map { _ throws(OpenPGPError) in try reader.integer() }
        let derivation = algorithm == .ecdh ? try reader.counted() : []
        let publicPart = packet.rest.dropLast(reader.rest.count)
        let fingerprint = PGPDigest.sha1.hash([0x99, UInt8(publicPart.count >> 8), UInt8(publicPart.count & 0xFF)] + publicPart)
        id = fingerprint.suffix(8)
        guard let secrets = try Self.secrets(&reader, count: counts.secret) else {
            secret = .protected
            return
        }
        switch algorithm {
        case .rsa, .rsaEncryptOnly: secret = .rsa(try PGPKeyMath.rsaKey(publics: publics, secrets: secrets))
        case .elgamal: secret = .elgamal(prime: publics[0], exponent: secrets[0])
        case .ecdh: secret = try Self.curveSecret(secrets[0], derivation: derivation, fingerprint: fingerprint)
        }
    }

    /// Nil if a passphrase protects them, or they are on a smart card.
    private static func secrets(_ reader: inout PGPReader, count: Int) throws(OpenPGPError) -> [[UInt8]]? {
        guard try reader.number() == 0 else { return nil }
        let checksum = PGPReader.checksum(reader.rest.dropLast(2))
        let secrets = try (0..<count).map { _ throws(OpenPGPError) in try reader.integer() }
        guard try reader.number(bytes: 2) == checksum else { throw .damagedKeyring }
        return secrets
    }

    private static func curveSecret(_ number: [UInt8], derivation: [UInt8], fingerprint: [UInt8]) throws(OpenPGPError) -> Secret {
        guard number.count <= 32, derivation.count == 3, let digest = PGPDigest(rawValue: derivation[1]),
            let wrap = PGPCipher(rawValue: derivation[2])
        else { throw .damagedKeyring }
        var context = [UInt8(curve25519OID.count)] + curve25519OID + [Algorithm.ecdh.rawValue, UInt8(derivation.count)] + derivation
        context += Array("Anonymous Sender    ".utf8) + fingerprint
        // X25519 has the lowest byte first.
        return .curve25519(scalar: number.reversed() + [UInt8](repeating: 0, count: 32 - number.count), digest: digest, wrap: wrap, context: context)
    }

    /// Decrypts the fields of a session key packet (§5.1), and checks the result. Nil if they are damaged or for another key.
    func sessionKey(_ fields: PGPReader) -> (cipher: UInt8, key: [UInt8])? {
        guard let plain = try? decrypt(fields), plain.count > 3 else { return nil }
        let key = Array(plain.dropFirst().dropLast(2))
        return PGPReader.checksum(key) == Int(plain[plain.count - 2]) << 8 | Int(plain[plain.count - 1]) ? (plain[0], key) : nil
    }

    private func decrypt(_ fields: PGPReader) throws(OpenPGPError) -> [UInt8]? {
        var fields = fields
        let first = try fields.integer()
        switch secret {
        case .protected: return nil
        case .rsa(let key): return PGPKeyMath.decryptRSA(first, key: key)
        case .elgamal(let prime, let exponent): return PGPKeyMath.decryptElGamal(first, try fields.integer(), prime: prime, exponent: exponent)
        case .curve25519(let scalar, let digest, let wrap, let context):
            guard first.first == 0x40, let shared = Crypto.x25519(scalar, Array(first.dropFirst())) else { return nil }
            let key = digest.hash([0, 0, 0, 1] + shared + context).prefix(wrap.keyBytes)
            guard let padded = wrap.unwrap(try fields.counted(), key: Array(key)), let padding = padded.last else { return nil }
            return padded.dropLast(Int(padding))
        }
    }
}
