import CEtcdOpenSSL
import EtcdBase

/// OpenSSL's primitives that several protocols and formats prescribe, for inputs that are in memory as a whole.
package enum Crypto {
    /// `name` is OpenSSL's name of the hash function, such as "SHA256".
    package static func digest(_ name: String, _ bytes: [UInt8]) -> [UInt8] {
        var digest: [UInt8] = [UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE))
        var count: Int = 0
        let isDone: Bool = unsafe EVP_Q_digest(nil, name, nil, bytes, bytes.count, &digest, &count) == 1
        precondition(isDone, "OpenSSL has no \(name)")
        return Array(digest.prefix(count))
    }

    /// HMAC-SHA-256.
    package static func hmac(key: [UInt8], _ message: [UInt8]) -> [UInt8] {
        var mac: [UInt8] = [UInt8](repeating: 0, count: 32)
        let result = unsafe HMAC(EVP_sha256(), key, Int32(key.count), message, message.count, &mac, nil)
        precondition(unsafe result != nil, "OpenSSL has no HMAC-SHA-256")
        return mac
    }

    /// RFC 7748. Nil for a point of low order, whose product is zero and so no secret.
    package static func x25519(_ scalar: [UInt8], _ point: [UInt8]) -> [UInt8]? {
        let own = unsafe EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nil, scalar, scalar.count)
        let peer = unsafe EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, nil, point, point.count)
        let context = unsafe EVP_PKEY_CTX_new(own, nil)
        defer {
            unsafe EVP_PKEY_CTX_free(context)
            unsafe EVP_PKEY_free(peer)
            unsafe EVP_PKEY_free(own)
            ERR_clear_error()
        }
        var (product, count) = ([UInt8](repeating: 0, count: 32), 32)
        guard unsafe context != nil, unsafe peer != nil, unsafe EVP_PKEY_derive_init(context) == 1,
            unsafe EVP_PKEY_derive_set_peer(context, peer) == 1, unsafe EVP_PKEY_derive(context, &product, &count) == 1
        else { return nil }
        return product
    }
}
