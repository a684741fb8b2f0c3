import CEtcdOpenSSL
import EtcdSystem

/// A key that signs or verifies, for one method. It never changes, so that threads may share it: OpenSSL's keys allow that.
@safe
final class SignatureKey: @unchecked Sendable {
    private let method: JSONWebTokenMethod
    private let key: OpaquePointer

    private init(_ method: JSONWebTokenMethod, owning key: OpaquePointer) {
        self.method = method
        unsafe self.key = key
    }

    deinit { unsafe EVP_PKEY_free(key) }

    // MARK: Reading

    /// The secret is the file as it is.
    convenience init?(_ method: JSONWebTokenMethod, secret: [UInt8]) {
        guard let key = unsafe EVP_PKEY_new_raw_private_key(EVP_PKEY_HMAC, nil, secret, secret.count) else { return nil }
        unsafe self.init(method, owning: key)
    }

    /// PKCS#8, PKCS#1 (RSA) or SEC 1 (EC), perhaps encrypted.
    convenience init(_ method: JSONWebTokenMethod, privateKey file: [UInt8]) throws(JSONWebTokenError) {
        guard let block = Self.firstKey(in: file, isPrivate: true) else { throw .badKey(.privateKey, reason: "the file has no PEM block with a key") }
        let contents: [UInt8]
        do throws(TLSError) { contents = block.isEncrypted ? try block.decryptedKey() : block.contents } catch {
            throw .badKey(.privateKey, reason: "it is encrypted: \(error)")
        }
        let key = unsafe contents.withUnsafeBufferPointer { content in
            var position = content.baseAddress
            return unsafe d2i_AutoPrivateKey(nil, &position, content.count)
        }
        guard let key = unsafe key else {
            let isPrivate = block.label.hasSuffix("PRIVATE KEY")
            throw .badKey(
                .privateKey, reason: "the block \"\(block.label)\" " + (isPrivate ? "is damaged" : "is no private key, and the file has none"))
        }
        unsafe self.init(method, owning: key)
        try check(.privateKey)
    }

    /// A public key of its own, or the one of a certificate.
    convenience init(_ method: JSONWebTokenMethod, publicKey file: [UInt8]) throws(JSONWebTokenError) {
        guard let block = Self.firstKey(in: file, isPrivate: false) else { throw .badKey(.publicKey, reason: "the file has no PEM block with a key") }
        let key = unsafe block.contents.withUnsafeBufferPointer { content in
            var position = content.baseAddress
            switch block.label {
            case "RSA PUBLIC KEY": return unsafe d2i_PublicKey(EVP_PKEY_RSA, nil, &position, content.count)
            case "CERTIFICATE":
                let certificate = unsafe d2i_X509(nil, &position, content.count)
                defer { unsafe X509_free(certificate) }
                return unsafe certificate == nil ? nil : X509_get_pubkey(certificate)
            default: return unsafe d2i_PUBKEY(nil, &position, content.count)
            }
        }
        guard let key = unsafe key else { throw .badKey(.publicKey, reason: "the block \"\(block.label)\" has no public key") }
        unsafe self.init(method, owning: key)
        try check(.publicKey)
    }

    /// Passes over blocks that are neither a key nor a certificate, such as the parameters that OpenSSL writes before an EC key.
    /// In a file with both kinds, it takes the one that is asked for.
    private static func firstKey(in file: [UInt8], isPrivate: Bool) -> PEMSection? {
        let keys = PEMSection.all(in: file).filter { $0.label.hasSuffix("KEY") || $0.label == "CERTIFICATE" }
        return keys.first { $0.label.hasSuffix("PRIVATE KEY") == isPrivate } ?? keys.first
    }

