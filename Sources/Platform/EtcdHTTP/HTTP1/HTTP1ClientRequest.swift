import EtcdBase

/// A request of the HTTP/1.1 client, and how long its parts may take.
package struct HTTP1ClientRequest: Sendable {
    package enum Body: Sendable {
        case none
        case bytes(Bytes)
        /// Of unknown length: given with `HTTP1ClientConnection.write` and ended with `finishBody`.
        case chunked
        /// Given in the same way, of a length that is known before.
        case streamed(byteCount: Int)
    }

    package var method: String
    /// Path and query.
    package var target: String
    package var headers: [(name: String, value: String)]
    package var body: Body
    /// What the field Host says; nil: the address of the connection's URL.
    package var host: String?

    /// For the lookup of the server's name; nil: as long as resolv.conf allows. The other times begin after it.
    package var lookupTimeout: Interval?
    /// For each attempt to connect; nil: `HTTP1ClientLimits.connectTimeout`.
    package var connectTimeout: Interval?
    /// For the whole exchange, from the beginning (connecting included) to the response's last byte.
    package var deadline: Interval?
    /// The longest silence before the response's head. A request that is still draining from the socket buffer is not silence.
    package var headTimeout: Interval?
    /// Between two packets of the response's body.
    package var silenceTimeout: Interval?
    /// Output waits and the server takes nothing of it.
    package var stallTimeout = Interval.seconds(30)
    /// Whether the last three timeouts are extended by `TCPStatistics.allowance`.
    package var allowsForRoundTrips: Bool = false

    package init(_ method: String, _ target: String, headers: [(name: String, value: String)] = [], body: Body = .none) {
        self.method = method
        self.target = target
        self.headers = headers
        self.body = body
    }

    /// Makes the exchange fail after `patience` without progress. Use this instead of `deadline` for a limit that the user cannot change.
    /// `total` ends an exchange with a server that trickles bytes.
    package mutating func limitSilence(to patience: Interval, total: Interval = .seconds(300)) {
        headTimeout = patience
        silenceTimeout = patience
        stallTimeout = patience
        allowsForRoundTrips = true
        deadline = total
    }
}

/// Why an exchange failed.
package struct HTTP1ClientFailure: Error, Sendable, Equatable, CustomStringConvertible {
    package enum Kind: Sendable {
        /// No connection was made.
        case connect
        /// The request's `lookupTimeout` has passed.
        case slowLookup
        /// The server ended the connection before the response was complete.
        case closed
        case timedOut
        /// What came is not HTTP/1.1, or beyond its bounds.
        case malformed
    }

    package var kind: Kind
    package var reason: String
    package var description: String { reason }

    package init(_ kind: Kind, _ reason: String) {
        self.kind = kind
        self.reason = reason
    }
}

/// The head of a response.
package struct HTTP1ClientResponse: Sendable {
    package var status: Int
    /// Names in lower case, in the order sent.
    package var headers: [(name: String, value: String)]

    /// The first field of that name (lower case).
    package func header(_ name: String) -> String? { headers.first { $0.name == name }?.value }
}

/// Is called about one exchange, on the loop's thread. The exchange ends with one call of `responseEnded` or `failed`, and after
/// `HTTP1ClientConnection.close` with neither.
package protocol HTTP1ClientHandler: AnyObject {
    func responseBegan(_ connection: HTTP1ClientConnection, _ response: HTTP1ClientResponse)
    /// The span is valid during the call.
    func responseBody(_ connection: HTTP1ClientConnection, _ bytes: RawSpan)
    func responseEnded(_ connection: HTTP1ClientConnection)
    func failed(_ connection: HTTP1ClientConnection, _ failure: HTTP1ClientFailure)
    /// Of a request body that is given in pieces: everything that was written has been sent.
    func requestWritable(_ connection: HTTP1ClientConnection)
}

extension HTTP1ClientHandler {
    package func requestWritable(_ connection: HTTP1ClientConnection) {}
}

package struct HTTP1ClientLimits: Sendable {
    package var connectTimeout = Interval.seconds(5)
    /// An open connection without an exchange.
    package var idleTimeout = Interval.seconds(60)
    /// How many of those `PooledHTTPClient` keeps for one URL.
    package var idleConnectionsMax: Int = 4
    package var headBytesMax = 64 << 10
    package var headFieldsMax = 256

    package init() {}
}
