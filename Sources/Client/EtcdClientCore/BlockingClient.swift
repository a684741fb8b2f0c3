import EtcdBase
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// A client of an etcd cluster, for one thread.
///
/// Calls wait for their answer, at most `timeout`; watches and leases that are kept alive continue meanwhile. Requests go to the
/// reachable endpoints in turn. When a server is unavailable, reads are repeated until the time is up. Writes are repeated only when the
/// request certainly had no effect, so that none is done twice.
///
/// Nothing is connected before the first call. `close` ends all connections; a client that is released without it keeps them.
/// Must not be used from two threads, nor from inside its own callbacks.
public final class BlockingClient {
    /// Runs while calls wait.
    package let loop: EventLoop
    package let channel: Channel
    /// The configuration that the client was created with.
    public let configuration: ClientConfiguration
    /// How long each call may take from now on, connecting included, in seconds; nil: for ever. At 0 and below every call fails.
    public var timeout: Double? = 5
    /// How long a call without `timeout` may be without a member, in seconds; nil: for ever. One that a member has taken lasts as long as that
    /// answers pings.
    package var reachTimeout: Double?
    /// How long each call may be without progress. It takes the place of `timeout` where no user has chosen a limit.
    package var silenceMax: Interval?
    /// Header fields that go with every call from now on, besides the login. Names are case-insensitive and consist of letters, digits,
    /// `-`, `_` and `.`; values are printable ASCII. Anything else fails the call before it is sent (`internal`, code 13).
    public var metadata: [String: String] = [:] {
        didSet { for channel in [channel] + direct.values { channel.metadata = ownFields } }
    }
    private var direct: [Endpoint: Channel] = [:]
    /// The stream of this client's watches.
    package private(set) lazy var watchStream = WatchCall(channel)

    /// Fails when there is no endpoint, when a file for TLS cannot be used (`invalidArgument`, code 3), and when the system has no
    /// descriptors left (`resourceExhausted`, code 8).
    public init(_ configuration: ClientConfiguration) throws(ClientError) {
        guard let first = configuration.endpoints.first else { throw .noEndpoints }
        var configuration = configuration
        if first.isTLS { configuration.security.isDefault = true }
        if configuration.dialer == nil { configuration.dialer = try configuration.security.makeDialer(application: "h2") }
        guard let loop = try? EventLoop() else {
            throw ClientError(code: GRPCCode.resourceExhausted, message: "too many open files")
        }
        self.loop = loop
        self.configuration = configuration
        channel = Channel(loop, configuration)
    }

    /// Ends every connection and everything that runs on them. Calls after it fail with `cancelled`, code 1.
    public func close() {
        watchStream.close()
        channel.close()
        for other in direct.values { other.close() }
        direct = [:]
    }

    package var deadline: Instant { timeout.map { Clock.now + Interval(seconds: $0) } ?? .distantFuture }

    /// A channel to one member alone, for calls that concern that member.
    package func channel(to endpoint: Endpoint) -> Channel {
        if let known = direct[endpoint] { return known }
        var configuration = configuration
        configuration.endpoints = [endpoint]
        let made = Channel(loop, configuration, login: channel.login)
        made.metadata = channel.metadata
        made.onAttemptFailed = channel.onAttemptFailed
        made.onConnection = channel.onConnection
        direct[endpoint] = made
        return made
    }

    private var ownFields: GRPCMetadata {
        var fields = GRPCMetadata()
        for (name, value) in metadata.ordered(by: { $0.key < $1.key }) { fields.append(name, value) }
        return fields
    }

    /// Sends a request and waits for its answer.
    package func call<Request: WireMessage, Response: WireMessage>(
        _ method: GRPCMethod, _ request: Request, returning: Response.Type = Response.self, repeatable: Bool = false,
        on channel: Channel? = nil
    ) throws(ClientError) -> Response {
        var outcome: Result<Bytes, GRPCStatus>?
        let call = (channel ?? self.channel).unary(method, request.encoded(), deadline: deadline, silenceMax: silenceMax, repeatable: repeatable) {
            outcome = $0
        }
        if timeout == nil, let reachTimeout {
            try wait(for: call, on: channel ?? self.channel, reachingWithin: Interval(seconds: reachTimeout)) { outcome != nil }
        }
        while true {
            if let outcome { return try Response(answer: outcome) }
            loop.turn()
        }
    }

    private func wait(for call: UnaryCall, on channel: Channel, reachingWithin patience: Interval, until isOver: () -> Bool) throws(ClientError) {
        var limit = Clock.now + patience
        while !isOver() {
            let wasAtMember = call.isAtMember
            let end: Instant = wasAtMember ? .distantFuture : limit + channel.connectAllowance
            guard Clock.now < end else {
                call.cancel()
                throw ClientError(GRPCStatus(code: GRPCCode.deadlineExceeded, message: "context deadline exceeded", mayHaveRun: false))
            }
            loop.turn(until: wasAtMember ? nil : end)
            if wasAtMember { limit = Clock.now + patience }
        }
    }

    /// Runs the loop until `take` returns an item of a watch or of a lease's renewals. Nil after `seconds`, or once the source is cancelled.
    func next<Item>(within seconds: Double?, isCancelled: () -> Bool, _ take: () -> Result<Item, ClientError>?) throws(ClientError) -> Item? {
        let limit: Instant = seconds.map { Clock.now + Interval(seconds: $0) } ?? .distantFuture
        var isLastLook: Bool = false
        while true {
            if let outcome = take() { return try outcome.get() }
            if isCancelled() { return nil }
            if channel.isClosed { throw .cancelled }
            if isLastLook { return nil }
            // Takes what has arrived already, even when no time is left.
            isLastLook = Clock.now >= limit
            loop.turn(until: isLastLook ? Clock.now : limit)
        }
    }

    /// Signs in now, and from now on whenever a server asks for it. Needed only to change the user or to check a password: the user of
    /// the configuration signs in by itself. Fails when the server has authentication switched off (`failedPrecondition`, code 9) and
    /// when name or password is wrong (`invalidArgument`, code 3); then the login stays as it was.
    public func authenticate(user: String, password: String) throws(ClientError) {
        let request = Etcdserverpb.AuthenticateRequest.with {
            $0.name = user
            $0.password = password
        }
        let response: Etcdserverpb.AuthenticateResponse = try call(.authenticate, request)
        channel.login.change(user: user, password: password, token: response.token)
    }

    /// For calls that would otherwise be carried out as the user of the certificate (`Login.mustSignInFirst`).
    func signIn(by deadline: Instant) throws(ClientError) {
        try replaceToken(channel.login.tokenNumber, deadline: deadline)
        if Clock.now >= deadline { throw ClientError(code: GRPCCode.deadlineExceeded, message: "context deadline exceeded") }
    }

    /// Waits until a refused token is replaced, or until the deadline. Throws when the servers refuse the login.
    func replaceToken(_ number: Int, deadline: Instant) throws(ClientError) {
        var isOver = false
        var failure: GRPCStatus?
        channel.login.replaceToken(number, deadline: deadline) {
            isOver = true
            failure = $0
        }
        while !isOver, Clock.now < deadline { loop.turn(until: deadline) }
        if let failure, !failure.isPassing { throw ClientError(failure) }
    }
}
