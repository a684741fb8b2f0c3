import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// A client of an etcd cluster. Make one and share it among all tasks.
///
/// ```swift
/// let etcd = try EtcdClient(endpoints: ["10.0.0.1:2379", "10.0.0.2:2379", "10.0.0.3:2379"])
/// try await etcd.put("color", "red")
/// print(try await etcd.get("color")?.value ?? "none")
/// await etcd.close()
/// ```
///
/// Calls go to the reachable members in turn, and wait while there is none or the cluster has no leader. A read is repeated until its timeout.
/// A write is repeated only if it certainly had no effect, so that none is applied twice. Every call can be cancelled.
///
/// The client has one thread of its own, and a second one from its first lease on. It connects at the first call. It ends with ``close()``, or when
/// nothing refers to it any more.
public struct EtcdClient: Sendable {
    private(set) var thread: ClientThread
    private(set) var namespace = KeyNamespace()
    private(set) var timeout: Interval
    private(set) var conflictTimeout: Duration?

    /// Fails if a setting is not valid or a file for TLS cannot be used. It does not wait for the cluster.
    public init(_ configuration: Configuration) throws(EtcdError) {
        thread = try ClientThread(configuration)
        timeout = Interval(configuration.timeout)
        conflictTimeout = configuration.conflictTimeout
    }

    /// A client with the default settings.
    public init(endpoints: Endpoints, tls: TLS? = nil, credentials: Credentials? = nil) throws(EtcdError) {
        try self.init(Configuration(endpoints: endpoints, tls: tls, credentials: credentials))
    }

    /// A client with the default settings, for a list of addresses.
    @_disfavoredOverload
    public init(endpoints: some Sequence<some StringProtocol>, tls: TLS? = nil, credentials: Credentials? = nil) throws(EtcdError) {
        try self.init(Configuration(endpoints: endpoints, tls: tls, credentials: credentials))
    }

    /// The same client on its thread for leases.
    func forLeases() throws(EtcdError) -> EtcdClient {
        var client: EtcdClient = self
        client.thread = try thread.forLeases()
        return client
    }

    /// The same client, confined to the keys that begin with `prefix`. It adds the prefix to the keys of all reads, writes, watches, locks
    /// and services, and removes it from the results. The permissions of roles keep their whole keys.
    public func namespaced(_ prefix: some ByteStringConvertible) -> EtcdClient {
        var client = self
        client.namespace.prefix += prefix.byteString.bytes
        return client
    }

    /// The same client with another timeout for its calls.
    public func with(timeout: Duration) -> EtcdClient {
        var client = self
        client.timeout = Interval(timeout)
        client.conflictTimeout = timeout
        return client
    }

    /// Replaces the members to choose from, also for derived clients. Calls and watches that are under way continue.
    public func setEndpoints(_ addresses: [String]) async throws(EtcdError) {
        guard !addresses.isEmpty else { throw EtcdError(.invalidArgument, "there is no endpoint: give the address of a member") }
        let endpoints = try addresses.map(thread.configuration.endpoint)
        try await thread.perform { engine, request in request.finish(.success(engine.endpoints.set(endpoints))) }
    }

    /// Replaces the password, the user or the token, also for derived clients. Calls, watches and leases that are under way continue.
    ///
    /// Until a new password of the same user has worked once, a login that fails with it tries the earlier one. So give it before it is
    /// changed in the cluster.
    public func setCredentials(_ credentials: Credentials) async throws(EtcdError) {
        try credentials.check()
        try await thread.perform { [leases = thread.leases] engine, request in
            leases.use(credentials)
            request.finish(.success(engine.channel.login.use(user: credentials.user, secret: credentials.secret)))
        }
    }

    /// Ends all calls, watches and mirrors with the reason `closed`, cancels the bodies that hold a lease or a registration, and closes the
    /// connections. It waits at most the timeout for leases that are being revoked, unless it is called from a body that holds one. Clients that
    /// were derived from this one are closed too.
    public func close() async { await thread.close() }

    /// Waits until the task is cancelled, and then closes the client. With swift-service-lifecycle, call it inside
    /// `cancelWhenGracefulShutdown`.
    public func run() async {
        try? await waitForCancellation()
        await close()
    }
}

