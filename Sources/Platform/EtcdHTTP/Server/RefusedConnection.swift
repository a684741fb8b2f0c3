/// A connection that ended before any request: its TLS handshake failed, or it had none where one is needed, or the reverse,
/// or there was no place for it.
package struct RefusedConnection: Sendable {
    package var address: String
    package var reason: String
    /// The client has only connected and left, as load balancers do to see whether a server is there.
    package var isProbe: Bool { reason == "EOF" }

    /// `Occupant` gives it no place.
    package static func withoutPlace(_ address: String, _ limit: ReachedLimit) -> RefusedConnection {
        let reason = "the client's host would have as many connections as any other, and \(limit.text)"
        return RefusedConnection(address: address, reason: reason)
    }
}
