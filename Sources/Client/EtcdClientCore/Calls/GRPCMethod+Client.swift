import EtcdWire

/// The three methods that a client calls in a way of their own.
extension GRPCMethod {
    /// False for the login itself, which would be refused for an old token.
    var carriesToken: Bool { self != .authenticate }
    /// False if the answer is the same for every user. A member in trouble must be able to give it, and cannot carry out a login.
    var needsUser: Bool { carriesToken && self != .status }
    /// The request's stream ends only after the response. At an earlier end, etcd's `grpc-proxy` drops the request.
    var staysOpen: Bool { self == .leaseKeepAlive }
}
