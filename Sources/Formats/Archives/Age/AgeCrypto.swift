import CEtcdOpenSSL
import EtcdBase
import EtcdSystem

/// The primitives of `age`, from OpenSSL. All keys have 32 bytes.
enum AgeCrypto {
    static let keyBytes = 32
    static let tagBytes = 16
    static let basePoint = [9] + [UInt8](repeating: 0, count: 31)

    /// HKDF-SHA-256 (RFC 5869) for one block of output.
    static func derive(_ secret: [UInt8], salt: [UInt8], label: String) -> [UInt8] {
        Crypto.hmac(key: Crypto.hmac(key: salt.isEmpty ? [UInt8](repeating: 0, count: keyBytes) : salt, secret), Array(label.utf8) + [1])
    }

    /// In a time that does not depend on the contents.
    static func areEqual(_ one: [UInt8], _ other: [UInt8]) -> Bool { unsafe one.count == other.count && CRYPTO_memcmp(one, other, one.count) == 0 }

    /// ChaCha20-Poly1305 (RFC 8439): the ciphertext and its tag. The nonce is a counter of 11 bytes and a flag.
    static func seal(_ plaintext: [UInt8], key: [UInt8], counter: UInt64 = 0, isLast: Bool = false) -> [UInt8] {
        guard let sealed = crypt(plaintext, seals: true, key, counter, isLast) else { preconditionFailure("OpenSSL has no ChaCha20-Poly1305") }
        return sealed
    }

    /// Nil if the tag is wrong.
    static func open(_ sealed: [UInt8], key: [UInt8], counter: UInt64 = 0, isLast: Bool = false) -> [UInt8]? {
        sealed.count < tagBytes ? nil : crypt(sealed, seals: false, key, counter, isLast)
    }

    private static func crypt(_ input: [UInt8], seals: Bool, _ key: [UInt8], _ counter: UInt64, _ isLast: Bool) -> [UInt8]? {
        let nonce = (0..<11).reversed().map { UInt8(truncatingIfNeeded: counter >> (8 * $0)) } + [isLast ? 1 : 0]
        let count = seals ? input.count : input.count - tagBytes
        var tag = Array(input[count...])
        let context = unsafe EVP_CIPHER_CTX_new()
        defer { unsafe EVP_CIPHER_CTX_free(context) }
        var isRight = false
        let output = unsafe [UInt8](unsafeUninitializedCapacity: count + tagBytes) { room, length in
            var written: Int32 = 0
            guard let start = room.baseAddress, unsafe EVP_CipherInit_ex(context, EVP_chacha20_poly1305(), nil, key, nonce, seals ? 1 : 0) == 1,
                unsafe seals || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, Int32(tagBytes), &tag) == 1,
                unsafe count == 0 || EVP_CipherUpdate(context, start, &written, input, Int32(count)) == 1,
                unsafe EVP_CipherFinal_ex(context, start + count, &written) == 1,
                unsafe !seals || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, Int32(tagBytes), start + count) == 1
            else { return ERR_clear_error() }
            (isRight, length) = (true, seals ? count + tagBytes : count)
        }
        return isRight ? output : nil
    }
}
