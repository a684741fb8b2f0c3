import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem

extension EtcdClient {
    /// How a client reaches the cluster.
    public struct Configuration: Sendable {
        /// Where the members are.
        public var endpoints: Endpoints
        /// With it, endpoints without a scheme use TLS. Those with `https://` always do, and those with `http://` are refused.
        public var tls: TLS?
        /// Whom the client signs in as. Without it, a server takes the name in the client's certificate, if there is one.
        public var credentials: Credentials?
        /// How long a call may take, including connecting and repetitions. ``EtcdClient/with(timeout:)`` sets it for single calls.
        public var timeout: Duration = .seconds(5) { didSet { conflictTimeout = timeout } }
        /// When `atomically` gives up: only after a timeout that the caller has set.
        private(set) var conflictTimeout: Duration?
        /// How long one attempt to connect may take.
        public var connectTimeout = Duration.seconds(2)
        /// How often the endpoints are replaced by the client URLs that the members advertise; nil: never. Leave it off behind a proxy.
        public var memberListInterval: Duration?
        /// Header fields for every call. Names consist of letters, digits, `-`, `_` and `.`, and values of printable ASCII.
        public var metadata: [String: String] = [:]
        /// Gets what happens in the background. It is called from any thread, one call at a time, and must not block.
        public var log: (@Sendable (LogLevel, String) -> Void)?
        /// Is called in the caller's task before each request that has one response. It can add metadata, such as `traceparent`. The function
        /// that it returns is called when the request has ended, with its error if it has failed.
        public var trace: (@Sendable (inout TracedCall) -> (EtcdError?) -> Void)?

        /// The defaults for a list of addresses.
        @_disfavoredOverload
        public init(endpoints: some Sequence<some StringProtocol>, tls: TLS? = nil, credentials: Credentials? = nil) {
            self.init(endpoints: Endpoints(endpoints.map { String($0) }), tls: tls, credentials: credentials)
        }

        /// The defaults for these endpoints.
        public init(endpoints: Endpoints, tls: TLS? = nil, credentials: Credentials? = nil) {
            self.endpoints = endpoints
            self.tls = tls
            self.credentials = credentials
        }
    }

    /// Where the members of a cluster are. An array literal is a list of addresses.
    public struct Endpoints: Sendable, ExpressibleByArrayLiteral {
        var addresses: [String] = []
        var records: (domain: String, name: String)?

        /// Each is `host:port`, a URL with `http` or `https`, or `unix:path`.
        public init(_ addresses: [String]) { self.addresses = addresses }
        /// Each is `host:port`, a URL with `http` or `https`, or `unix:path`.
        public init(arrayLiteral addresses: String...) { self.addresses = addresses }

        /// The SRV records `_etcd-client-ssl._tcp.DOMAIN` and, without ``EtcdClient/TLS``, `_etcd-client._tcp.DOMAIN`. `name` is the suffix of
        /// `--discovery-srv-name`. They are looked up again every 30 seconds.
        public static func srv(domain: String, name: String = "") -> Endpoints {
            var endpoints = Endpoints([])
            endpoints.records = (domain, name)
            return endpoints
        }
    }

    /// The certificates and the key for TLS, in PEM format. When their files change, later connections use the new ones.
    public struct TLS: Hashable, Sendable {
        /// The authorities that may sign the servers' certificates; nil: those that the system trusts.
        public var authoritiesFile: String?
        /// This client's certificate, for servers that ask for one.
        public var certificateFile: String?
        /// The private key of that certificate.
        public var keyFile: String?
        /// False accepts any server, so that others can read and change the traffic. For tests.
        public var verifiesServer = true
        /// The name for which the servers' certificates must be valid; nil: the host of each endpoint.
        public var serverName: String?
        /// In place of the files.
        var texts: PEMTexts = PEMTexts()

        /// Takes the certificates and the key from memory: each is the text of a PEM file. Give both or neither of `certificate` and `key`.
        public static func pem(authorities: String? = nil, certificate: String? = nil, key: String? = nil, serverName: String? = nil) -> TLS {
            var tls: TLS = TLS()
            (tls.texts, tls.serverName) = (PEMTexts(authorities: authorities, certificate: certificate, key: key), serverName)
            return tls
        }

        /// The same as the other initializer, for servers whose certificates have this name.
        public init(authoritiesFile: String? = nil, certificateFile: String? = nil, keyFile: String? = nil, serverName: String?) {
            self.init(authoritiesFile: authoritiesFile, certificateFile: certificateFile, keyFile: keyFile)
            self.serverName = serverName
        }

        /// Give both or neither of `certificateFile` and `keyFile`.
        public init(authoritiesFile: String? = nil, certificateFile: String? = nil, keyFile: String? = nil) {
            self.authoritiesFile = authoritiesFile
            self.certificateFile = certificateFile
            self.keyFile = keyFile
        }
    }

    /// What a client signs in with. Printing it shows no secret.
    public struct Credentials: Sendable, CustomStringConvertible, CustomReflectable {
        var user: String?
        var secret: String

