import MemberFlags
import Testing

@testable import CommandLine

@Suite struct ListedSettingsTests {
    private func settings(_ arguments: [String], _ environment: ListedSettings.Environment) throws -> FlagSettings {
        guard case .serve(let flags, _) = try EtcdInvocation(arguments: arguments, environment: environment) else { throw UsageError("no member") }
        return try #require(flags.settings)
    }

    /// `inForce` stands for what a file sets.
    private func listed(_ arguments: [String], _ environment: ListedSettings.Environment = [], inForce: FlagSettings? = nil) throws -> ListedSettings
    {
        ListedSettings(words: ["etcd"] + arguments, environment: environment, settings: try inForce ?? settings(arguments, environment))
    }

    @Test func `what scanners can read stays as it is written`() throws {
        let arguments = ["--data-dir", "d", "--auto-tls", "--name", "--peer-auto-tls", "--client-cert-auth=false"]
        let shown = try listed(arguments, [("ETCD_PEER_AUTO_TLS", "true")])
        #expect(shown.words == ["etcd"] + arguments && shown.environment.map(\.value) == ["true"])
    }

    @Test(arguments: [["-auto-tls"], ["--auto-tls=1"], ["--auto-tls=false", "--auto-tls=T"]])
    func `other ways to write a flag are shown in the usual one`(arguments: [String]) throws {
        #expect(try listed(arguments).words == ["etcd", "--auto-tls=true"])
        #expect(try listed([], [("ETCD_AUTO_TLS", "1")]).environment.map(\.value) == ["true"])
    }

    @Test func `flags and variables that a file overrules are not shown`() throws {
        let inForce = try settings([], [("ETCD_AUTO_TLS", "true")])
        let shown = try listed(["--client-cert-auth", "--name=a"], [("ETCD_PEER_CLIENT_CERT_AUTH", "true")], inForce: inForce)
        #expect(shown.words == ["etcd", "--name=a", "--auto-tls=true"] && shown.environment.map(\.name) == ["ETCD_AUTO_TLS"])
    }

    @Test func `passwords in URLs are masked`() throws {
        let environment: ListedSettings.Environment = [("HTTPS_PROXY", "http://u:secret@p:1"), ("http_proxy", "u:secret@p"), ("PATH", "/a:/b@c")]
        let shown = try listed(["--advertise-client-urls", "http://u:secret@h:1"], environment)
        #expect(shown.words == ["etcd", "--advertise-client-urls=http://u:xxxxx@h:1"])
        #expect(shown.environment.map(\.value) == ["http://u:xxxxx@p:1", "u:xxxxx@p", "/a:/b@c"])
    }

    @Test func `the listed words give the same settings again`() throws {
        let inForce = try settings(["--data-dir=d"], [("ETCD_AUTO_TLS", "true")])
        let shown = try listed(["--data-dir=d", "--cors", ""], inForce: inForce)
        let arguments = ListedSettings.arguments(ofListed: (shown.words + ["", ""]).dropFirst(), environment: shown.environment)
        #expect(arguments == ["--data-dir=d", "--cors", ""])
        #expect(try settings(arguments, shown.environment).bool("auto-tls"))
    }
}
