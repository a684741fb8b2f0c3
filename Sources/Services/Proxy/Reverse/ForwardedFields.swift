import EtcdBase
import EtcdHTTP
import EtcdWire

/// Which header fields a proxy passes on, and which it adds (RFC 9110 §7.6).
enum ForwardedFields {
    private static let ofOneHop: Set = [
        "connection", "keep-alive", "proxy-authenticate", "proxy-authorization", "proxy-connection", "te", "trailer", "trailers",
        "transfer-encoding", "upgrade",
    ]
    /// The connection makes these itself.
    private static let ofMessage: Set = ["host", "content-length", "expect", "date"]

    /// Fields for a member. `client`: host and port.
    static func request(_ headers: [(name: String, value: String)], client: String) -> [(name: String, value: String)] {
        // The proxy has judged the browser by its own rules, which the member does not know.
        var fields = passed(headers).filter { $0.name != "x-forwarded-for" && !RequestSource.isSignOfBrowser(name: $0.name, value: $0.value) }
        let address = client.lastIndex(of: ":").map { String(client[..<$0]) } ?? client
        let bare = address.hasPrefix("[") ? String(address.dropFirst().dropLast()) : address
        // Proxies before this one have named the client already.
        let earlier = headers.filter { $0.name == "x-forwarded-for" }.map(\.value)
        let hops = bare.isEmpty ? earlier : earlier + [bare]
        if !hops.isEmpty { fields.append(("X-Forwarded-For", hops.joined(separator: ", "))) }
        return fields
    }

    /// The same fields with exactly one login, for a connection on which the proxy shows a certificate with a name. Members that check v2 users by
    /// certificates would take the name in it for the user of a request without a login (as in CVE-2018-16886).
    static func named(_ fields: [(name: String, value: String)]) -> [(name: String, value: String)] {
        let logins = fields.filter { $0.name == "authorization" && $0.value.contains { !$0.isWhitespace } }
        return fields.filter { $0.name != "authorization" } + [logins.first ?? ("Authorization", BasicLogin.guest)]
    }

    /// Fields for the client, with names as etcd's server writes them: scripts look for `X-Etcd-Index`.
    static func response(_ headers: [(name: String, value: String)]) -> [(String, String)] {
        passed(headers).map { (capitalized($0.name), $0.value) }
    }

    private static func passed(_ headers: [(name: String, value: String)]) -> [(name: String, value: String)] {
        // The sender may have named further fields that are for this connection alone.
        let named: [String] = headers.filter { $0.name == "connection" }.flatMap { field in
            field.value.lowercased().split(separator: ",").map { option in option.filter { $0 != " " && $0 != "\t" } }
        }
        return headers.filter { !ofOneHop.contains($0.name) && !ofMessage.contains($0.name) && !named.contains($0.name) }
    }

    private static func capitalized(_ name: String) -> String {
        name.split(separator: "-", omittingEmptySubsequences: false).map { $0.prefix(1).uppercased() + $0.dropFirst() }.joined(separator: "-")
    }
}
