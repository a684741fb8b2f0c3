import EtcdBase
import TestSupport
import Testing

@testable import EtcdNetwork
@testable import EtcdSystem

@Suite struct TLSCredentialsTests {
    let certificates: TestCertificates
    let own: TLSSettings.Identity
    let log = LogCollector()

    init() throws {
        certificates = try TestCertificates()
        own = try certificates.make("server")
    }

    private func fault(_ change: (inout TLSSettings) -> Void) -> String? {
        var settings = TLSSettings.server(own)
        change(&settings)
        do throws(TLSError) { _ = try TLSContext(.server, settings) } catch { return error.description }
        return nil
    }

    @Test func `files that cannot be used are named, with what is wrong`() throws {
        let other = try certificates.make("other")
        let missing = certificates.directory.path + "/missing.pem"
        #expect(fault { _ in } == nil)
        #expect(fault { $0.identity?.certificateFile = missing }?.contains(missing) == true)
        #expect(fault { $0.identity?.certificateFile = own.keyFile }?.contains("\(own.keyFile) holds no certificate") == true)
        #expect(fault { $0.identity?.keyFile = own.certificateFile }?.contains("\(own.certificateFile) holds no private key") == true)
        let mixed = fault { $0.identity?.keyFile = other.keyFile }
        #expect(mixed?.contains("\(other.keyFile) does not belong to the certificate in \(own.certificateFile)") == true)
        #expect(fault { $0.identity = nil }?.contains("needs a certificate") == true)
        #expect(fault { $0.revocationsFile = own.certificateFile }?.contains("no certificate revocation list") == true)
        #expect(
            fault {
                $0.verifiesPeer = true
                $0.authoritiesFile = missing
            }?.contains(missing) == true)
    }

    @Test func `cipher suites go by their names in the RFCs`() {
        #expect(CipherSuites.meaning(of: "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256") == .suite("ECDHE-RSA-AES128-GCM-SHA256"))
        #expect(CipherSuites.meaning(of: "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305") == .suite("ECDHE-ECDSA-CHACHA20-POLY1305"))
        #expect(CipherSuites.meaning(of: "TLS_AES_128_GCM_SHA256") == .fixed)
        #expect(CipherSuites.meaning(of: "TLS_RSA_WITH_RC4_128_SHA") == .withdrawn)
        #expect(CipherSuites.meaning(of: "ECDHE-RSA-AES128-GCM-SHA256") == .unknown)
        #expect(fault { $0.cipherSuites = ["TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"] } == nil)
        #expect(fault { $0.cipherSuites = ["TLS_AES_128_GCM_SHA256"] } == nil)
    }

    @Test func `changed files are loaded again, and broken ones leave the old in force`() throws {
        let logger = Logger(level: .info, outputs: [.memory(log)])
        let credentials = TLSCredentials(.server, .server(own), purpose: "this test", logger: logger)
        let start = Clock.now
        let first = try credentials.current(now: start)
        #expect(try credentials.current(now: start + .seconds(5)) === first)

        let other = try certificates.make("other")
        try Files.replace(own.certificateFile, with: Files.read(other.certificateFile))
        #expect(try credentials.current(now: start + .seconds(5)) === first, "the files are looked at once a second")
        #expect(try credentials.current(now: start + .seconds(7)) === first, "the new certificate has the old key still")
        #expect(credentials.isOutdated && log.contains("changed TLS files cannot be used") && log.contains(own.keyFile))

        try Files.replace(own.keyFile, with: Files.read(other.keyFile))
        let second = try credentials.current(now: start + .seconds(9))
        #expect(second !== first && !credentials.isOutdated && log.contains("loaded changed TLS files"))
        #expect(abs((credentials.daysUntilExpiry ?? 0) - 365) < 0.1)
    }

    @Test func `credentials whose files were never usable say so at every attempt`() throws {
        var settings = TLSSettings.server(own)
        settings.identity?.keyFile = certificates.directory.path + "/late.pem"
        let credentials = TLSCredentials(.server, settings, purpose: "this test", logger: .silent)
        #expect(throws: TLSError.self) { try credentials.current() }
        #expect(throws: TLSError.self) { try credentials.current() }
        try Files.replace(certificates.directory.path + "/late.pem", with: Files.read(own.keyFile))
        try credentials.current()
    }

    @Test(arguments: [-1, 29, 31] as [Int32], [false, true])
    func `etcd 12427: a certificate of one's own is renewed in its last 30 days, at the start and later`(days: Int32, isRunning: Bool) throws {
        let credentials = TLSCredentials(.server, .server(own), purpose: "this test", logger: .silent)
        let start = Clock.now
        if isRunning { try credentials.current(now: start) }
        try own.write(CertificateDraft(subject: [("O", "etcd")], hosts: ["member.test"], days: days, extensions: []))
        let key = try Files.read(own.keyFile)
        try credentials.current(now: start + .seconds(2))
        #expect(abs((credentials.daysUntilExpiry ?? 0) - (days < 30 ? 365 : Double(days))) < 0.1 && !credentials.isOutdated)
        #expect(try Files.read(own.keyFile) == key && CertificateFile(own.certificateFile).leaf().isValid(for: "member.test"))
    }

    @Test func `a certificate that the operator has given is never renewed`() throws {
        try own.write(CertificateDraft(subject: [("O", "etcd")], hosts: [], days: 5, extensions: []))
        let given = TLSSettings.Identity(certificateFile: own.certificateFile, keyFile: own.keyFile)
        let credentials = TLSCredentials(.server, .server(given), purpose: "this test", logger: .silent)
        #expect(abs((credentials.daysUntilExpiry ?? 0) - 5) < 0.1)
    }

    @Test func `a certificate of one's own is made once and then used again`() throws {
        let (again, isNew) = try SelfSignedCertificate.use(in: certificates.directory.path + "/server", hosts: [], years: 1)
        #expect(again == own && !isNew)
        #expect(try Files.permissions(own.keyFile) == 0o600)
    }
}
