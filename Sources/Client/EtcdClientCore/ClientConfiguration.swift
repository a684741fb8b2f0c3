import EtcdBase
import EtcdHTTP
import EtcdNetwork

/// How a client reaches the cluster. Times are in seconds; those above 292 years count as 292 years.
public struct ClientConfiguration: Sendable {
    /// The members to choose from. At least one, else no client can be made.
    public var endpoints: [Endpoint]
    /// Seconds after which an unfinished attempt to connect is followed by another. The first one is still used if it succeeds within 20 s.
    public var dialTimeout: Double = 2
    /// Seconds after which a silent server is pinged while calls are open; at least 10.
    public var keepaliveTime: Double = 2
    /// How long its answer may take, in seconds.
    public var keepaliveTimeout: Double = 6
    /// How long members without a leader are asked again before a watch is given up, in seconds. An election takes a few; a member
    /// that has just started has none for a moment.
    public var leaderPatience: Double = 10
    /// The user to sign in as when a server asks for it. The client then gets a token and sends it with every call. When the token is no
    /// longer valid the client replaces it and repeats the call, so that no call fails for that reason.
    public var user = ""
    /// The password of `user`. Without both the client does not sign in.
    public var password = ""
    /// A token from elsewhere, such as a JSON web token, that is sent with every call.
    public var token: String?

    /// Certificates and keys for TLS.
    public var security = ClientSecurity()

    /// The members at `endpoints`, and etcdctl's own defaults for the rest.
    public init(endpoints: [Endpoint]) { self.endpoints = endpoints }

    /// How connections to the endpoints are opened. Nil: as `security` says in a `BlockingClient`, and in the clear in a bare `Channel`.
    package var dialer: Dialer?
    /// The longest pause between two attempts to connect to a member.
    package var redialPauseMax = Interval.seconds(3)
    /// The channel finds members that have fallen silent, and leaves them (`SilenceCheck`). Nil: only keep-alive pings end a connection.
    package var silence: SilenceLimits?
    /// What waits while no member can be reached. Nil: every call, until its own deadline.
    package var queueBound: CallQueueBound?
    /// Largest answer that is accepted.
    package var answerBytesMax = GRPCClientLimits().messageBytesMax

    package var limits: GRPCClientLimits {
        var limits = GRPCClientLimits()
        limits.dialTimeout = Interval(seconds: dialTimeout)
        limits.keepaliveTime = Interval(seconds: keepaliveTime)
        limits.keepaliveTimeout = Interval(seconds: keepaliveTimeout)
        limits.messageBytesMax = answerBytesMax
        return limits
    }
}

/// How many calls wait for a member, and how long. Beyond that they fail at once: their callers have better uses for the time.
package struct CallQueueBound: Sendable {
    /// Since the last member could be reached.
    package var patience = Interval.seconds(3)
    package var callsMax = 4096
    package var bytesMax = 64 << 20

    package init() {}
}
