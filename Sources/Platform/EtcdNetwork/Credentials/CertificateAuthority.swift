import CEtcdOpenSSL
import EtcdSystem

/// Signs the certificates of a cluster's members and clients. The keys that it makes are encrypted if there is a `KeyPassphrase`.
package struct CertificateAuthority {
    let certificate: OpenSSLObject
    let key: OpenSSLObject

    /// Why a certificate is made.
    package enum Reason: String {
        case missing = "there was none"
        case old = "the one before ends soon"
        case foreign = "the one before is of another authority"
        case incomplete = "the one before lacks a host"
        /// An earlier run was ended between writing the two files.
        case unpaired = "the one before does not fit its key"
    }

    static let days: Int32 = 3650
    /// A certificate that ends sooner is replaced.
    package static let renewalDays: Int64 = 30

    /// The authority in these files, or a new one if there are none.
    package static func use(_ identity: TLSSettings.Identity, backdatedSeconds: Int = 0) throws(TLSError) -> (CertificateAuthority, isNew: Bool) {
        let isNew = try !identity.exists()
        if isNew {
            // Certificates of an authority whose key is lost are still in use, perhaps.
            if try identity.certificateExists() {
                throw TLSError(
                    "\(identity.certificateFile) is there without its key \(identity.keyFile): put the key there, or remove the certificate to "
                        + "create a new CA"
                )
            }
            try identity.write(
                CertificateDraft(
                    subject: [("O", "etcd"), ("CN", "etcd authority")], hosts: [], days: days,
                    extensions: CertificateDraft.ofAuthority(), backdatedSeconds: backdatedSeconds), passphrase: try KeyPassphrase.first())
        }
        OpenSSL.start()
        let (certificate, key) = try identity.read()
        guard Self.fit(certificate, key) else {
            throw TLSError("the key in \(identity.keyFile) does not match the certificate in \(identity.certificateFile)")
        }
        return (CertificateAuthority(certificate: certificate, key: key), isNew)
    }

    static func fit(_ certificate: OpenSSLObject, _ key: OpenSSLObject) -> Bool {
        defer { ERR_clear_error() }
        return unsafe X509_check_private_key(certificate.pointer, key.pointer) == 1
    }

    /// Sees to it that the files hold a certificate with this name that is valid for the hosts.
    /// Nil: they did already.
    package func issue(_ identity: TLSSettings.Identity, name: String, hosts: [String], days: UInt64, backdatedSeconds: Int = 0) throws(TLSError)
        -> Reason?
    {
        guard let reason = try reasonToIssue(identity, hosts) else { return nil }
        try identity.write(
            CertificateDraft(
                subject: [("CN", name)], hosts: hosts, days: Int32(clamping: days),
                extensions: CertificateDraft.ofLeaf(isServer: !hosts.isEmpty), backdatedSeconds: backdatedSeconds), issuer: self,
            passphrase: try KeyPassphrase.first())
        return reason
    }

    private func reasonToIssue(_ identity: TLSSettings.Identity, _ hosts: [String]) throws(TLSError) -> Reason? {
        guard try identity.exists() else { return .missing }
        let (found, itsKey) = try identity.read()
        guard Self.fit(found, itsKey) else { return .unpaired }
        return withExtendedLifetime(found) {
            guard unsafe X509_verify(found.pointer, key.pointer) == 1, let present = try? unsafe Certificate(found.pointer) else {
                ERR_clear_error()
                return .foreign
            }
            if present.secondsLeft < Self.renewalDays * 86_400 { return .old }
            return hosts.allSatisfy(present.isValid) ? nil : .incomplete
        }
    }
}

extension TLSSettings.Identity {
    func certificateExists() throws(TLSError) -> Bool { try isThere(certificateFile) }

    /// The first certificate, and the key.
    fileprivate func read() throws(TLSError) -> (certificate: OpenSSLObject, key: OpenSSLObject) {
        (try CertificateFile(certificateFile).certificates()[0], try CertificateFile(keyFile).privateKey())
    }

    /// Both files are there.
    func exists() throws(TLSError) -> Bool {
        guard try certificateExists() else { return false }
        return try isThere(keyFile)
    }

    private func isThere(_ path: String) throws(TLSError) -> Bool {
        do throws(FileError) { return try Files.kind(path) != nil } catch { throw TLSError("\(error)") }
    }
}
