import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem

/// The settings of the discovery service, from flags and environment variables.
struct ServiceSettings: Sendable {
    var listenURLs: [TransportURL]
    var advertiseURL: String?
    var identity: TLSSettings.Identity?
    /// Nil: the service keeps the tokens itself.
    var cluster: ClientConfiguration?
    var dataDirectory: String
    var tokenLifetime: Interval
    var tokensPerHour: Int
    /// Tokens that exist from the start, and the sizes of their clusters.
    var fixedTokens: [(name: String, size: Int)]
    var keysMax: Int64
    var logLevel: LogLevel

    static let flags: [CommandFlag] = [
        CommandFlag("listen-urls", nil, .strings, "http://localhost:8087", "where to serve members and browsers"),
        CommandFlag(
            "advertise-url", nil, .string, "", "base URL of new tokens; defaults to the address that the client used to reach the service"),
        CommandFlag("data-dir", nil, .string, "discovery.etcd", "where the service keeps its tokens, unless --endpoints is set"),
        CommandFlag("endpoints", nil, .strings, "", "members of an etcd cluster in which to store the tokens"),
        CommandFlag("token-ttl", nil, .duration, "168h", "how long a token lives after its last use"),
        CommandFlag(
            "tokens", nil, .strings, "", "predefined tokens that never expire, each as NAME=SIZE, for clusters started by scripts"),
        CommandFlag("tokens-per-hour", nil, .uint, "60", "maximum number of tokens that each address may create per hour"),
        CommandFlag("max-keys", nil, .uint, "1000000", "limit on tokens plus registrations; at the limit, no new tokens are created"),
        CommandFlag("cert-file", nil, .string, "", "certificate of the service, for https"),
        CommandFlag("key-file", nil, .string, "", "private key of --cert-file"),
        CommandFlag("cacert", nil, .string, "", "CA file for verifying the certificates of --endpoints"),
        CommandFlag("cert", nil, .string, "", "client certificate for connecting to --endpoints"),
        CommandFlag("key", nil, .string, "", "private key of --cert"),
        CommandFlag("user", nil, .string, "", "log in to --endpoints as this user"),
        CommandFlag("password", nil, .string, "", "password of --user"),
        CommandFlag("log-level", nil, .string, "info", "debug, info, warn or error"),
    ]

    /// `DISCOVERY_DATA_DIR` for `--data-dir`. etcd's own prefix belongs to the members' flags about discovery.
    static func variable(_ flag: String) -> String { "DISCOVERY_" + flag.replacing("-", with: "_").uppercased() }

    init(_ given: CommandFlags, environment: [(name: String, value: String)]) throws(UsageError) {
        var flags = given
        for flag in Self.flags {
            guard let value = environment.first(where: { $0.name == Self.variable(flag.name) })?.value else { continue }
            if let fault = flags.supply(flag.name, value) { throw UsageError("\(Self.variable(flag.name)) is \"\(value)\": \(fault)", status: 2) }
        }
        listenURLs = []
        for text in flags.list("listen-urls") {
            do throws(TransportURLError) { listenURLs.append(try TransportURL(text)) } catch { throw Self.mistake("listen-urls", text, "\(error)") }
        }
        guard !listenURLs.isEmpty else { throw Self.mistake("listen-urls", "", "there is no address to serve") }
        let advertised = flags.text("advertise-url")
        if !advertised.isEmpty {
            do throws(TransportURLError) { advertiseURL = try TransportURL(advertised).text } catch {
                throw Self.mistake("advertise-url", advertised, "\(error)")
            }
        }
        let (certificate, key) = (flags.text("cert-file"), flags.text("key-file"))
        guard certificate.isEmpty == key.isEmpty else {
            throw UsageError("--cert-file and --key-file belong together, and one is missing", status: 2)
        }
        if !certificate.isEmpty { identity = TLSSettings.Identity(certificateFile: certificate, keyFile: key) }
        if let url = listenURLs.first(where: \.isTLS), identity == nil {
            throw Self.mistake("listen-urls", url.text, "https needs --cert-file and --key-file")
        }
        guard identity == nil || listenURLs.contains(where: \.isTLS) else {
            throw Self.mistake("cert-file", certificate, "it would have no effect without TLS; write https in --listen-urls, or remove it")
        }
        dataDirectory = flags.text("data-dir")
        if !given.isSet("data-dir") { try Variables.checkDirectory(dataDirectory, namedBy: Self.variable("data-dir")) }
        tokenLifetime = flags.duration("token-ttl")
        guard tokenLifetime >= .seconds(60) else {
            throw Self.mistake("token-ttl", flags.text("token-ttl"), "members need at least a minute to start")
        }
        fixedTokens = []
        for text in flags.list("tokens") {
            let parts = text.split(separator: "=", omittingEmptySubsequences: false).map(String.init)
            guard parts.count == 2, TokenPath.isName(parts[0]), let size = Int(parts[1]), Registry.sizes.contains(size) else {
                throw Self.mistake("tokens", text, "write NAME=SIZE, such as first-cluster=3; a name has letters, digits and hyphens")
            }
            fixedTokens.append((parts[0], size))
        }
        tokensPerHour = Int(clamping: flags.uint("tokens-per-hour"))
        keysMax = Int64(clamping: flags.uint("max-keys"))
        let level = flags.text("log-level")
        guard let known = LogLevel.allCases.first(where: { $0.name == level }) else { throw Self.mistake("log-level", level, "no such level") }
        logLevel = known
        cluster = Self.cluster(flags)
        if cluster != nil, flags.isSet("data-dir") {
            throw UsageError("--endpoints and --data-dir cannot be used together: the tokens are stored in one place", status: 2)
        }
    }

    private static func cluster(_ flags: CommandFlags) -> ClientConfiguration? {
        let endpoints = flags.list("endpoints")
        guard !endpoints.isEmpty else { return nil }
        var configuration = ClientConfiguration(endpoints: endpoints.map { Endpoint($0) })
        (configuration.user, configuration.password) = (flags.text("user"), flags.text("password"))
        func file(_ name: String) -> String? { flags.text(name).isEmpty ? nil : flags.text(name) }
        configuration.security.authoritiesFile = file("cacert")
        configuration.security.certificateFile = file("cert")
        configuration.security.keyFile = file("key")
        return configuration
    }

    private static func mistake(_ flag: String, _ value: String, _ reason: String) -> UsageError {
        UsageError("--\(flag) is \"\(value)\": \(reason)", status: 2)
    }
}
