import CEtcdOpenSSL

/// The symmetric ciphers, by their numbers in RFC 4880 §9.2.
enum PGPCipher: UInt8 {
    case tripleDES = 2
    case aes128 = 7
    case aes192 = 8
    case aes256 = 9

    var keyBytes: Int {
        switch self {
        case .aes128: 16
        case .tripleDES, .aes192: 24
        case .aes256: 32
        }
    }

    private var blockBytes: Int { self == .tripleDES ? 8 : 16 }

    /// The packets in an integrity protected data packet (§5.13), which has a random prefix before them and a SHA-1 digest after them.
    func open(_ ciphertext: [UInt8], key: [UInt8]) -> [UInt8]? {
        let (prefixBytes, digestBytes, digestHeader) = (blockBytes + 2, 20, [0xD3, 0x14] as [UInt8])
        guard key.count == keyBytes, ciphertext.count >= prefixBytes + digestHeader.count + digestBytes else { return nil }
        guard let plaintext = decryptCFB(ciphertext, key: key) else { return nil }
        let trailer = digestHeader + PGPDigest.sha1.hash(Array(plaintext.dropLast(digestBytes)))
        guard unsafe CRYPTO_memcmp(trailer, Array(plaintext.suffix(trailer.count)), trailer.count) == 0 else { return nil }
        return Array(plaintext.dropFirst(prefixBytes).dropLast(trailer.count))
    }

    /// AES key wrap (RFC 3394).
    func unwrap(_ wrapped: [UInt8], key: [UInt8]) -> [UInt8]? {
        guard blockBytes == 16, key.count == keyBytes, !wrapped.isEmpty else { return nil }
        return Self.decrypt(wrapped, cipher: "AES-\(keyBytes * 8)-WRAP", key: key, iv: [UInt8](repeating: 0xA6, count: 8))
    }

    private func decryptCFB(_ ciphertext: [UInt8], key: [UInt8]) -> [UInt8]? {
        let name = self == .tripleDES ? "DES-EDE3-CFB" : "AES-\(keyBytes * 8)-CFB"
        return Self.decrypt(ciphertext, cipher: name, key: key, iv: [UInt8](repeating: 0, count: blockBytes))
    }

    private static func decrypt(_ input: [UInt8], cipher name: String, key: [UInt8], iv: [UInt8]) -> [UInt8]? {
        let cipher = unsafe EVP_CIPHER_fetch(nil, name, nil)
        let context = unsafe EVP_CIPHER_CTX_new()
        defer {
            unsafe EVP_CIPHER_CTX_free(context)
            unsafe EVP_CIPHER_free(cipher)
            ERR_clear_error()
        }
        var output = [UInt8](repeating: 0, count: input.count + Int(EVP_MAX_BLOCK_LENGTH))
        var count: Int32 = 0
        guard let inputCount = Int32(exactly: input.count), unsafe EVP_DecryptInit_ex(context, cipher, nil, key, iv) == 1,
            unsafe EVP_DecryptUpdate(context, &output, &count, input, inputCount) == 1, count > 0
        else { return nil }
        return Array(output.prefix(Int(count)))
    }
}

/// The hash functions, by their numbers in RFC 4880 §9.4.
enum PGPDigest: UInt8 {
    case sha1 = 2
    case sha256 = 8
    case sha384 = 9
    case sha512 = 10

    func hash(_ bytes: [UInt8]) -> [UInt8] {
        let name =
            switch self {
            case .sha1: "SHA1"
            case .sha256: "SHA256"
            case .sha384: "SHA384"
            case .sha512: "SHA512"
            }
        var digest = [UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE))
        var count = 0
        let isDone = unsafe EVP_Q_digest(nil, name, nil, bytes, bytes.count, &digest, &count) == 1
        precondition(isDone, "OpenSSL has no \(name)")
        return Array(digest.prefix(count))
    }
}
