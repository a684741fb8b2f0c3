import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import EtcdWire
import KeyTools
import MemberFlags
import TextFormats

/// The context of one run of a command: its arguments and flags, the environment, the output format, and the client.
///
/// The client is made when it is first needed, because mistakes in the arguments are reported before those in the environment.
final class CommandContext {
    private(set) var invocation: Invocation
    private(set) var output = Output(format: .simple, isHex: false)
    private var made: BlockingClient?
    /// Through DNS; nil: nobody has asked for that.
    private var found: [Endpoint]?
    /// Writes the client's log lines to standard error.
    let logger: Logger

    /// Standard output takes a file's bytes, and nothing else.
    var printsData = false

    /// Names of the flags that the command inherits from the command above it, besides the global ones.
    private let inherited: [String]

    /// Environment variables that only this command reads.
    private let variables: [String]

    init(_ invocation: Invocation, inherited: [String] = [], variables: [String] = [], logLevel: LogLevel = .info) {
        self.invocation = invocation
        self.inherited = inherited
        self.variables = variables
        logger = Logger(level: invocation.bool("debug") ? .debug : logLevel, format: .json, outputs: [.standardError])
    }

    var arguments: [String] { invocation.arguments }
    func bool(_ name: String) -> Bool { invocation.bool(name) }
    func text(_ name: String) -> String { invocation.text(name) }
    func int(_ name: String) -> Int64 { invocation.int(name) }

    /// The only argument. `complaint` is the error for any other number of arguments.
    func argument(or complaint: String) throws(ExitError) -> String {
        guard arguments.count == 1 else { throw .arguments(complaint) }
        return arguments[0]
    }

    // MARK: The client

    /// Makes calls whose failure ends the tool; `explain` can add to the error's text.
    func call<Value>(_ explain: (String) -> String = { $0 }, _ body: (BlockingClient) throws(ClientError) -> Value) throws(ExitError) -> Value {
        let client: BlockingClient = try client()
        return try attempt(explain) { () throws(ClientError) in try body(client) }
    }

    /// Makes a call whose response has nothing but a header, and confirms it with `sentence`.
    func change<Response: WireMessage>(
        _ sentence: String, _ header: (Response) -> Etcdserverpb.ResponseHeader?, _ body: (BlockingClient) throws(ClientError) -> Response
    ) throws(ExitError) {
        let response: Response = try call({ $0 }, body)
        let fields: String = Output.fields(header(response))
        try output.print(response, simple: { Array((sentence + "\n").utf8) }, fields: { fields })
    }

    /// For a command that runs until it is stopped. Like the library, it leaves a silent member for another, unless the keep-alive flags say when.
    func lastingClient() throws(ExitError) -> BlockingClient { try client(silence: SilenceLimits()) }

    /// The client for the endpoints in the flags or the environment. Its calls have the command's timeout.
    func client(logName: String = "etcd-client", silence: SilenceLimits? = nil) throws(ExitError) -> BlockingClient {
        if let made { return made }
        try readEnvironment()
        addLocalLogin()
        if bool("debug") { printSettings() }
        try chooseOutput()
        try findEndpoints()
        var configuration = configuration(endpoints)
        let hasOwnKeepalive: Bool = invocation.isGiven("keepalive-time") || invocation.isGiven("keepalive-timeout")
        if endpoints.count > 1, !hasOwnKeepalive { configuration.silence = silence }
        configuration.security = try security
        do throws(ClientError) { configuration.dialer = try configuration.security.makeDialer(application: "h2") } catch {
            throw .arguments(error.description)
        }
        // Who forges DNS records may have a valid certificate for the hosts in them, but none for the domain.
        if found != nil, !bool("insecure-discovery") { configuration.dialer = configuration.dialer?.expecting(text("discovery-srv")) }
        addLogin(&configuration)
        do throws(ClientError) {
            let client = try BlockingClient(configuration)
            client.timeout = commandTimeout
            allowTimeForLogin(client)
            logAttempts(of: client, logName)
            made = client
            return client
        } catch {
            throw ExitError(ExitError.Status.badConnection, error.description)
        }
    }

    /// For a command whose output names each failure itself. Failed attempts are logged only with --debug.
    func quietClient() throws(ExitError) -> BlockingClient {
        let client: BlockingClient = try client()
        if !bool("debug") { client.channel.onAttemptFailed = nil }
        return client
    }

