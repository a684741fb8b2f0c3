import EtcdBase

/// Certificates, keys and revocation lists from files. Every error names the file.
package struct CertificateFile {
    package let path: String
    private let contents: Bytes
    private static let bytesMax = 16 << 20

    /// If `texts` has the path, no file is read.
    package init(_ path: String, texts: [String: String] = [:]) throws(TLSError) {
        self.path = path
        if let text = texts[path] {
            contents = Bytes(Array(text.utf8))
            return
        }
        do throws(FileError) { contents = try Files.read(path, bytesMax: Self.bytesMax) } catch { throw TLSError("\(error)") }
    }

    var blocks: [PEMSection] { PEMSection.all(in: contents.span.array) }

    /// Whether the file ends inside a block, as it does while it is being written.
    var isCutOff: Bool { PEMSection.isCutOff(contents.span.array) }

    /// At least one, in the file's order. Other blocks, such as a key, are left out.
    package func certificates() throws(TLSError) -> [OpenSSLObject] {
        var found: [OpenSSLObject] = []
        for block in blocks where block.label.hasSuffix("CERTIFICATE") {
            guard let next = OpenSSLObject.certificate(block.contents) else {
                throw TLSError("certificate \(found.count + 1) in \(path) cannot be read: it is damaged, or other data follows it in its block")
            }
            found.append(next)
        }
        guard !found.isEmpty else {
            throw TLSError(
                "\(path) holds no certificate in PEM format (from a line \"-----BEGIN CERTIFICATE-----\" to a line \"-----END CERTIFICATE-----\")")
        }
        return found
    }

    /// The first certificate: that of the file's owner.
    package func leaf() throws(TLSError) -> Certificate { try read(certificates()[0], number: 1) }

    package func authorities() throws(TLSError) -> [Certificate] {
        try certificates().enumerated().map { entry throws(TLSError) in try read(entry.element, number: entry.offset + 1) }
    }

    private func read(_ object: OpenSSLObject, number: Int) throws(TLSError) -> Certificate {
        defer { withExtendedLifetime(object) {} }
        do throws(CertificateFault) { return try unsafe Certificate(object.pointer) } catch {
            throw TLSError("certificate \(number) in \(path) cannot be used: x509: \(error)")
        }
    }

    /// The first one, as PKCS #1, PKCS #8 or SEC 1, perhaps encrypted. As in Go its contents say which, not its label.
    package func privateKey() throws(TLSError) -> OpenSSLObject {
        guard let block = blocks.first(where: { $0.label.hasSuffix("PRIVATE KEY") }) else {
            throw TLSError("\(path) holds no private key in PEM format (\"-----BEGIN PRIVATE KEY-----\")")
        }
        if let key = OpenSSLObject.privateKey(block.contents) { return key }
        do throws(TLSError) {
            if block.isEncrypted, let key = OpenSSLObject.privateKey(try block.decryptedKey()) { return key }
        } catch { throw TLSError("the private key in \(path) is encrypted: \(error)") }
        throw TLSError("\(path) holds no private key that can be read: it is damaged, or neither PKCS #1, PKCS #8 nor SEC 1")
    }

    /// All lists of a PEM file, or the one of a DER file.
    func revocations() throws(TLSError) -> [OpenSSLObject] {
        let listed = blocks.filter { $0.label == "X509 CRL" }.map(\.contents)
        let encoded = listed.isEmpty ? [contents.span.array] : listed
        let found = encoded.compactMap(OpenSSLObject.revocationList)
        guard found.count == encoded.count else {
            throw TLSError("\(path) holds no certificate revocation list, neither in PEM nor in DER format, or a damaged one")
        }
        return found
    }
}

extension TLSSettings.Identity {
    /// The name in the certificate, which members may take for a user; empty if there is none.
    package func commonName() throws(TLSError) -> String { try CertificateFile(certificateFile).leaf().commonName }
}
