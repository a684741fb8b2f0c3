/// An address of the web: a server, and a path that goes before those of requests. Unlike `TransportURL` it needs no port.
package struct WebAddress: Hashable, Sendable, CustomStringConvertible {
    package let server: TransportURL
    /// Empty, or begins with a slash and does not end with one. Encoded as it goes into a request.
    package let path: String
    /// What followed a question mark, if anything.
    package let query: String

    /// From a URL with the scheme http or https. User names are not allowed: they would end in logs.
    /// `allowsSockets`: also unix and unixs, where the host and the port are the name of a socket file.
    package init(_ text: String, allowsSockets: Bool = false) throws(TransportURLError) {
        let schemes: [String] = allowsSockets ? ["http", "https", "unix", "unixs"] : ["http", "https"]
        guard let scheme = schemes.first(where: { text.lowercased().hasPrefix($0 + "://") }) else {
            throw TransportURLError(reason: "URL scheme must be http or https: \(text)")
        }
        let rest = text.dropFirst(scheme.count + 3).prefix { $0 != "#" }
        let authority = rest.prefix { $0 != "/" && $0 != "?" }
        guard !authority.contains("@") else { throw TransportURLError(reason: "URL must not contain a user or a password") }
        let hasPort = authority.hasSuffix("]") ? false : authority.contains(":")
        let standardPort = scheme == "https" ? "443" : "80"
        server = try TransportURL("\(scheme)://\(authority)\(!hasPort ? ":" + standardPort : authority.hasSuffix(":") ? standardPort : "")")
        guard scheme.hasPrefix("unix") ? hasPort : !server.host.isEmpty else { throw TransportURLError(reason: "URL has no host: \(text)") }
        let target = rest.dropFirst(authority.count)
        let raw = target.prefix { $0 != "?" }
        path = WebAddress.encoded(path: String(raw.reversed().drop { $0 == "/" }.reversed()))
        query = String(target.dropFirst(raw.count + 1))
    }

    private init(server: TransportURL, path: String) {
        self.server = server
        self.path = path
        query = ""
    }

    /// The same server without the path.
    package var root: WebAddress { WebAddress(server: server, path: "") }

    package var description: String { server.text + path }

    /// Encodes what may not be in a path (RFC 3986 §3.3). What is encoded already stays as it is.
    package static func encoded(path: String) -> String { PercentEncoding.encoded(path, keeping: "/%-._~!$&'()*+,;=:@") }

    /// A part of a form or a query, as browsers encode it.
    package static func encoded(form text: String) -> String { PercentEncoding.encoded(text, keeping: "-._~ ").replacingSpaces }

    /// Keeps only what RFC 3986 §2.3 calls unreserved, which signatures of requests demand.
    package static func encoded(strictly text: String, keepingSlashes: Bool = false) -> String {
        PercentEncoding.encoded(text, keeping: keepingSlashes ? "-._~/" : "-._~")
    }
}

extension String {
    fileprivate var replacingSpaces: String { String(map { $0 == " " ? "+" : $0 }) }
}