    /// For the members' HTTP pages, with the client's certificates.
    func httpDialer(_ client: BlockingClient) throws(ExitError) -> Dialer {
        let dialer: Dialer
        do throws(ClientError) { dialer = try client.configuration.security.makeDialer(application: nil) } catch {
            throw .arguments(error.description)
        }
        return text("discovery-srv").isEmpty || bool("insecure-discovery") ? dialer : dialer.expecting(text("discovery-srv"))
    }

    /// etcd's tool connects and logs in within --dial-timeout, before --command-timeout starts. Here both are part of the first call, so that
    /// call gets both times while it makes progress.
    private func allowTimeForLogin(_ client: BlockingClient) {
        guard !client.configuration.user.isEmpty, invocation.isGiven("dial-timeout"), commandTimeout > 0 else { return }
        client.timeout = commandTimeout + max(0, client.configuration.dialTimeout)
        client.silenceMax = invocation.duration("command-timeout")
    }

    /// What the flags say about connections to any cluster.
    func configuration(_ endpoints: [Endpoint]) -> ClientConfiguration {
        var configuration = ClientConfiguration(endpoints: endpoints)
        configuration.dialTimeout = invocation.seconds("dial-timeout")
        configuration.keepaliveTime = invocation.seconds("keepalive-time")
        configuration.keepaliveTimeout = invocation.seconds("keepalive-timeout")
        return configuration
    }

    var commandTimeout: Double { invocation.seconds("command-timeout") }
    /// `--command-timeout` or its variable is set. Requires `client` to have been called.
    var hasOwnTimeout: Bool { invocation.isGiven("command-timeout") }
    /// Those found through DNS take the place of `--endpoints`. Requires `client` to have been called.
    var endpoints: [Endpoint] { found ?? invocation.list("endpoints").map { Endpoint($0) } }

    /// What the flags say about TLS. Each of them makes it the default for endpoints without a scheme, as in etcd's tool.
    private var security: ClientSecurity {
        get throws(ExitError) {
            func file(_ flag: String) throws(ExitError) -> String? {
                guard text(flag).isEmpty else { return text(flag) }
                guard !invocation.isGiven(flag) else { throw .arguments("empty string is passed to --\(flag) option") }
                return nil
            }
            var security = ClientSecurity()
            security.certificateFile = try file("cert")
            security.keyFile = try file("key")
            security.authoritiesFile = try file("cacert")
            security.trustsAnyServer = bool("insecure-skip-tls-verify")
            security.isDefault = security != ClientSecurity() || !bool("insecure-transport")
            return security
        }
    }

    /// On a machine that `etcd-admin` has set up, the tools need no flags.
    private func addLocalLogin() {
        let hasOwn: Bool = ["cacert", "cert", "key", "discovery-srv"].contains(where: invocation.isGiven)
        let given: [String] = invocation.isGiven("endpoints") ? invocation.list("endpoints") : []
        guard !hasOwn, let local = LocalLogin(endpoints: given) else { return }
        if given.isEmpty { _ = invocation.supply("endpoints", local.endpoints[0]) }
        guard let files = local.files else { return }
        _ = invocation.supply("cacert", files.authorities)
        guard let file = text("user").isEmpty && text("auth-jwt-token").isEmpty ? files.root : files.besidePassword else { return }
        for flag in ["cert", "key"] { _ = invocation.supply(flag, file) }
    }

    private func findEndpoints() throws(ExitError) {
        guard !text("discovery-srv").isEmpty else { return }
        found = try DiscoveredEndpoints.find(
            text("discovery-srv"), suffix: text("discovery-srv-name"), allowsPlain: bool("insecure-discovery")
        ).map { Endpoint($0) }
    }

    private func logAttempts(of client: BlockingClient, _ name: String) {
        let logger = logger
        client.channel.onConnection = { endpoint, what in
            logger.debug("connection", ["logger": .string(name), "endpoint": .string(endpoint.text), "what": .string(what)])
        }
        let first = endpoints.first.map(\.target) ?? ""
        client.channel.onAttemptFailed = { attempt, status in
            logger.warn(
                "retrying of unary invoker failed",
                [
                    "logger": .string(name), "target": .string("etcd-endpoints://\(first)"), "attempt": .int(attempt),
                    "error": .string("rpc error: code = \(GRPCCode.name(status.code)) desc = \(status.message)"),
                ])
        }
    }

