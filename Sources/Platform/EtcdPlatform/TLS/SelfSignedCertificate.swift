import CEtcdOpenSSL
import EtcdBase

/// A certificate that a member makes for itself (`--auto-tls`). It keeps listeners out, and proves nothing about who answers.
package enum SelfSignedCertificate {
    /// The certificate in `directory`: the one that is there, or a new one for `hosts`, valid for so many years.
    package static func use(in directory: String, hosts: [String], years: UInt64) throws(TLSError) -> (TLSSettings.Identity, isNew: Bool) {
        let identity = TLSSettings.Identity(certificateFile: directory + "/cert.pem", keyFile: directory + "/key.pem")
        if try identity.exists() { return (identity, false) }
        try identity.write(
            CertificateDraft(
                subject: [("O", "etcd")], hosts: hosts, days: Int32(clamping: years * 365),
                extensions: [
                    (NID_basic_constraints, "critical,CA:TRUE"), (NID_key_usage, "critical,digitalSignature,keyEncipherment,cRLSign"),
                    (NID_ext_key_usage, "serverAuth,clientAuth"),
                ], strength: .p521))
        return (identity, true)
    }
}
