import CEtcdOpenSSL
import EtcdBase
import EtcdSystem

/// A certificate to be made, with a new key and a random serial number.
struct CertificateDraft {
    enum Strength { case p256, p521 }

    /// Fields by their short names, such as CN.
    var subject: [(field: String, value: String)]
    /// Names and addresses that it is valid for.
    var hosts: [String]
    var days: Int32
    /// By OpenSSL's numbers, in the words of its configuration files.
    var extensions: [(kind: Int32, value: String)]
    var strength = Strength.p256
    /// The validity begins this long ago, for machines whose clocks are behind.
    var backdatedSeconds: Int = 0
    /// In seconds since 1970. It replaces `days`.
    var end: Int64?
    /// A CA whose subject and key the certificate gets, instead of `subject` and a new key.
    var twin: CertificateAuthority?

    static func ofAuthority(intermediatesMax: Int? = nil) -> [(kind: Int32, value: String)] {
        [
            (NID_basic_constraints, "critical,CA:TRUE" + (intermediatesMax.map { ",pathlen:\($0)" } ?? "")),
            (NID_key_usage, "critical,keyCertSign,cRLSign"), (NID_subject_key_identifier, "hash"),
        ]
    }

    /// Members are servers and clients of each other.
    static func ofLeaf(isServer: Bool) -> [(kind: Int32, value: String)] {
        [
            (NID_basic_constraints, "critical,CA:FALSE"), (NID_key_usage, "critical,digitalSignature"),
            (NID_ext_key_usage, isServer ? "serverAuth,clientAuth" : "clientAuth"),
            (NID_subject_key_identifier, "hash"),
        ]
    }

    /// Signed by `issuer`; nil: by itself. Returns nil if the library has refused; it then has an error for that.
    func make(issuer: CertificateAuthority? = nil) -> (certificate: OpenSSLObject, key: OpenSSLObject)? {
        let curve = strength == .p256 ? "P-256" : "P-521"
        guard let key = unsafe twin?.key ?? OpenSSLObject(copenssl_make_curve_key(curve), { unsafe EVP_PKEY_free($0) }),
            let certificate = unsafe OpenSSLObject(X509_new(), { unsafe X509_free($0) })
        else { return nil }
        let made = unsafe certificate.pointer
        let signer = issuer ?? CertificateAuthority(certificate: certificate, key: key)
        let digest = unsafe strength == .p256 ? EVP_sha256() : EVP_sha512()
        guard unsafe X509_set_pubkey(made, key.pointer) == 1, unsafe describe(made, issuer: signer.certificate.pointer),
            unsafe X509_sign(made, signer.key.pointer, digest) > 0
        else { return nil }
        return (certificate, key)
    }

    /// Everything but key and signature.
    private func describe(_ made: OpaquePointer, issuer: OpaquePointer) -> Bool {
        // Positive and of 127 bits at most.
        var serial = Entropy.bytes(16)
        serial[0] &= 0x7F
        guard let number = unsafe OpenSSLObject(BN_bin2bn(serial, 16, nil), { unsafe BN_free($0) }) else { return false }
        let name = unsafe X509_get_subject_name(made)
        let isNamed =
            unsafe X509_set_version(made, 2) == 1 && BN_to_ASN1_INTEGER(number.pointer, X509_get_serialNumber(made)) != nil
            && X509_gmtime_adj(X509_getm_notBefore(made), -backdatedSeconds) != nil
            && (end.map { unsafe ASN1_TIME_set(X509_getm_notAfter(made), time_t($0)) != nil }
                ?? (X509_time_adj_ex(X509_getm_notAfter(made), days, 0, nil) != nil))
            && subject.allSatisfy { unsafe X509_NAME_add_entry_by_txt(name, $0.field, COPENSSL_ASCII, $0.value, -1, -1, 0) == 1 }
            && X509_set_issuer_name(made, X509_get_subject_name(issuer)) == 1
        guard isNamed else { return false }
        if let twin, unsafe X509_set_subject_name(made, X509_get_subject_name(twin.certificate.pointer)) != 1 { return false }
        var seen: Set<String> = []
        let names = hosts.filter { !$0.isEmpty && seen.insert($0).inserted }
            .map { host in SocketAddress(numericHost: host, port: 0).map { "IP:" + $0.hostText } ?? "DNS:" + host }
        // A CA that another tool has made may have no key identifier.
        let hasIdentifier = unsafe issuer != made && X509_get0_subject_key_id(issuer) != nil
        let signer = hasIdentifier ? [(kind: NID_authority_key_identifier, value: "keyid:always")] : []
        let all = extensions + signer + (names.isEmpty ? [] : [(NID_subject_alt_name, names.joined(separator: ","))])
        return all.allSatisfy { unsafe copenssl_add_extension(made, issuer, $0.kind, $0.value) == 1 }
    }

    static func text(certificate: OpenSSLObject) -> Bytes? {
        unsafe text { unsafe PEM_write_bio_X509($0, certificate.pointer) }
    }

    /// With the header "EC PRIVATE KEY", as etcd writes it.
    static func text(key: OpenSSLObject) -> Bytes? {
        unsafe text { unsafe PEM_write_bio_PrivateKey_traditional($0, key.pointer, nil, nil, 0, nil, nil) }
    }

    /// As PKCS #8, whose key derivation is the stronger one.
    static func text(key: OpenSSLObject, passphrase: [UInt8]) -> Bytes? {
        let characters = passphrase.map { CChar(truncatingIfNeeded: $0) }
        return unsafe text { unsafe PEM_write_bio_PKCS8PrivateKey($0, key.pointer, EVP_aes_256_cbc(), characters, Int32(characters.count), nil, nil) }
    }

    private static func text(_ write: (OpaquePointer) -> Int32) -> Bytes? {
        guard let bio = unsafe OpenSSLObject(BIO_new(BIO_s_mem()), { unsafe BIO_free_all($0) }), unsafe write(bio.pointer) == 1 else { return nil }
        return Bytes(bio.contents)
    }
}

extension TLSSettings.Identity {
    /// Writes a new certificate and its key to the files. The key comes first, so that a reader between the two steps does not take the new
    /// certificate for whole.
    func write(_ draft: CertificateDraft, issuer: CertificateAuthority? = nil, passphrase: [UInt8]? = nil) throws(TLSError) {
        OpenSSL.start()
        guard let (certificate, key) = draft.make(issuer: issuer), let certificateText = CertificateDraft.text(certificate: certificate),
            let keyText = passphrase.map({ CertificateDraft.text(key: key, passphrase: $0) }) ?? CertificateDraft.text(key: key)
        else { throw TLSError("the certificate \(certificateFile) could not be made: \(OpenSSL.text(OpenSSL.takeError()))") }
        do throws(FileError) {
            for file in [certificateFile, keyFile] { try Files.makeDirectories(Files.directory(of: file)) }
            try Files.replace(keyFile, with: keyText)
            try Files.replace(certificateFile, with: certificateText)
        } catch { throw TLSError("\(error)") }
    }
}
