import CEtcdOpenSSL
import EtcdSystem
import Synchronization

/// A certificate that a member makes for itself (`--auto-tls`). It keeps listeners out, and proves nothing about who answers.
/// `TLSCredentials` renew it when they load it, and while they use it.
package enum SelfSignedCertificate {
    /// A member's listeners and its outgoing connections use the same files, on different threads.
    private static let renewal = Mutex(())

    /// The certificate in `directory`: the one that is there, or a new one for `hosts`, valid for so many years.
    package static func use(in directory: String, hosts: [String], years: UInt64) throws(TLSError) -> (TLSSettings.Identity, isNew: Bool) {
        var identity = TLSSettings.Identity(certificateFile: directory + "/cert.pem", keyFile: directory + "/key.pem")
        identity.renewalYears = years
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

    /// Signs the certificate again if it expires soon, and returns whether it did. The key stays, so that only one file changes and a crash
    /// cannot leave two that do not fit. A certificate that an authority has signed is left alone.
    static func renewIfDue(_ identity: TLSSettings.Identity) throws(TLSError) -> Bool {
        guard let years = identity.renewalYears else { return false }
        return try renewal.withLock { _ throws(TLSError) in
            OpenSSL.start()
            let file = try CertificateFile(identity.certificateFile)
            guard try file.leaf().secondsLeft < CertificateAuthority.renewalDays * 86_400 else { return false }
            let (certificate, key) = (try file.certificates()[0], try CertificateFile(identity.keyFile).privateKey())
            guard unsafe X509_verify(certificate.pointer, key.pointer) == 1 else {
                ERR_clear_error()
                return false
            }
            guard sign(certificate, with: key, days: Int32(clamping: years * 365)), let text = CertificateDraft.text(certificate: certificate) else {
                throw TLSError("the certificate \(identity.certificateFile) could not be signed: \(OpenSSL.text(OpenSSL.takeError()))")
            }
            do throws(FileError) { try Files.replace(identity.certificateFile, with: text) } catch { throw TLSError("\(error)") }
            return true
        }
    }

    /// With a new serial number, and valid from now on.
    private static func sign(_ certificate: OpenSSLObject, with key: OpenSSLObject, days: Int32) -> Bool {
        let pointer = unsafe certificate.pointer
        return unsafe ASN1_INTEGER_set_uint64(X509_get_serialNumber(pointer), Entropy.number() | 1) == 1
            && X509_gmtime_adj(X509_getm_notBefore(pointer), 0) != nil && X509_time_adj_ex(X509_getm_notAfter(pointer), days, 0, nil) != nil
            && X509_sign(pointer, key.pointer, EVP_sha512()) > 0
    }
}
