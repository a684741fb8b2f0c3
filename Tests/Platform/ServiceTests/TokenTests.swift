import EtcdBase
import Service
import Testing

/// The keys and tokens of `TokenFixtures` come from another implementation.
@Suite struct TokenTests {
    private let now: Int64 = 1_900_000_000

    private typealias Fixtures = TokenFixtures

    private static func options(_ method: JSONWebTokenMethod) -> JSONWebTokens.Options {
        let (privateKey, publicKey) =
            switch method {
            case .es256: (Fixtures.p256Private, Fixtures.p256Public)
            case .es384: (Fixtures.p384Private, Fixtures.p384Public)
            case .es512: (Fixtures.p521Private, Fixtures.p521Public)
            case .edDSA: (Fixtures.ed25519Private, Fixtures.ed25519Public)
            case .hs256, .hs384, .hs512: (Fixtures.secret, "")
            case .rs256, .rs384, .rs512, .ps256, .ps384, .ps512: (Fixtures.rsaPrivate, Fixtures.rsaPublic)
            }
        return JSONWebTokens.Options(method: method, privateKey: Array(privateKey.utf8), publicKey: Array(publicKey.utf8))
    }

    @Test(arguments: JSONWebTokenMethod.allCases)
    func `a token that another program has made is accepted, by its own method alone`(method: JSONWebTokenMethod) throws {
        let tokens = try JSONWebTokens(options: Self.options(method))
        for (name, token) in Fixtures.tokens {
            let found = tokens.claims(of: token)?.subject(now: now)
            #expect((found != nil) == (name == method.rawValue), "\(name) for \(method)")
            if let found { #expect(found.user == "alice" && found.revision == 7) }
        }
    }

    @Test(arguments: JSONWebTokenMethod.allCases)
    func `a token made here is accepted with the public key alone until it expires`(method: JSONWebTokenMethod) throws {
        var options = Self.options(method)
        options.lifetime = .seconds(60)
        let name = "a \"user\"\u{1}<ü>"
        let token = try JSONWebTokens(options: options).sign(user: name, revision: 1 << 40, now: now)
        if method.rawValue.hasPrefix("HS") == false { options.privateKey = [] }
        let other = try JSONWebTokens(options: options)
        for moment in [now, now + 59] {
            let found = other.claims(of: token)?.subject(now: moment)
            #expect(found?.user == name && found?.revision == 1 << 40)
        }
        for (text, moment) in [(token, now + 60), (token + "A", now), ("", now), ("a.b.c", now)] {
            let found = other.claims(of: text)?.subject(now: moment)
            #expect(found == nil, "\(text)")
        }
    }

    @Test func `no byte of a token can be changed`() throws {
        let tokens = try JSONWebTokens(options: Self.options(.es256))
        let token = Array(try tokens.sign(user: "alice", revision: 1, now: now).utf8)
        // The last letter has bits that mean nothing.
        for index in token.indices.dropLast() {
            var changed = token
            changed[index] = changed[index] == UInt8(ascii: "A") ? UInt8(ascii: "B") : UInt8(ascii: "A")
            let found = tokens.claims(of: String(decoding: changed, as: UTF8.self))?.subject(now: now)
            #expect(found == nil)
        }
    }

    /// A token without a user name was taken for one of a user without a name, who then had the rights of none.
    @Test func `a JSON web token without a user name is refused`() throws {
        let tokens = try JSONWebTokens(options: Self.options(.hs256))
        let token = try tokens.sign(user: "", revision: 1, now: now)
        let found = tokens.claims(of: token)?.subject(now: now)
        #expect(found == nil)
    }

    @Test func `with a public key alone tokens are accepted and none are made`() throws {
        var options = Self.options(.rs256)
        options.privateKey = []
        let tokens = try JSONWebTokens(options: options)
        #expect(!tokens.canSign)
        let error = try #require(throws: JSONWebTokenError.self) { try tokens.sign(user: "alice", revision: 1, now: now) }
        #expect(error.description == "auth: token signing attempted with verify-only key")
    }

    @Test(arguments: [
        (JSONWebTokenMethod.rs256, Fixtures.rsaTraditional, Fixtures.rsaPublicTraditional), (.ps256, Fixtures.rsaPrivate, Fixtures.rsaCertificate),
        (.es256, Fixtures.p256Traditional, ""), (.rs256, Fixtures.rsaPrivate.replacing("\n", with: "\r\n"), ""),
        (.rs256, Fixtures.rsaPrivate.replacing("\n", with: " \t\n") + " ", Fixtures.rsaPublic.replacing("\n", with: " \r\n")),
        (.rs256, "\u{FEFF}" + Fixtures.rsaPrivate, ""),
        (.rs256, String(Fixtures.rsaPrivate.map { $0 == "\n" ? "\r" : $0 }), ""),
        (.rs256, Fixtures.rsaPublic + "\n" + Fixtures.rsaPrivate, Fixtures.rsaPrivate + "\n" + Fixtures.rsaPublic),
    ])
    func `keys are read in all their forms`(method: JSONWebTokenMethod, privateKey: String, publicKey: String) throws {
        let tokens = try JSONWebTokens(
            options: JSONWebTokens.Options(method: method, privateKey: Array(privateKey.utf8), publicKey: Array(publicKey.utf8)))
        let found = tokens.claims(of: try #require(Fixtures.tokens[method.rawValue]))?.subject(now: now)
        #expect(found?.user == "alice")
    }

    @Test(arguments: [
        (JSONWebTokenMethod.rs256, "", "", "auth: missing key data (RS256 needs priv-key, or pub-key to verify tokens only)"),
        (.hs256, "", Fixtures.secret, "auth: missing key data (HS256 needs the file with the secret as priv-key)"),
        (.rs256, Fixtures.p256Private, "", "the private key for tokens cannot be used: RS256 needs an RSA key"),
        (.es384, Fixtures.p256Private, "", "the private key for tokens cannot be used: ES384 needs an EC key with the curve secp384r1"),
        (.edDSA, "", Fixtures.rsaPublic, "the public key for tokens cannot be used: EdDSA needs an Ed25519 key"),
        (
            .rs256, Fixtures.rsaEncrypted, "",
            "the private key for tokens cannot be used: it is encrypted: write its passphrase into a file, and name that file in ETCD_KEY_PASSPHRASE_FILE, or in key-passphrase-file of etcd's --config-file"
        ),
        (
            .rs256, Fixtures.rsaPublic, "",
            "the private key for tokens cannot be used: the block \"PUBLIC KEY\" is no private key, and the file has none"
        ),
        (.rs256, "nothing", "", "the private key for tokens cannot be used: the file has no PEM block with a key"),
        (
            .rs256, "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----", "",
            "the private key for tokens cannot be used: the block \"PRIVATE KEY\" is damaged"
        ),
        (
            .es256, Fixtures.p256Private, Fixtures.p384Public,
            "the public key for tokens cannot be used: ES256 needs an EC key with the curve prime256v1"
        ),
    ])
    func `a key that does not fit is refused with the reason`(method: JSONWebTokenMethod, privateKey: String, publicKey: String, reason: String)
        throws
    {
        let options = JSONWebTokens.Options(method: method, privateKey: Array(privateKey.utf8), publicKey: Array(publicKey.utf8))
        let error = try #require(throws: JSONWebTokenError.self) { _ = try JSONWebTokens(options: options) }
        #expect(error.description == reason)
    }

    @Test func `keys of different pairs are refused`() throws {
        let other = "-----BEGIN PUBLIC KEY-----\n\(Self.otherEdwardsKey)\n-----END PUBLIC KEY-----"
        let options = JSONWebTokens.Options(method: .edDSA, privateKey: Array(Fixtures.ed25519Private.utf8), publicKey: Array(other.utf8))
        #expect(throws: JSONWebTokenError.keysDoNotMatch) { _ = try JSONWebTokens(options: options) }
    }

    /// The first of the examples of RFC 8032 §7.1.
    private static let otherEdwardsKey = "MCowBQYDK2VwAyEA11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo="
}
