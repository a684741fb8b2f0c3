import CEtcdOpenSSL

/// What all uses of the TLS library have in common: its start, and its errors as text.
package enum OpenSSL {
    /// To be called before anything else uses the library, as its first use decides how it starts: without a configuration file, which could have it load modules that a static
    /// executable cannot load, and without a clean-up at the process's exit, which would run under threads that still use it.
    package static func start() {
        _ = OPENSSL_init_crypto(UInt64(OPENSSL_INIT_NO_LOAD_CONFIG) | UInt64(OPENSSL_INIT_NO_ATEXIT), nil)
    }

    /// Such as "3.5.1". From 3.5 on, handshakes agree on X25519MLKEM768 by default; no context sets groups of its own.
    package static var version: String { unsafe String(cString: OpenSSL_version(OPENSSL_VERSION_STRING)) }

    /// The oldest error of this thread, which is the cause of those after it, as a code; 0 when there is none. Forgets them all.
    package static func takeError() -> UInt {
        let code = ERR_get_error()
        ERR_clear_error()
        return code
    }

    package static func text(_ code: UInt) -> String {
        guard let text = unsafe ERR_reason_error_string(code) else { return code == 0 ? "no reason is known" : "error \(code)" }
        return unsafe String(cString: text)
    }
}

/// An object of OpenSSL, released together with this one.
@safe
package final class OpenSSLObject {
    package let pointer: OpaquePointer
    private let release: (OpaquePointer?) -> Void

    /// Nil when the library has made none.
    package init?(_ pointer: OpaquePointer?, _ release: @escaping (OpaquePointer?) -> Void) {
        guard let pointer = unsafe pointer else { return nil }
        unsafe self.pointer = pointer
        unsafe self.release = release
    }

    deinit { unsafe release(pointer) }
}

extension OpenSSLObject {
    /// From DER. Nil if the bytes are anything else, or more.
    static func certificate(_ bytes: [UInt8]) -> OpenSSLObject? {
        unsafe OpenSSLObject(copenssl_decode_certificate(bytes, bytes.count), { unsafe X509_free($0) })
    }

    static func privateKey(_ bytes: [UInt8]) -> OpenSSLObject? {
        unsafe OpenSSLObject(copenssl_decode_private_key(bytes, bytes.count), { unsafe EVP_PKEY_free($0) })
    }

    static func revocationList(_ bytes: [UInt8]) -> OpenSSLObject? {
        unsafe OpenSSLObject(copenssl_decode_revocation_list(bytes, bytes.count), { unsafe X509_CRL_free($0) })
    }

    /// What was written to this BIO in memory.
    package var contents: [UInt8] {
        var start: UnsafeMutablePointer<CChar>?
        let count = unsafe copenssl_memory(pointer, &start)
        guard count > 0, let start = unsafe start else { return [] }
        return unsafe [UInt8](UnsafeRawBufferPointer(start: start, count: count))
    }
}

/// Settings or files that TLS cannot be used with. The text names the file and says what to do.
package struct TLSError: Error, Equatable, CustomStringConvertible {
    package let description: String
    package init(_ description: String) { self.description = description }
}
