import EtcdSystem
import Testing

@testable import CommandLine
@testable import Proxy

@Suite struct ProxySettingsTests {
    private func settings(_ given: [String: String]) throws(UsageError) -> ProxySettings {
        var flags = CommandFlags(ProxyFlags.grpc)
        for flag in ProxyFlags.grpc { if let text = given[flag.name] { flags.set(flag, text) } }
        return try ProxySettings(.grpc, flags)
    }

    @Test func `authorities for clients have them show a certificate, whoever made that of the proxy`() throws {
        let own = TLSSettings.Identity(certificateFile: "own.crt", keyFile: "own.key")
        for identity in [["auto-tls": "true"], ["cert-file": "own.crt", "key-file": "own.key"]] {
            #expect(try !settings(identity).security.listening(as: own).verifiesPeer)
            let security = try settings(identity.merging(["trusted-ca-file": "ca.crt"]) { $1 }).security
            #expect(security.listening(as: own).verifiesPeer && security.listening(as: own).authoritiesFile == "ca.crt")
        }
    }

    @Test func `what could check nobody is refused`() {
        #expect(throws: UsageError.self) { try settings(["trusted-ca-file": "ca.crt"]) }
        #expect(throws: UsageError.self) { try settings(["auto-tls": "true", "client-crl-file": "revoked.pem"]) }
    }
}
