import CEtcdOpenSSL

/// Why a TLS connection has failed, in words. The usual reasons are named as Go names them, because people search for these words.
package enum TLSFailure {
    /// By OpenSSL's error code; 0 when the other side is gone without a word.
    static func text(_ code: UInt) -> String {
        guard code != 0 else { return "EOF" }
        let reason = ERR_GET_REASON(code)
        switch reason {
        case SSL_R_UNEXPECTED_EOF_WHILE_READING: return "EOF"
        case SSL_R_WRONG_VERSION_NUMBER, SSL_R_HTTP_REQUEST, SSL_R_HTTPS_PROXY_REQUEST:
            return "tls: first record does not look like a TLS handshake"
        case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE: return "tls: client didn't provide a certificate"
        case SSL_R_NO_SHARED_CIPHER: return "tls: no cipher suite supported by both client and server"
        case SSL_R_UNSUPPORTED_PROTOCOL: return "tls: client offered only unsupported versions"
        // OpenSSL has no words for this alert.
        case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED: return "remote error: tls: certificate required"
        // Alerts of the other side have their number above this one.
        case (SSL_AD_REASON_OFFSET + 1)...(SSL_AD_REASON_OFFSET + 255):
            guard let words = unsafe SSL_alert_desc_string_long(reason - SSL_AD_REASON_OFFSET) else { break }
            return "remote error: tls: " + (unsafe String(cString: words))
        default: break
        }
        return "tls: " + OpenSSL.text(code)
    }

    /// Texts out of a certificate can have any length, and each refused connection may write one to the log.
    package static func shortened(_ text: String) -> String { text.utf8.count <= 200 ? text : text.prefix(200) + "…" }

    static func text(hostIsNot host: String, _ certificate: Certificate) -> String {
        let hosts = certificate.hosts
        return hosts.isEmpty
            ? "certificate names no hosts as alternative names, and needs \(host)"
            : "certificate is valid for \(TLSFailure.shortened(hosts.text)), not \(host)"
    }
}
