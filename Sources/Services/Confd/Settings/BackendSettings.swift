import CommandLine
import EtcdBase
import EtcdClientCore

/// Where keys are read, and as whom. Resources with equal settings share their connections.
struct BackendSettings: Equatable, Sendable {
    enum Kind: String {
        case etcdv2, etcdv3, metad, env, file
        /// The v2 API in confd 0.16 and the v3 API in later versions. `EitherKeySource` decides.
        case etcd

        var hasNodes: Bool { self != .env && self != .file }
    }

    let kind: Kind
    /// As the user has written it.
    let name: String
    /// Where a source is in doubt, it does what confd 0.16 does.
    let followsOriginal: Bool
    var nodes: [String]
    let files: [String]
    let filter: String
    let serviceRecord: String?
    let scheme: String
    private(set) var security = ClientSecurity()
    private(set) var user: String
    private(set) var password: String
    let dialTimeout: Interval
    let requestTimeout: Interval

    static let foreignNames = [
        "consul", "vault", "redis", "zookeeper", "dynamodb", "ssm", "acm", "secretsmanager", "imds", "rancher", "stackengine",
    ]

    static func refusal(of subject: String) -> UsageError {
        UsageError("\(subject): this program reads only from the backends etcd, etcdv2, etcdv3, metad, env and file", status: 2)
    }

    /// `isFork`: the settings are written in a form that only abtreece/confd has, where `etcd` always is the v3 API.
    init(_ values: SettingValues, isFork: Bool, followsOriginal: Bool = false, peers: String? = nil) throws(UsageError) {
        name = values.nonEmpty("backend") ?? "etcd"
        guard let named = Kind(rawValue: name) else { throw Self.refusal(of: values.describe("backend")) }
        kind = named == .etcd && isFork ? .etcdv3 : named
        let service = named == .etcdv2 ? "etcd" : name
        let record = values.nonEmpty("srv-record") ?? values.nonEmpty("srv-domain").map { "_\(service)._tcp.\($0)\($0.hasSuffix(".") ? "" : ".")" }
        serviceRecord = named.hasNodes ? record : nil
        self.followsOriginal = followsOriginal
        // Only abtreece/confd takes a comma as the end of a file's name.
        files = isFork ? Self.list(values.text("file")) : values.list("file")
        filter = values.text("filter")
        scheme = try values.choice("scheme", ["": "http", "http": "http", "https": "https"])
        nodes = named.hasNodes ? Self.list(values.text("node")) : []
        if nodes.isEmpty { nodes = Self.defaultNodes(kind, peers: peers) }
        (user, password) = (values.text("username"), try Self.password(values))
        dialTimeout = try Self.limit(values, "dial-timeout")
        requestTimeout = try Self.limit(values, "backend-timeout")
        security.authoritiesFile = values.nonEmpty("client-ca-keys")
        security.certificateFile = values.nonEmpty("client-cert")
        security.keyFile = values.nonEmpty("client-key")
        security.trustsAnyServer = try values.bool("client-insecure")
        if followsOriginal {
            if user.isEmpty || password.isEmpty { (user, password) = ("", "") }
            if security.certificateFile == nil || security.keyFile == nil { (security.certificateFile, security.keyFile) = (nil, nil) }
        }
        security.isDefault = security.authoritiesFile != nil || security.certificateFile != nil || nodes.contains { Endpoint($0).isTLS }
        if kind == .file, files.isEmpty, !followsOriginal { throw UsageError("the backend file needs --file", status: 2) }
        if kind.hasNodes { try check(values) }
    }

    private func check(_ values: SettingValues) throws(UsageError) {
        guard !nodes.isEmpty || serviceRecord != nil else { throw UsageError("the backend metad has no default address; give --node", status: 2) }
        guard !nodes.contains(where: { $0.contains("@") && !$0.hasPrefix("unix") }) else {
            throw UsageError("\(values.origin("node")) has a login in an address; give --username and --password-file instead", status: 2)
        }
        guard user.isEmpty == password.isEmpty else { throw UsageError("a username and a password belong together, and one is missing", status: 2) }
        guard (security.certificateFile == nil) == (security.keyFile == nil) else {
            throw UsageError("--client-cert and --client-key belong together, and one is missing", status: 2)
        }
    }

    private static func list(_ text: String) -> [String] { text.split(separator: ",").map(\.withoutOuterWhitespace).filter { !$0.isEmpty } }

    private static func defaultNodes(_ kind: Kind, peers: String?) -> [String] {
        switch kind {
        case .etcdv3: ["127.0.0.1:2379"]
        case .etcd, .etcdv2: peers.map(list) ?? ["127.0.0.1:4001", "127.0.0.1:2379"]
        case .metad, .env, .file: []
        }
    }

    private static func limit(_ values: SettingValues, _ name: String) throws(UsageError) -> Interval {
        let time = try values.duration(name)
        return time == .zero ? .seconds(86400) : time
    }

    private static func password(_ values: SettingValues) throws(UsageError) -> String {
        guard let path = values.nonEmpty("password-file") else { return values.text("password") }
        guard values.text("password").isEmpty else {
            throw UsageError("\(values.origin("password")) and \(values.origin("password-file")) exclude each other", status: 2)
        }
        return try Variables.password(inFile: path, namedBy: values.origin("password-file"))
    }
}