        /// The client gets a token for this user, and replaces it whenever it expires. No call, watch or lease fails for that reason.
        public static func user(_ name: String, password: String) -> Credentials { Credentials(user: name, secret: password) }
        /// A token from elsewhere, such as a JSON web token. The client cannot replace it.
        public static func token(_ token: String) -> Credentials { Credentials(user: nil, secret: token) }

        /// Without the secret.
        public var description: String { user.map { "user \($0)" } ?? "a token" }
        /// Without the secret.
        public var customMirror: Swift.Mirror { Swift.Mirror(self, children: []) }
    }

    /// A request that is about to be sent. See ``Configuration/trace``.
    public struct TracedCall: Sendable {
        /// The gRPC method, such as `/etcdserverpb.KV/Put`.
        public let method: String
        /// Header fields for this request alone, with the rules of ``Configuration/metadata``.
        public var metadata: [String: String]
    }

    /// How much a message to ``Configuration/log`` matters.
    public enum LogLevel: Comparable, Sendable {
        /// Connections come and go.
        case debug
        /// The endpoints have changed, or something works again.
        case info
        /// Something in the background has failed.
        case warning
    }
}

/// Printing it shows no key.
struct PEMTexts: Hashable, Sendable, CustomReflectable {
    var authorities: String?
    var certificate: String?
    var key: String?

    var customMirror: Swift.Mirror { Swift.Mirror(self, children: []) }
}

extension EtcdClient.TLS {
    func security() throws(EtcdError) -> ClientSecurity {
        var security: ClientSecurity = ClientSecurity()
        // Messages name a text where they would name its file.
        func place(_ part: String, _ file: String?, _ text: String?) throws(EtcdError) -> String? {
            guard let text else { return file }
            if let file { throw EtcdError(.invalidArgument, "the TLS settings specify the \(part) both inline and as the file \(file): give one") }
            security.texts["the text of the \(part)"] = text
            return "the text of the \(part)"
        }
        let authorities: String? = try place("authorities", authoritiesFile, texts.authorities)
        let (certificate, key) = (try place("certificate", certificateFile, texts.certificate), try place("key", keyFile, texts.key))
        (security.authoritiesFile, security.certificateFile, security.keyFile) = (authorities, certificate, key)
        security.trustsAnyServer = !verifiesServer
        guard serverName != "" else { throw EtcdError(.invalidArgument, "serverName is empty: give a name, or leave it out") }
        return security
    }
}

extension EtcdClient.Credentials {
    func check() throws(EtcdError) {
        guard user != "", !secret.isEmpty else {
            throw EtcdError(.invalidArgument, "the credentials have an empty name, password or token: complete them, or leave them out")
        }
    }

    func apply(to settings: inout ClientConfiguration) {
        (settings.user, settings.password, settings.token) = user.map { ($0, secret, nil) } ?? ("", "", secret)
    }
}

extension GRPCMetadata {
    init(sorting metadata: [String: String]) {
        self.init()
        for (name, value) in metadata.sorted(by: { $0.key < $1.key }) { append(name, value) }
    }
}

extension EtcdClient.Configuration {
    var fields: GRPCMetadata { GRPCMetadata(sorting: metadata) }

    /// Checks the settings and loads the files for TLS.
    func channelConfiguration() throws(EtcdError) -> ClientConfiguration {
        guard !endpoints.addresses.isEmpty || endpoints.records?.domain.isEmpty == false else {
            throw EtcdError(.invalidArgument, "there is no endpoint: give the address of a member, such as \"127.0.0.1:2379\", or a domain")
        }
        for (name, time) in [("timeout", timeout), ("connectTimeout", connectTimeout), ("memberListInterval", memberListInterval)] {
            if let time, time <= .zero { throw EtcdError(.invalidArgument, "\(name) is \(time): give a positive time") }
        }
        if let problem = fields.problem { throw EtcdError(.invalidArgument, "the metadata cannot be sent: \(problem)") }
        var result = ClientConfiguration(endpoints: try endpoints.addresses.map(endpoint))
        result.dialTimeout = Interval(connectTimeout).seconds
        result.leaderPatience = .infinity
        result.redialPauseMax = .seconds(1)
        result.silence = SilenceLimits()
        try credentials?.check()
        credentials?.apply(to: &result)
        if let tls { result.security = try tls.security() }
        result.security.isDefault = tls != nil || result.endpoints.first?.isTLS == true
        let logger = Logger(level: .warn, format: .console, outputs: [.function { [log] in log?(.warning, $0) }])
        do { result.dialer = try result.security.makeDialer(application: "h2", logger: logger) } catch { throw EtcdError(error) }
        if let name = tls?.serverName { result.dialer = result.dialer?.expecting(name) }
        return result
    }

    func endpoint(_ address: String) throws(EtcdError) -> Endpoint {
        let endpoint = Endpoint(address)
        if case .malformed(let reason) = endpoint.place {
            throw EtcdError(.invalidArgument, "the endpoint \(address.debugDescription) is not valid (\(reason)): give one host:port or URL")
        }
        guard tls == nil || endpoint.isTLS || endpoint.isIndifferentToTLS else {
            throw EtcdError(
                .invalidArgument, "the endpoint \(address.debugDescription) would not use the TLS settings: write https://, or remove them")
        }
        return endpoint
    }
}
