import EtcdBase
import TestSupport
import Testing

@testable import EtcdSystem

@Suite struct CertificateTests {
    /// With two common names, and hosts of every kind: `openssl req -x509 -subj "/O=etcd/CN=first/CN=żółw" -addext "subjectAltName=…"`.
    private static let text = """
        -----BEGIN CERTIFICATE-----
        MIIB6zCCAZGgAwIBAgIUMy59q3myXvYSLA7IVYgYmYf2RwkwCgYIKoZIzj0EAwIw
        MTENMAsGA1UECgwEZXRjZDEOMAwGA1UEAwwFZmlyc3QxEDAOBgNVBAMMB8W8w7PF
        gncwIBcNMjYxMjE3MTI0ODAwWhgPMjEyNjExMjMxMjQ4MDBaMDExDTALBgNVBAoM
        BGV0Y2QxDjAMBgNVBAMMBWZpcnN0MRAwDgYDVQQDDAfFvMOzxYJ3MFkwEwYHKoZI
        zj0CAQYIKoZIzj0DAQcDQgAEJtgpsXgiaduu4/cWIb/68EDa7waLTe+r03q+RXLr
        WWpyeG3Yxoxpn4x6snZ6ft8LeGuil8hKVTbzB/LjXljAWKOBhDCBgTAdBgNVHQ4E
        FgQUIMKna41A6czgT0L46mkpRwVOSmcwHwYDVR0jBBgwFoAUIMKna41A6czgT0L4
        6mkpRwVOSmcwDwYDVR0TAQH/BAUwAwEB/zAuBgNVHREEJzAlggZhLnRlc3SHBAoA
        AAGHEAAAAAAAAAAAAAAAAAAAAAGBA3hAeTAKBggqhkjOPQQDAgNIADBFAiEAuH40
        2mYdkqhAI388jMBRS+x3Zmr2KTJbRuoonl4toZQCIEvrbcAU8MUTgeoozH842CgE
        5KbiAdi0R2mGwdK9KnvB
        -----END CERTIFICATE-----

        """

    @Test func `the user is the last common name, and only alternative names are hosts`() throws {
        let directory = try TemporaryDirectory()
        let path = directory.path + "/certificate.pem"
        try Files.replace(path, with: Bytes(Self.text))
        let certificate = try CertificateFile(path).leaf()
        #expect(certificate.commonName == "żółw")
        #expect(certificate.hosts.text == "a.test, 10.0.0.1, ::1")
        #expect(certificate.isValid(for: "a.test") && certificate.isValid(for: "10.0.0.1") && certificate.isValid(for: "[::1]"))
        #expect(!certificate.isValid(for: "first") && !certificate.isValid(for: "żółw") && !certificate.isValid(for: ""))
    }

    private func read(_ text: String) -> [[UInt8]] { PEMSection.all(in: Array(text.utf8)).map(\.contents) }

    @Test func `a certificate that is cut off is refused, and no changed byte stops the process`() throws {
        let whole = try #require(read(Self.text).first)
        let original = try Certificate(encoded: whole)
        #expect(original.isSigned(by: original) && "\(original.notAfter)" == "2126-11-23T12:48:00Z")
        for position in whole.indices {
            #expect(throws: CertificateFault.self) { try Certificate(encoded: Array(whole[..<position])) }
            for byte in [0, 0x7F, 0x80, 0xFF, whole[position] ^ 1] where byte != whole[position] {
                var changed = whole
                changed[position] = byte
                guard let certificate = try? Certificate(encoded: changed) else { continue }
                #expect(throws: CertificateFault.self) {
                    try ChainSearch.verify([certificate], for: .server, trusted: CertificatePool([original]), now: original.notBefore)
                }
            }
        }
    }

    @Test func `a certificate is valid from its first to its last second`() throws {
        let certificate = try Certificate(encoded: #require(read(Self.text).first))
        let (first, last) = (certificate.notBefore.seconds, certificate.notAfter.seconds)
        for (now, isValid) in [(first - 1, false), (first, true), (last, true), (last + 1, false)] {
            let trusted = CertificatePool([certificate])
            #expect(((try? ChainSearch.verify([certificate], for: .client, trusted: trusted, now: .init(seconds: now))) != nil) == isValid)
        }
    }

    @Test func `a damaged block is left out, and the text around blocks does not matter`() {
        let good = "-----BEGIN A----- \r\n  AQ\tID\r\n\r\nBA==\r\n-----END A-----"
        for before in ["", "\u{FEFF}", "subject: x\n", "-----BEGIN A-----\nAQID\n", "-----BEGIN A-----\nA!ID\n-----END A-----\n"] {
            #expect(read(before + good) == [[1, 2, 3, 4]], "\(before)")
        }
        #expect(read("-----BEGIN A-----\nAQID\n-----END B-----\n").isEmpty && read("-----BEGIN A-----\nAQI\n-----END A-----\n").isEmpty)
    }

    @Test(
        arguments: [
            ("A.test", "a.TEST.", true), ("a.test.", "a.test", false), ("a.test.", "a.test.", true), ("*.test", "a_b.test", true),
            ("*.test", "test", false), ("*.test", "a.b.test", false), ("*.test", ".test", false), ("*.test", "*.test", true), ("*", "a", false),
            ("a*.test", "ab.test", false), ("a.*.test", "a.b.test", false), ("system:node", "System:Node", true), (".", ".", false), ("", "", false),
        ])
    func `names are compared with hosts as Go compares them`(name: String, host: String, isMatch: Bool) {
        #expect(HostName(name).matches(HostName(host)) == isMatch)
    }

    @Test func `a wildcard is excluded if one of its hosts is`() {
        let (subtree, wildcard) = (HostName("secret.a.test"), HostName("*.a.test"))
        #expect(subtree.overlaps(wildcard) && !subtree.contains(wildcard) && !subtree.overlaps(HostName("*.b.test")))
    }
}