    private func check(_ kind: JSONWebTokenError.PublicOrPrivate) throws(JSONWebTokenError) {
        let found = unsafe EVP_PKEY_get_base_id(key)
        let fits =
            switch method.family {
            case .rsa: found == EVP_PKEY_RSA
            case .rsaPSS: found == EVP_PKEY_RSA || found == EVP_PKEY_RSA_PSS
            case .ecdsa: found == EVP_PKEY_EC && curve == method.curve?.name
            case .edwards: found == EVP_PKEY_ED25519
            case .secret: true
            }
        guard !fits else { return }
        let needed =
            switch method.family {
            case .rsa, .rsaPSS: "an RSA key"
            case .ecdsa: "an EC key with the curve \(method.curve?.name ?? "")"
            case .edwards: "an Ed25519 key"
            case .secret: "a secret"
            }
        throw .badKey(kind, reason: "\(method.rawValue) needs \(needed)")
    }

    private var curve: String? {
        var name = [CChar](repeating: 0, count: 64)
        var count = 0
        guard unsafe EVP_PKEY_get_group_name(key, &name, name.count, &count) == 1 else { return nil }
        return String(decoding: name.prefix(count).map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }

    /// Whether both have the same public key.
    func matches(_ other: SignatureKey) -> Bool { unsafe EVP_PKEY_eq(key, other.key) == 1 }

    // MARK: Signatures

    /// The signature in the form that tokens have; nil when the library cannot make one.
    func sign(_ message: [UInt8]) -> [UInt8]? {
        guard let context = unsafe EVP_MD_CTX_new() else { return nil }
        defer { unsafe EVP_MD_CTX_free(context) }
        var parameters: OpaquePointer?
        guard unsafe EVP_DigestSignInit(context, &parameters, digest, nil, key) == 1,
            unsafe setPadding(parameters, saltLength: SignatureKey.saltLengthOfDigest)
        else { return nil }
        var count = 0
        guard unsafe EVP_DigestSign(context, nil, &count, message, message.count) == 1 else { return nil }
        var signature = [UInt8](repeating: 0, count: count)
        guard unsafe EVP_DigestSign(context, &signature, &count, message, message.count) == 1 else { return nil }
        signature.removeLast(signature.count - count)
        guard let curve = method.curve else { return signature }
        return ECDSASignature(der: signature)?.joined(numberByteCount: curve.byteCount)
    }

    func verifies(_ signature: [UInt8], of message: [UInt8]) -> Bool {
        var signature = signature
        if method.family == .secret {
            guard let expected = sign(message), expected.count == signature.count else { return false }
            return unsafe CRYPTO_memcmp(expected, signature, expected.count) == 0
        }
        if let curve = method.curve {
            guard let numbers = ECDSASignature(joined: signature, numberByteCount: curve.byteCount) else { return false }
            signature = numbers.der
        }
        guard let context = unsafe EVP_MD_CTX_new() else { return false }
        defer { unsafe EVP_MD_CTX_free(context) }
        var parameters: OpaquePointer?
        guard unsafe EVP_DigestVerifyInit(context, &parameters, digest, nil, key) == 1,
            unsafe setPadding(parameters, saltLength: SignatureKey.saltLengthOfSignature)
        else { return false }
        let isValid = unsafe EVP_DigestVerify(context, signature, signature.count, message, message.count) == 1
        // Otherwise the reason would stay in this thread's queue of errors, where TLS looks for its own.
        if !isValid { ERR_clear_error() }
        return isValid
    }

    private var digest: OpaquePointer? { unsafe method.digest.flatMap { unsafe EVP_get_digestbyname($0) } }

    // `RSA_PSS_SALTLEN_DIGEST` and `_AUTO`. Tokens are signed with a salt as long as the digest (RFC 7518 §3.5); others do it otherwise.
    private static let saltLengthOfDigest: Int32 = -1
    private static let saltLengthOfSignature: Int32 = -2

    private func setPadding(_ parameters: OpaquePointer?, saltLength: Int32) -> Bool {
        guard method.family == .rsaPSS else { return true }
        return unsafe EVP_PKEY_CTX_set_rsa_padding(parameters, RSA_PKCS1_PSS_PADDING) == 1
            && EVP_PKEY_CTX_set_rsa_pss_saltlen(parameters, saltLength) == 1
    }
}
