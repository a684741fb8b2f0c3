import APIV2
import CommandLine
import Console
import Doctor
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import EtcdWire
import Gateway
import Glibc
import KeyTools
import Offline
import TextFormats

/// `etcdctl ui`: the console on loopback, for a cluster or for a file.
///
/// Other users of this machine can reach the port, and the process may hold root's certificate. So it serves nothing but the console, and that only
/// to whoever has read its output.
enum UICommand {
    static var command: Command {
        Command.v3(
            "ui", "Serve the console for a browser on this machine",
            text: """
                Prints an address to open, and serves until Ctrl-C. Each address works once; after it is used, the next one is printed.
                The console connects with the endpoints, certificates and user of this command. It also works with upstream members, and
                requires no flag on the members.
                With --snapshot, it shows a file in place of a cluster, and never changes the file.
                """,
            examples: """
                etcdctl ui --endpoints=https://10.0.0.1:2379 --cacert=ca.crt --cert=client.crt --key=client.key --read-only
                etcdctl ui --snapshot=backup.db
                """,
            flags: [
                .string("listen", default: "127.0.0.1:0", "loopback address and port to serve on; port 0 picks a free port"),
                .bool("read-only", "refuse all changes"),
                .string("snapshot", "show this snapshot, backup or data directory of a stopped member"),
                UnpackedFile.identityFlag, StoredFiles.uncommittedFlag,
            ], run: run)
    }

    private static func run(_ context: CommandContext) throws(ExitError) {
        let address = try loopback(context.text("listen"))
        guard context.invocation.isGiven("snapshot") else {
            guard context.text("identity").isEmpty else { throw .arguments("--identity applies to the --snapshot file; give --snapshot too") }
            return try serveCluster(context, on: try listen(on: address))
        }
        guard !context.text("snapshot").isEmpty else { throw .arguments("--snapshot is empty; name a file, or leave the flag out to see a cluster") }
        guard !context.invocation.isGiven("endpoints") else {
            throw .arguments("--snapshot shows a file and --endpoints a cluster; give one of them")
        }
        try serveFile(context.text("snapshot"), context, on: try listen(on: address))
    }

    // MARK: The port

    private static func loopback(_ text: String) throws(ExitError) -> SocketAddress {
        guard let place = HostAndPort(text[...]) ?? HostAndPort((text + ":0")[...]) else {
            throw .arguments("--listen is \(GoText.quote(text)), which is no address; give one such as 127.0.0.1:8080")
        }
        let address = place.host == "localhost" ? .loopback(port: place.port) : SocketAddress(numericHost: place.host, port: place.port)
        if let address, address.isLoopback { return address }
        let port = place.port == 0 ? 8080 : place.port
        throw .arguments(
            "--listen is \(GoText.quote(text)), but the console has your credentials and no TLS, so it listens only on loopback. For a browser on "
                + "another machine, give --listen=127.0.0.1:\(port) and run there: ssh -L \(port):127.0.0.1:\(port) THIS_HOST")
    }

    private static func listen(on address: SocketAddress) throws(ExitError) -> Listener {
        do throws(SystemError) { return try Listener(address) } catch {
            throw ExitError(ExitError.Status.error, "cannot listen on \(address): \(error); choose another --listen, or stop what uses it")
        }
    }

    // MARK: A cluster

    private static func serveCluster(_ context: CommandContext, on listener: Listener) throws(ExitError) {
        let client = try context.quietClient()
        let stop = Stop(client.loop)
        let name = context.endpoints.map(\.text).joined(separator: ",")
        var settings = ConsoleSettings(servedBy: .etcdctl, name: name, isReadOnly: context.bool("read-only"))
        settings.user = try user(of: client, hasLeader: try reach(client, name))
        let dialer: Dialer = try context.httpDialer(client)
        var cluster = ClusterDesk.Settings(client.configuration, httpDialer: dialer)
        cluster.hasOwnUser = true
        settings.cluster = ClusterDesk(cluster)
        let (calls, keysV2) = (ClusterCalls(client, ownName: client.userName), ClusterKeysV2(client, dialer: dialer))
        defer { calls.close() }
        (settings.hasV2, settings.bodyLimitV2) = (keysV2.isServed(within: context.invocation.duration("command-timeout")), KeysRequest.bodyLimit)
        try serve(settings, on: listener, until: stop, calls, keysV2) { (calls.server, keysV2.server) = ($0, $0) }
    }

