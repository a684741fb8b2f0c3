import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdNetwork
import EtcdSystem
import EtcdWire
import KeyTools
import TextFormats

/// One run of a command for the v2 API: its flags, the environment, and the client.
final class ContextV2 {
    let invocation: Invocation
    private var made: KeysClient?

    init(_ invocation: Invocation) { self.invocation = invocation }

    var arguments: [String] { invocation.arguments }
    func bool(_ name: String) -> Bool { invocation.bool(name) }
    func text(_ name: String) -> String { invocation.text(name) }
    func int(_ name: String) -> Int64 { invocation.int(name) }

    /// The first argument. Requires the client first, as in etcd's tool: an unreachable cluster is reported before a missing word.
    func key() throws(ExitError) -> String {
        guard let key = arguments.first else { throw .arguments(Self.blank + "key required") }
        return key
    }

    /// The second argument, or all of standard input.
    func value() throws(ExitError) -> String {
        if arguments.count > 1 { return arguments[1] }
        let input = try StandardStreams.readInput()
        guard !input.isEmpty else { throw .arguments(Self.blank + "value required") }
        guard let text = String(validating: input, as: UTF8.self) else {
            throw .arguments(Self.blank + "the value on standard input is not UTF-8, which the v2 API cannot return; encode it, as with base64")
        }
        return text
    }

    /// A time or an index. A request would leave out a negative one, as it does 0.
    func natural(_ flag: String) throws(ExitError) -> Int64 {
        guard int(flag) >= 0 else { throw .arguments(Self.blank + "--\(flag) is \(int(flag)): it cannot be negative; 0 stands for none") }
        return int(flag)
    }

    /// The value that a key must have. A request would leave out an empty one, and change the key whatever it holds.
    func condition(_ flag: String) throws(ExitError) -> String {
        guard text(flag).isEmpty, invocation.isGiven(flag) else { return text(flag) }
        throw .arguments(Self.blank + "--\(flag) is empty, and the v2 API cannot compare with that; compare the index, or leave the flag out")
    }

    /// Behind `Error:` etcd's tool prints two blanks.
    static let blank = " "

    // MARK: The client

    /// `syncs`: it goes on with the endpoints that the cluster names, unless `--no-sync` is given.
    func client(syncs: Bool = true) throws(ExitError) -> KeysClient {
        if let made { return made }
        let addresses = try endpoints()
        let client: KeysClient
        let dialer = try dialer()
        do throws(SystemError) { client = try KeysClient(addresses, dialer: dialer) } catch {
            throw ExitError(ExitError.Status.error, error.description)
        }
        client.headTimeout = invocation.duration("timeout")
        let name = given("username")
        if !name.isEmpty { client.login = CommandContext.login(name, "", question: "Password: ") }
        if bool("debug") {
            client.onAttempt = { method, url, body in
                Terminal.error("cURL Command: curl -X \(method) \(url)\(body.map { " -d " + GoText.quote($0) } ?? "")\n")
            }
        }
        made = client
        if syncs, !bool("no-sync") { try sync(client) }
        if bool("debug") { Terminal.error("Cluster-Endpoints: \(client.endpoints.map(\.description).joined(separator: ", "))\n") }
        return client
    }

    private func sync(_ client: KeysClient) throws(ExitError) {
        let listed: [MemberDescription]
        do throws(KeysError) { listed = try MemberV2.list(self, client) } catch {
            // Other failures are left to the command itself.
            if case .unavailable(_, areConnections: true) = error { throw exit(error, ExitError.Status.badConnection) }
            if error == .deadlineExceeded { throw exit(error, ExitError.Status.badConnection) }
            return
        }
        let urls = listed.flatMap(\.clientURLs).compactMap { try? WebAddress($0) }
        guard !urls.isEmpty else {
            Terminal.error(
                "etcd cluster has no published client endpoints.\nTry '--no-sync' if you want to access non-published client endpoints("
                    + "\(client.endpoints.map(\.description).joined(separator: ","))).\n")
            throw ExitError(ExitError.Status.badFeature, Self.blank + "client: no endpoints available")
        }
        // The one that has answered is asked first.
        let known = client.endpoints
        client.use(urls.filter(known.contains) + urls.filter { !known.contains($0) })
    }

