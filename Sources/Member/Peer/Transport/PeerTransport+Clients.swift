import EtcdHTTP

/// Tells a client that it has connected to the peer port. etcd 3.5 serves gRPC there, so existing scripts may use that port by mistake.
extension PeerTransport: GRPCService {
    private static let wrongPortText: String =
        "this is the member's peer port, which does not serve clients; use a client URL (--advertise-client-urls, usually port 2379)"

    /// The first path components of the pages that only the client port has.
    private static let clientPages: Set<Substring> = ["v2", "v3", "v3alpha", "v3beta", "health", "livez", "readyz", "metrics", "ui"]

    func refuseUnknownPage(_ stream: StreamHandle, _ path: String) {
        let isForClients: Bool = Self.clientPages.contains(path.dropFirst().prefix { $0 != "/" })
        refuse(stream, 404, "404 page not found\n" + (isForClients ? Self.wrongPortText : ""))
    }

    /// Every call is treated as a stream, so that it is rejected before its request is buffered.
    package func route(_ path: RawSpan) -> GRPCRoute { .streaming(0) }

    package func streamOpened(_ stream: StreamHandle, method: UInt8, _ metadata: borrowing CallMetadata) {
        server?.finish(stream, code: GRPCCode.unimplemented, message: Self.wrongPortText)
    }

    package func hasService(_ name: RawSpan) -> Bool { false }
    package func unary(_ stream: StreamHandle, method: UInt8, message: RawSpan, _ metadata: borrowing CallMetadata) {}
    package func streamMessage(_ stream: StreamHandle, message: RawSpan) {}
    package func streamHalfClosed(_ stream: StreamHandle) {}
    package func streamClosed(_ stream: StreamHandle) {}
    package func streamWritable(_ stream: StreamHandle) {}
}
