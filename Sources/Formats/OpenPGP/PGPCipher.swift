import CEtcdOpenSSL
import EtcdSystem

/// The symmetric ciphers, by their numbers in RFC 4880 §9.2. A session key must have `keyBytes` bytes.
enum PGPCipher: UInt8 {
    case tripleDES = 2
    case cast5 = 3
    case aes128 = 7
    case aes192 = 8
    case aes256 = 9

    private static let tagBytes = 16

    var keyBytes: Int {
        switch self {
        case .cast5, .aes128: 16
        case .tripleDES, .aes192: 24
        case .aes256: 32
        }
    }

    private var blockBytes: Int { self == .tripleDES || self == .cast5 ? 8 : 16 }

    /// The packets in an integrity protected data packet (§5.13), which has a random prefix before them and a SHA-1 digest after them.
    func open(_ ciphertext: [UInt8], key: [UInt8]) -> [UInt8]? {
        let (prefixBytes, digestBytes, digestHeader) = (blockBytes + 2, 20, [0xD3, 0x14] as [UInt8])
        guard ciphertext.count >= prefixBytes + digestHeader.count + digestBytes else { return nil }
        guard let plaintext = decryptCFB(ciphertext, key: key) else { return nil }
        let trailer = digestHeader + PGPDigest.sha1.hash(Array(plaintext.dropLast(digestBytes)))
        guard unsafe CRYPTO_memcmp(trailer, Array(plaintext.suffix(trailer.count)), trailer.count) == 0 else { return nil }
        return Array(plaintext.dropFirst(prefixBytes).dropLast(trailer.count))
    }

    /// The packets in what GnuPG writes since version 2.3: the OCB encrypted data packet of LibrePGP, after its version. Each chunk has a tag, and a
    /// last tag covers the total length.
    func openOCB(_ packet: PGPReader, key: [UInt8]) throws(OpenPGPError) -> [UInt8]? {
        var packet = packet
        let (header, iv) = try (packet.bytes(3), packet.bytes(15))
        guard blockBytes == 16, header.starts(with: [rawValue, 2]), header[2] <= 56 else { return nil }
        func eightBytes(_ number: Int) -> [UInt8] { (0..<8).reversed().map { UInt8(truncatingIfNeeded: number >> (8 * $0)) } }
        var plaintext: [UInt8] = []
        for index in 0... {
            let isLast = packet.rest.count <= Self.tagBytes
            let chunk = try packet.bytes(isLast ? 0 : max(0, min(64 << Int(header[2]), packet.rest.count - 2 * Self.tagBytes)))
            let nonce = iv.prefix(7) + zip(iv.suffix(8), eightBytes(index)).map(^)
            let associated = [0xD4, 1] + header + eightBytes(index) + (isLast ? eightBytes(plaintext.count) : [])
            let seal = (tag: try packet.bytes(Self.tagBytes), associated: associated)
            guard let part = Self.decrypt(chunk, cipher: "AES-\(keyBytes * 8)-OCB", key: key, iv: Array(nonce), seal: seal) else { return nil }
            if isLast { break }
            plaintext += part
        }
        return plaintext
    }

    /// AES key wrap (RFC 3394).
    func unwrap(_ wrapped: [UInt8], key: [UInt8]) -> [UInt8]? {
        guard blockBytes == 16, key.count == keyBytes, !wrapped.isEmpty else { return nil }
        return Self.decrypt(wrapped, cipher: "AES-\(keyBytes * 8)-WRAP", key: key, iv: [UInt8](repeating: 0xA6, count: 8))
    }

    private func decryptCFB(_ ciphertext: [UInt8], key: [UInt8]) -> [UInt8]? {
        if self == .cast5 {
            var plaintext = ciphertext
            return unsafe copenssl_decrypt_cast5(key, ciphertext, &plaintext, ciphertext.count) == 1 ? plaintext : nil
        }
        let name = self == .tripleDES ? "DES-EDE3-CFB" : "AES-\(keyBytes * 8)-CFB"
        return Self.decrypt(ciphertext, cipher: name, key: key, iv: [UInt8](repeating: 0, count: blockBytes))
    }

    private static func decrypt(
        _ input: [UInt8], cipher name: String, key: [UInt8], iv: [UInt8], seal: (tag: [UInt8], associated: [UInt8])? = nil
    ) -> [UInt8]? {
        let cipher = unsafe EVP_CIPHER_fetch(nil, name, nil)
        let context = unsafe EVP_CIPHER_CTX_new()
        defer {
            unsafe EVP_CIPHER_CTX_free(context)
            unsafe EVP_CIPHER_free(cipher)
            ERR_clear_error()
        }
        var last = [UInt8](repeating: 0, count: Int(EVP_MAX_BLOCK_LENGTH))
        var output = input + last
        var (count, lastCount): (Int32, Int32) = (0, 0)
        guard let inputCount = Int32(exactly: input.count), unsafe context != nil, unsafe EVP_DecryptInit_ex(context, cipher, nil, nil, nil) == 1,
            unsafe seal == nil || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_IVLEN, Int32(iv.count), nil) == 1,
            unsafe EVP_DecryptInit_ex(context, nil, nil, key, iv) == 1
        else { return nil }
        if var seal {
            guard unsafe EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, Int32(tagBytes), &seal.tag) == 1,
                unsafe EVP_DecryptUpdate(context, nil, &count, seal.associated, Int32(seal.associated.count)) == 1
            else { return nil }
        }
        guard unsafe EVP_DecryptUpdate(context, &output, &count, input, inputCount) == 1, count >= 0,
            unsafe EVP_DecryptFinal_ex(context, &last, &lastCount) == 1
        else { return nil }
        return Array(output.prefix(Int(count)) + last.prefix(Int(lastCount)))
    }
}

/// The hash functions, by their numbers in RFC 4880 §9.4.
enum PGPDigest: UInt8 {
    case sha1 = 2
    case sha256 = 8
    case sha384 = 9
    case sha512 = 10

    func hash(_ bytes: [UInt8]) -> [UInt8] {
        switch self {
        case .sha1: Crypto.digest("SHA1", bytes)
        case .sha256: Crypto.digest("SHA256", bytes)
        case .sha384: Crypto.digest("SHA384", bytes)
        case .sha512: Crypto.digest("SHA512", bytes)
        }
    }
}