    /// Throws unless a member answers. Returns false if that member has no leader. The call has no login, which would need a quorum.
    private static func reach(_ client: BlockingClient, _ endpoints: String) throws(ExitError) -> Bool {
        let channel = Channel(client.loop, client.configuration.withoutUser(token: client.configuration.token))
        defer { channel.close() }
        do throws(ClientError) {
            return try client.call(.status, Etcdserverpb.StatusRequest(), returning: Etcdserverpb.StatusResponse.self, on: channel).leader != 0
        } catch {
            guard !channel.hasMember else { return true }
            throw ExitError(
                ExitError.Status.badConnection,
                "no member can be reached at \(endpoints): \(error.message). Check --endpoints, and for TLS --cacert, --cert and --key")
        }
    }

    /// Checks the password. Returns the user of the console's calls; empty if there is none, or it is unknown.
    private static func user(of client: BlockingClient, hasLeader: Bool) throws(ExitError) -> String {
        let (user, password) = (client.configuration.user, client.configuration.password)
        guard !user.isEmpty else {
            // The name in a certificate counts only while the cluster has users.
            guard hasLeader, let name = client.userName else { return "" }
            do throws(ClientError) { return try client.authStatus().enabled ? name : "" } catch {
                return error.known == .permissionDenied ? name : ""
            }
        }
        do throws(ClientError) {
            guard hasLeader else { throw ClientError(.noLeader) }
            try client.authenticate(user: user, password: password)
        } catch {
            if error.isRefusedLogin {
                throw ExitError(
                    ExitError.Status.badConnection, "the password of \(GoText.quote(user)) is wrong, or there is no such user (--user): \(error)")
            }
            if error.known != .authNotEnabled {
                StandardStreams.errorLine("The password of \(GoText.quote(user)) could not be checked yet: \(error)")
            }
        }
        return user
    }

    // MARK: A file

    private static func serveFile(_ path: String, _ context: CommandContext, on listener: Listener) throws(ExitError) {
        let calls: SnapshotCalls = try offline { () throws(ToolError) in
            let files = try StoredFiles(path, logFlag: nil, takesUncommitted: context.bool("with-uncommitted"))
            let keys = try StoredKeys(files, identityPath: context.text("identity"))
            keys.findings.tell()
            return try SnapshotCalls(keys)
        }
        let loop: EventLoop
        do throws(SystemError) { loop = try EventLoop() } catch { throw ExitError(ExitError.Status.error, "\(error)") }
        var settings = ConsoleSettings(servedBy: .snapshot, name: path, isReadOnly: true)
        settings.hasV2 = calls.hasV2
        try serve(settings, on: listener, until: Stop(loop), calls, calls) { calls.server = $0 }
    }

    // MARK: Serving

    /// Ends the command at a signal. It is made before any thread is started, since a thread inherits which signals are blocked.
    private final class Stop {
        let loop: EventLoop
        var isServing = false
        private var signals: SignalWatch?

        init(_ loop: EventLoop) {
            self.loop = loop
            signals = SignalWatch(loop) { [self] number in if isServing { loop.stop() } else { exit(128 + number) } }
        }
    }

    private static func serve(
        _ settings: ConsoleSettings, on listener: Listener, until stop: Stop, _ calls: any GRPCService, _ keysV2: any HTTPService,
        attach: (HTTPServer) -> Void
    ) throws(ExitError) {
        let address = "http://\(listener.address)/ui/#secret="
        let sessions = ConsoleSessions { StandardStreams.outputLine("That address is used up. To reload, or for another tab: \(address)\($0)") }
        var settings = settings
        settings.sessions = sessions
        let pages = ConsolePages(settings, loop: stop.loop, next: keysV2)
        let server = HTTPServer(loop: stop.loop, grpc: calls, http: pages, gate: ConsoleGate(settings, gateway: Gateway(), next: nil))
        pages.server = server
        attach(server)
        defer { server.shutDown() }
        // gRPC calls would pass no gate.
        do throws(SystemError) { try server.serve(listener, .http) } catch { throw ExitError(ExitError.Status.error, "\(error)") }
        StandardStreams.outputLine("Serving the console for \(settings.name)\(settings.isReadOnly ? ", read-only" : ""). Ctrl-C stops it.")
        StandardStreams.outputLine("Open \(address)\(sessions.secret)")
        try StandardStreams.checkOutput()
        stop.isServing = true
        stop.loop.run()
    }
}