    /// The client signs in when a server asks for it: a command that needs no user works without a quorum, which a login needs.
    private func addLogin(_ configuration: inout ClientConfiguration) {
        if !text("auth-jwt-token").isEmpty {
            configuration.token = text("auth-jwt-token")
            return
        }
        if !invocation.isGiven("user"), text("user").isEmpty, let password = ComposeEnvironment()?.rootPassword {
            configuration.user = "root"
            configuration.password = password
            return
        }
        (configuration.user, configuration.password) = Self.login(text("user"), text("password"), question: "Password: ", on: printsData ? 2 : 1)
    }

    /// Name and password from two flags, of which the first may hold both.
    static func login(_ user: String, _ password: String, question: String, on descriptor: Int32 = 1) -> (String, String) {
        guard !user.isEmpty, password.isEmpty else { return (user, password) }
        let parts = user.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        return (parts[0], parts.count == 2 ? parts[1] : Terminal.askPassword(question, on: descriptor))
    }

    // MARK: Environment and format

    /// Every inherited flag can also be set by a variable with the prefix ETCDCTL_. If both are set, they must agree.
    private func readEnvironment() throws(ExitError) {
        let shared = EtcdctlProgram.globalFlags.map(\.name) + inherited
        let known = Dictionary(shared.map { (CommandContext.variable($0), $0) }, uniquingKeysWith: { first, _ in first })
        let ignored = Set(
            variables + [EtcdctlProgram.versionVariable, OutputVersion.variable]
                + ["skip-unstarted", "consistency"].filter { !inherited.contains($0) }.map(CommandContext.variable))
        for (variable, value) in ProcessEnvironment.all where variable.hasPrefix("ETCDCTL_") && !ignored.contains(variable) {
            if let flag = known[variable], invocation.isGiven(flag) {
                if value.isEmpty || invocation.agrees(flag, with: value) { continue }
                // Who types a command in such a container has not set its variables.
                if ComposeEnvironment() != nil { continue }
                logger.fatal(
                    "conflicting environment variable is shadowed by corresponding command-line flag "
                        + "(either unset environment variable or disable flag))",
                    ["environment-variable": .string(variable)])
            }
            // A Compose file cannot leave out a variable that has no value.
            if value.isEmpty, ComposeEnvironment() != nil { continue }
            // An empty variable sets nothing.
            guard let flag = known[variable], !value.isEmpty else {
                // Its name may be a mistyped one for a password.
                let shown: String = value.isEmpty ? "" : PasswordMask.text
                logger.warn("unrecognized environment variable", ["environment-variable": .string("\(variable)=\(shown)")])
                continue
            }
            if let fault = invocation.supply(flag, value) {
                let text = GoText.quote(value)
                throw ExitError(
                    ExitError.Status.error, "invalid value \(text) for \(variable): invalid argument \(text) for \"--\(flag)\" flag: \(fault)")
            }
        }
    }

    /// With --debug, prints every flag that the environment can set, without passwords.
    private func printSettings() {
        let shown = EtcdctlProgram.globalFlags.filter { !$0.isHidden }.map(\.name) + inherited
        for name in shown.ordered() {
            let value: String = PasswordMask.apply(to: invocation.printed(name), named: name).replacing(PasswordMask.text, with: "<hidden>")
            Terminal.error("\(CommandContext.variable(name))=\(value)\n")
        }
    }

    static func variable(_ flag: String) -> String { "ETCDCTL_" + flag.uppercased().map { $0 == "-" ? "_" : String($0) }.joined() }

    private func chooseOutput() throws(ExitError) {
        guard let format = OutputFormat(rawValue: text("write-out")) else { throw .feature("unsupported output format") }
        output = Output(format: format, isHex: bool("hex"))
    }
}

extension BlockingClient {
    /// For work that may take any time: from now on the timeout counts only while no member is reached.
    func waitWhileMemberLives() {
        reachTimeout = silenceMax.take()?.seconds ?? timeout ?? reachTimeout
        timeout = nil
    }
}
