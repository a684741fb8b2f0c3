import CEtcdOpenSSL

/// Names of cipher suites, from the RFCs' to OpenSSL's.
package enum CipherSuites {
    /// Those that Go offers by itself for TLS 1.2: elliptic curves only, authenticated encryption first.
    static let standard = [
        "ECDHE-ECDSA-AES128-GCM-SHA256", "ECDHE-RSA-AES128-GCM-SHA256", "ECDHE-ECDSA-AES256-GCM-SHA384", "ECDHE-RSA-AES256-GCM-SHA384",
        "ECDHE-ECDSA-CHACHA20-POLY1305", "ECDHE-RSA-CHACHA20-POLY1305", "ECDHE-ECDSA-AES128-SHA", "ECDHE-RSA-AES128-SHA",
        "ECDHE-ECDSA-AES256-SHA", "ECDHE-RSA-AES256-SHA",
    ]
    /// For TLS 1.3. AES with 128 bits first: it costs the least.
    static let standard13 = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256"

    /// Broken ones that etcd still accepts by name, and that OpenSSL does not have any more.
    private static let withdrawn: Set = [
        "TLS_RSA_WITH_RC4_128_SHA", "TLS_ECDHE_ECDSA_WITH_RC4_128_SHA", "TLS_ECDHE_RSA_WITH_RC4_128_SHA", "TLS_RSA_WITH_3DES_EDE_CBC_SHA",
        "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA",
    ]
    /// Names without a hash, from before the RFC.
    private static let older = [
        "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305": "ECDHE-RSA-CHACHA20-POLY1305",
        "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305": "ECDHE-ECDSA-CHACHA20-POLY1305",
    ]

    package enum Meaning: Equatable {
        /// OpenSSL's name of a suite for TLS 1.2.
        case suite(String)
        /// Belongs to TLS 1.3, whose suites are fixed.
        case fixed
        case withdrawn
        case unknown
    }

    package static func meaning(of name: String) -> Meaning {
        if withdrawn.contains(name) { return .withdrawn }
        if let suite = older[name] { return .suite(suite) }
        guard let found = unsafe OPENSSL_cipher_name(name) else { return .unknown }
        let text = unsafe String(cString: found)
        if text.hasPrefix("TLS_") { return .fixed }
        return text == "(NONE)" ? .unknown : .suite(text)
    }
}
