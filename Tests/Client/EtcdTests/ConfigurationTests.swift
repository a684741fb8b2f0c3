import Etcd
import Testing

/// A client connects at its first call, so these tests open no connection.
@Suite struct ConfigurationTests {
    private func expectRejection(naming text: String, _ change: (inout EtcdClient.Configuration) -> Void) {
        var configuration = EtcdClient.Configuration(endpoints: ["member.invalid:2379"])
        change(&configuration)
        let error = #expect(throws: EtcdError.self) { try EtcdClient(configuration) }
        #expect(error?.code == .invalidArgument)
        #expect(error?.message.contains(text) == true, "\(error?.message ?? "no error")")
    }

    @Test func `an invalid setting is rejected with a message that names it`() {
        expectRejection(naming: "there is no endpoint") { $0.endpoints = [] }
        expectRejection(naming: "connectTimeout is") { $0.connectTimeout = .zero }
        expectRejection(naming: "metadata") { $0.metadata = ["two words": "value"] }
        expectRejection(naming: "credentials") { $0.credentials = .user("root", password: "") }
    }

    @Test func `an http endpoint is rejected if there are TLS settings`() {
        expectRejection(naming: "http://member.invalid:2379") {
            $0.endpoints = ["http://member.invalid:2379"]
            $0.tls = EtcdClient.TLS()
        }
    }

    @Test func `a printed configuration shows no secret`() {
        let configuration = EtcdClient.Configuration(
            endpoints: ["member.invalid:2379"], tls: .pem(certificate: "public", key: "secret key"),
            credentials: .user("root", password: "secret password"))
        var text = String(reflecting: configuration)
        dump(configuration, to: &text)
        #expect(text.contains("member.invalid"))
        #expect(!text.contains("secret"))
    }

    @Test func `a closed client fails its calls, and so does a client derived from it`() async throws {
        let client = try EtcdClient(endpoints: ["member.invalid:2379"])
        let derived = client.namespaced("app/")
        await client.close()
        for closed in [client, derived] {
            let error = await #expect(throws: EtcdError.self) { try await closed.put("color", "red") }
            #expect(error?.reason == .closed)
            #expect(error?.outcome == .notDone)
        }
    }
}
