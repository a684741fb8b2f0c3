import EtcdBase

/// Name and password as the header `Authorization: Basic …` carries them (RFC 7617).
package struct BasicLogin: Equatable, Sendable {
    package var name: String
    package var password: [UInt8]

    /// The header's value for a client without a login whose request comes by way of a proxy. A member then does not take the name in the
    /// proxy's certificate for the user. The official etcd finds no login in it and refuses the request, if authentication is enabled.
    package static let guest = "Guest"

    /// Nil if the header's value says something else.
    package init?(_ authorization: RawSpan) {
        let text = authorization.array
        guard text.count > 6, String(decoding: text[..<6], as: UTF8.self).lowercased() == "basic " else { return nil }
        guard let decoded = Base64.decode(Array(text[6...])), let colon = decoded.firstIndex(of: UInt8(ascii: ":")) else { return nil }
        name = String(decoding: decoded[..<colon], as: UTF8.self)
        password = Array(decoded[(colon + 1)...])
    }
}
