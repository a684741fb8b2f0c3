import EtcdNetwork

/// What a listener's connections may ask for.
package enum Traffic: Sendable {
    case all
    /// gRPC calls alone.
    case grpc
    /// Everything but gRPC calls.
    case http
}

/// An accepted connection on its way to the server that will serve it.
struct Arrival: Sendable {
    let descriptor: Int32
    /// Makes the connection's layer, on the server's own loop: TLS handshakes are spread like the connections.
    let listener: Listener
    let traffic: Traffic
}
