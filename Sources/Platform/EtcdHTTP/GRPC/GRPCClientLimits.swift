import EtcdBase

/// Every bound and timeout of a client's connection, in one value (CONTRIBUTING H15).
package struct GRPCClientLimits: Sendable {
    /// Largest message accepted from a server; etcd's client takes what a length field can say.
    package var messageBytesMax = Int(Int32.max)
    /// Header fields of one response, names and values.
    package var headerBytesMax = 64 << 10
    package var streamWindowBytes: Int32 = 2 << 20
    package var connectionWindowBytes: Int32 = 16 << 20
    /// A connection is replaced after so many calls, before HTTP/2 runs out of stream ids.
    package var callsPerConnectionMax = 1_000_000_000
    /// Encoded bytes made ahead of what the socket takes, and the limit of the unsent bytes in the socket. A small request, such as a lease
    /// renewal, waits behind both during an upload.
    package var writeAheadBytes = 32 << 10

    /// Calls that are reset at once, and in each second after that. Half of what a member of ours allows.
    package var resetBurst = 10_000
    package var resetsPerSecond = 1_000

    /// When connecting or the handshake has taken this long, a channel starts another attempt.
    package var dialTimeout = Interval.seconds(2)
    /// When connecting or the handshake is given up. At least 20 s, as in grpc-go, whatever the dial timeout is.
    package var attemptTimeout: Interval { max(dialTimeout, .seconds(20)) }
    /// With open calls: ping after so much silence. Never less than ten seconds, as grpc-go, because servers cut off who pings more.
    package var keepaliveTime = Interval.seconds(10)
    /// Close when a ping is not answered within it.
    package var keepaliveTimeout = Interval.seconds(6)

    package init() {}
}
