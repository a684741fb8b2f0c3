import EtcdBase
import EtcdWire

/// Tokens that name their user and prove it by a signature (RFC 7519), so that no member has to remember them.
///
/// Decides which tokens are accepted. Leaves it to its owner to read the key files, to remember tokens that were accepted, and to compare a
/// token's revision with that of the users and roles. Any thread may use it.
package struct JSONWebTokens: Sendable {
    package struct Options: Equatable, Sendable {
        package var method: JSONWebTokenMethod
        /// The content of the PEM file; for the HS methods, whose secret is the whole file, the only key. Empty: this member accepts tokens
        /// and makes none.
        package var privateKey: [UInt8]
        /// The content of the PEM file. Not needed beside a private key.
        package var publicKey: [UInt8]
        /// How long a token lasts (limits.tsv, "JWT TTL").
        package var lifetime: Interval

        package init(method: JSONWebTokenMethod, privateKey: [UInt8] = [], publicKey: [UInt8] = [], lifetime: Interval = .seconds(300)) {
            self.method = method
            self.privateKey = privateKey
            self.publicKey = publicKey
            self.lifetime = lifetime
        }
    }

    private let method: JSONWebTokenMethod
    private let lifetime: Interval
    private let verifyingKey: SignatureKey
    private let signingKey: SignatureKey?

    package init(options: Options) throws(JSONWebTokenError) {
        method = options.method
        lifetime = options.lifetime
        if method.family == .secret {
            guard !options.privateKey.isEmpty else { throw .noKey(method) }
            guard let key = SignatureKey(method, secret: options.privateKey) else { throw .badKey(.privateKey, reason: "it is too long") }
            (signingKey, verifyingKey) = (key, key)
            return
        }
        let privateKey: SignatureKey? = options.privateKey.isEmpty ? nil : try SignatureKey(method, privateKey: options.privateKey)
        let publicKey: SignatureKey? = options.publicKey.isEmpty ? nil : try SignatureKey(method, publicKey: options.publicKey)
        if let privateKey, let publicKey, !privateKey.matches(publicKey) { throw .keysDoNotMatch }
        guard let key = privateKey ?? publicKey else { throw .noKey(method) }
        (signingKey, verifyingKey) = (privateKey, key)
    }

    /// False when another program makes the tokens.
    package var canSign: Bool { signingKey != nil }

    // MARK: Making tokens

    /// The mark of a login by certificate, which no change of users ends. No password has it.
    package static let certificateMark: UInt64 = 1 << 52

    /// A token for a user who has signed in. `revision` is that of the users and roles, `now` is in seconds since 1970.
    /// `passwordMark` tells members whether the user still has the password of this login; 0: none. Go members ignore it.
    package func sign(user: String, revision: UInt64, passwordMark: UInt64 = 0, now: Int64) throws(JSONWebTokenError) -> String {
        guard let signingKey else { throw .verifyOnly }
        let head = JSONWebTokens.json {
            $0.field("alg", always: method.rawValue)
            $0.field("typ", always: "JWT")
        }
        let claims = JSONWebTokens.json {
            $0.field("exp", always: saturatingSum(now, lifetime.nanoseconds / 1_000_000_000))
            if passwordMark != 0 { $0.field("etcd_password_mark", always: passwordMark) }
            $0.field("revision", always: revision)
            $0.field("username", always: user)
        }
        let message = JSONWebTokens.encode(head) + "." + JSONWebTokens.encode(claims)
        guard let signature = signingKey.sign(Array(message.utf8)) else { throw .notSigned }
        return message + "." + JSONWebTokens.encode(signature)
    }

    private static func json(_ write: (inout JSONWriter) -> Void) -> [UInt8] {
        var writer = JSONWriter(.go)
        writer.open()
        write(&writer)
        writer.close()
        return writer.text
    }

    /// Base64 for URLs, without padding (RFC 7515 §2).
    private static func encode(_ bytes: [UInt8]) -> String {
        String(
            decoding: Base64.text(bytes).utf8.filter { $0 != UInt8(ascii: "=") }.map {
                $0 == UInt8(ascii: "+") ? UInt8(ascii: "-") : $0 == UInt8(ascii: "/") ? UInt8(ascii: "_") : $0
            }, as: UTF8.self)
    }

    // MARK: Accepting tokens

    package typealias Subject = (user: String, revision: UInt64, passwordMark: UInt64)

    /// What a token with a right signature says.
    package struct Claims: Sendable {
        fileprivate(set) var user = ""
        fileprivate(set) var revision: UInt64?
        fileprivate(set) var passwordMark: UInt64 = 0
        /// In seconds since 1970; a token without it lasts for ever.
        fileprivate(set) var expiry = Double.infinity
        fileprivate(set) var notBefore = -Double.infinity

        /// Who the token names, and the revision of the users and roles that it was made for. Nil when it names nobody, or is not valid at
        /// this time, in seconds since 1970.
        package func subject(now: Int64) -> Subject? {
            guard let revision, !user.isEmpty, Double(now) < expiry, Double(now) >= notBefore else { return nil }
            return (user, passwordMark == JSONWebTokens.certificateMark ? .max : revision, passwordMark)
        }
    }

    /// Nil when the token is not signed with this method and key. Takes up to a tenth of a millisecond.
    package func claims(of token: String) -> Claims? {
        let parts = Array(token.utf8).split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard parts.count == 3, JSONWebTokens.isFor(method, head: parts[0]) else { return nil }
        guard let signature = JSONWebTokens.decode(parts[2]), let text = JSONWebTokens.decode(parts[1]) else { return nil }
        let message = Array(token.utf8.prefix(parts[0].count + 1 + parts[1].count))
        guard verifyingKey.verifies(signature, of: message) else { return nil }
        return try? JSONWebTokens.claims(text)
    }

    private static func decode(_ part: ArraySlice<UInt8>) -> [UInt8]? {
        // There is one way to write a token: the alphabet for URLs without padding or line ends.
        guard part.allSatisfy({ $0 != UInt8(ascii: "=") && $0 != UInt8(ascii: "+") && $0 != UInt8(ascii: "/") && $0 > 0x20 }) else { return nil }
        return Base64.decode(Array(part))
    }

    /// The method is the one of the configuration. That of the token only has to be the same, since any client can write it.
    private static func isFor(_ method: JSONWebTokenMethod, head: ArraySlice<UInt8>) -> Bool {
        guard let text = decode(head) else { return false }
        var name: String?
        var isCritical = false
        do throws(JSONError) {
            try members(of: text) { (member, json) throws(JSONError) in
                switch member {
                case "alg": name = try json.string()
                // Names further fields that the reader must understand (RFC 7515 §4.1.11). This one knows none.
                case "crit":
                    isCritical = true
                    try json.skip()
                default: try json.skip()
                }
            }
        } catch { return false }
        return name == method.rawValue && !isCritical
    }

    private static func claims(_ text: [UInt8]) throws(JSONError) -> Claims {
        var claims = Claims()
        try members(of: text) { (member, json) throws(JSONError) in
            switch member {
            case "username": claims.user = try json.string() ?? ""
            case "revision": claims.revision = try json.double().flatMap { UInt64(exactly: $0) }
            case "etcd_password_mark": claims.passwordMark = try json.double().flatMap { UInt64(exactly: $0) } ?? 0
            case "exp": claims.expiry = try json.double() ?? .infinity
            case "nbf": claims.notBefore = try json.double() ?? -.infinity
            default: try json.skip()
            }
        }
        return claims
    }

    /// Reads an object member by member.
    private static func members(
        of text: [UInt8], _ read: (String, inout JSONReader) throws(JSONError) -> Void
    ) throws(JSONError) {
        var json = try unsafe JSONReader(text.span.bytes)
        guard try json.beginObject() else { return }
        while let member = try json.nextMember() { try read(member, &json) }
    }
}