    /// A flag, or its variable.
    private func given(_ flag: String) -> String {
        let text = invocation.isGiven(flag) ? text(flag) : ""
        guard text.isEmpty else { return text }
        let variable = CommandContext.variable(flag)
        return ProcessEnvironment.all.last { $0.name == variable }?.value ?? ""
    }

    private var allowsPlainDiscovery: Bool { bool("insecure-discovery") || !given("insecure-discovery").isEmpty }

    private func endpoints() throws(ExitError) -> [WebAddress] {
        let domain = given("discovery-srv")
        var texts: [String]
        if domain.isEmpty {
            let named = ["endpoints", "endpoint", "peers"].lazy.map(given).first { !$0.isEmpty } ?? text("endpoints")
            texts = named.split(separator: ",").map(\.withoutOuterWhitespace)
        } else {
            texts = try DiscoveredEndpoints.find(domain, suffix: given("discovery-srv-name"), allowsPlain: allowsPlainDiscovery)
        }
        if texts.isEmpty { texts = [""] }
        var addresses: [WebAddress] = []
        for text in texts {
            do throws(TransportURLError) { addresses.append(try WebAddress(text.contains("://") ? text : "http://" + text)) } catch {
                throw ExitError(ExitError.Status.error, "\(GoText.quote(text)) is no endpoint: \(error.reason)")
            }
        }
        return addresses
    }

    private func dialer() throws(ExitError) -> Dialer {
        var security = ClientSecurity()
        func file(_ flag: String) -> String? { given(flag).isEmpty ? nil : given(flag) }
        (security.authoritiesFile, security.certificateFile, security.keyFile) = (file("ca-file"), file("cert-file"), file("key-file"))
        do throws(ClientError) {
            let dialer = try security.makeDialer(application: nil)
            let domain = given("discovery-srv")
            return domain.isEmpty || allowsPlainDiscovery ? dialer : dialer.expecting(domain)
        } catch { throw ExitError(ExitError.Status.error, error.description) }
    }

    // MARK: Requests

    /// Every request that is no watch has `--total-timeout`.
    func limit(_ client: KeysClient) { client.deadline = Clock.now + invocation.duration("total-timeout") }

    /// A request about keys, whose failure ends the tool.
    func keys(_ request: KeysCall) throws(ExitError) -> KeysAnswer {
        guard ["simple", "extended", "json"].contains(text("output")) else {
            throw ClusterCommandsV2.refusal("Unsupported output format: \(text("output")); --output is simple, extended or json")
        }
        let client = try client()
        if request.waits { client.deadline = .distantFuture } else { limit(client) }
        do throws(KeysError) { return try client.keys(request) } catch { throw exit(error, ExitError.Status.badFeature) }
    }

    static func path(_ key: String) -> String { "/v2/keys/" + key }

    func exit(_ error: KeysError, _ status: Int32) -> ExitError {
        var text = Self.blank + error.description
        if case .unavailable(let reasons, _) = error { text += "\n" + reasons.enumerated().map { "error #\($0): \($1)\n" }.joined() }
        return ExitError(status, text)
    }

    // MARK: Output

    func print(_ answer: KeysAnswer) {
        let node = answer.node
        switch text("output") {
        case "simple":
            Terminal.print(answer.action == "delete" ? "PrevNode.Value: \(answer.previous?.value ?? "")\n" : node.value + "\n")
        case "extended":
            var text = "Key: \(node.key)\nCreated-Index: \(node.createdIndex)\nModified-Index: \(node.modifiedIndex)\n"
            if let previous = answer.previous { text += "PrevNode.Value: \(previous.value)\n" }
            text += "TTL: \(node.ttl)\nIndex: \(answer.index)\n"
            Terminal.print(text + (answer.action == "delete" ? "" : "\n\(node.value)\n"))
        case "json": Terminal.print(answer.json + [UInt8(ascii: "\n")])
        case let other: preconditionFailure("`keys` refuses the format \(other)")
        }
    }

    /// Directories have no value: the simple format prints nothing for them.
    func printUnlessSimple(_ answer: KeysAnswer) { if text("output") != "simple" { print(answer) } }
}