/// Runs `body` with a new client, and closes that afterwards.
public nonisolated(nonsending) func withEtcdClient<Result>(
    _ configuration: EtcdClient.Configuration, _ body: nonisolated(nonsending) (EtcdClient) async throws -> Result
) async throws -> Result {
    let client = try EtcdClient(configuration)
    do {
        let result = try await body(client)
        await client.close()
        return result
    } catch {
        await client.close()
        throw error.untyped
    }
}

extension EtcdClient {
    var deadline: Instant { Clock.now + timeout }

    /// Sends a request and waits for its response. `needsLeader`, `repeatable`, `patience`: see `Channel.unary`. With `address`, only that member is asked.
    func call<Response: WireMessage>(
        _ method: GRPCMethod, _ message: some WireMessage, returning: Response.Type = Response.self, needsLeader: Bool = true,
        repeatable: Bool = false, patience: Interval? = nil, at address: String? = nil
    ) async throws(EtcdError) -> Response {
        let trace: Trace? = beginTrace(method)
        let (bytes, deadline, repeatable) = (message.encoded(), deadline, repeatable || method.isRepeatable)
        do throws(EtcdError) {
            let outcome: Result<Bytes, GRPCStatus> = try await thread.perform { [fields = trace?.fields] engine, request throws(EtcdError) in
                let channel = try engine.channel(to: address)
                engine.noteCalls(1)
                let call = channel.unary(
                    method, bytes, deadline: deadline, needsLeader: needsLeader, repeatable: repeatable, patience: patience, fields: fields
                ) { outcome in
                    engine.noteCalls(-1)
                    engine.release(channel)
                    request.finish(.success(outcome.mapError(engine.endpoints.explain)))
                }
                if repeatable, request.isWaiting { request.read = call }
                request.onAbort {
                    engine.noteCalls(-1)
                    engine.release(channel)
                    defer { call.cancel() }
                    return call.isAtMember && !repeatable ? .unknown : .notDone
                }
            }
            // In the caller's task, so that large responses do not hold up the client's thread.
            let response: Response
            do throws(ClientError) { response = try Response(answer: outcome) } catch { throw EtcdError(error, writes: !repeatable) }
            trace?.end(nil)
            return response
        } catch {
            trace?.end(error)
            throw error
        }
    }

    typealias Trace = (fields: GRPCMetadata?, end: (EtcdError?) -> Void)

    func beginTrace(_ method: GRPCMethod) -> Trace? {
        guard let trace = thread.configuration.trace else { return nil }
        var call: TracedCall = TracedCall(method: method.path, metadata: [:])
        let end: (EtcdError?) -> Void = trace(&call)
        return (call.metadata.isEmpty ? nil : GRPCMetadata(sorting: call.metadata), end)
    }

    /// The same for a response that says nothing but success.
    func send(_ method: GRPCMethod, _ message: some WireMessage, needsLeader: Bool = true, at address: String? = nil) async throws(EtcdError) {
        // Every response begins with the header, and unknown fields are skipped.
        _ = try await call(method, message, returning: Etcdserverpb.CompactionResponse.self, needsLeader: needsLeader, at: address)
    }

    /// Calls `attempt` until it succeeds, fails for another reason than an outage, or has failed after the deadline.
    func persistently<Value>(until deadline: Instant? = nil, _ attempt: () async throws(EtcdError) -> Value) async throws(EtcdError) -> Value {
        var backoff: Backoff = EtcdClient.backoff
        while true {
            do { return try await attempt() } catch { guard error.isTransient, Clock.now < deadline ?? .distantFuture else { throw error } }
            try await EtcdClient.pause(backoff.next())
        }
    }

    /// Throws when the task is cancelled or the client is closed.
    func waitForCancellation() async throws(EtcdError) { try await thread.perform { (_, _: LoopRequest<Void>) in } }

    /// The backoff between attempts that each consist of whole calls.
    static var backoff: Backoff { Backoff(first: .milliseconds(150), limit: .seconds(1)) }

    static func pause(_ interval: Interval) async throws(EtcdError) {
        do { try await Task.sleep(for: interval.duration) } catch { throw .cancelled }
    }
}
