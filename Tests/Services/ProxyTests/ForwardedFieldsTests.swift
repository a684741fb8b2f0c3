import Testing

@testable import Proxy

@Suite struct ForwardedFieldsTests {
    private func names(_ fields: [(name: String, value: String)]) -> [String] { fields.map(\.name) }

    @Test func `fields of one connection stay there, also those that the sender names`() {
        let sent = [
            ("host", "x"), ("connection", "Keep-Alive, X-Secret"), ("keep-alive", "5"), ("x-secret", "1"), ("te", "trailers"), ("upgrade", "h2c"),
            ("transfer-encoding", "chunked"), ("proxy-authorization", "Basic eA=="), ("content-length", "3"), ("authorization", "Basic eQ=="),
            ("accept", "*/*"),
        ]
        #expect(names(ForwardedFields.request(sent, client: "")) == ["authorization", "accept"])
    }

    @Test func `the client's address is added behind those of earlier proxies`() {
        func forwarded(_ headers: [(name: String, value: String)], _ client: String) -> [String] {
            ForwardedFields.request(headers, client: client).filter { $0.name == "X-Forwarded-For" }.map(\.value)
        }
        #expect(forwarded([], "10.0.0.7:4711") == ["10.0.0.7"])
        #expect(forwarded([], "[2001:db8::1]:4711") == ["2001:db8::1"])
        #expect(
            forwarded([("x-forwarded-for", "1.1.1.1"), ("x-forwarded-for", "2.2.2.2, 3.3.3.3")], "10.0.0.7:1") == [
                "1.1.1.1, 2.2.2.2, 3.3.3.3, 10.0.0.7"
            ])
    }

    @Test func `answers keep the fields of etcd, written as etcd writes them`() {
        let fields = ForwardedFields.response([("x-etcd-index", "7"), ("content-type", "application/json"), ("connection", "close"), ("date", "now")])
        #expect(fields.map(\.0) == ["X-Etcd-Index", "Content-Type"] && fields.map(\.1) == ["7", "application/json"])
    }

    @Test func `behind a certificate of the proxy each request has exactly one login`() {
        func logins(_ values: String...) -> [String] {
            ForwardedFields.named([("accept", "*/*")] + values.map { ("authorization", $0) }).filter { $0.name.lowercased() == "authorization" }.map(
                \.value)
        }
        #expect(logins("Basic eA==") == ["Basic eA=="])
        // Without any, or with an empty one, a member would look at the certificate.
        for values in [[], [""], [" "]] as [[String]] {
            #expect(ForwardedFields.named(values.map { ("authorization", $0) }).map(\.value) == ["Guest"])
        }
        #expect(logins("Basic eA==", "") == ["Basic eA=="])
    }
}
