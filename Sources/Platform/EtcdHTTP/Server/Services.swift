// What an application gives an `HTTPServer`: one of these for each kind of traffic that it serves. Everything is called on the
// loop's thread; spans are valid during the call. Each call or request ends exactly once: by the application's answer, or by the
// server with `streamClosed` or `requestClosed`.

/// Serves gRPC calls. Without one every method is unimplemented.
package protocol GRPCService: AnyObject {
    /// Called once for each call; `path` is "/service/method".
    func route(_ path: RawSpan) -> GRPCRoute
    /// Whether methods of this service exist: decides the text for an unimplemented one.
    func hasService(_ name: RawSpan) -> Bool

    /// A complete unary call. Answer with `respond` or `fail`, now or later.
    func unary(_ stream: StreamHandle, method: UInt8, message: RawSpan, _ metadata: borrowing CallMetadata)

    func streamOpened(_ stream: StreamHandle, method: UInt8, _ metadata: borrowing CallMetadata)
    func streamMessage(_ stream: StreamHandle, message: RawSpan)
    /// The client will send no more messages.
    func streamHalfClosed(_ stream: StreamHandle)
    /// The call ended before the service ended it: reset, deadline, connection lost. Not called otherwise.
    func streamClosed(_ stream: StreamHandle)
    /// Queued bytes were above the high-water mark and fell below the low-water mark.
    func streamWritable(_ stream: StreamHandle)
}

/// Serves plain HTTP requests. Without one every path is answered with 404.
package protocol HTTPService: AnyObject {
    /// A complete request. Answer with `respond`, or with `begin`, `write` and `end`, now or later.
    func request(_ stream: StreamHandle, _ request: HTTPRequest)
    /// The client left before the response was complete.
    func requestClosed(_ stream: StreamHandle)
    /// Queued bytes were above the high-water mark and fell below the low-water mark.
    func responseWritable(_ stream: StreamHandle)
}

/// Takes the bodies of some HTTP/1 requests in pieces and without bound. `HTTPService.request` is not called for these, but
/// `requestClosed` is.
package protocol HTTPUploadService: AnyObject {
    func takesBody(of target: String) -> Bool
    /// The request without its body. An answer before `requestEnded` ends the connection.
    func requestBegan(_ stream: StreamHandle, _ request: HTTPRequest)
    func requestBody(_ stream: StreamHandle, _ bytes: RawSpan)
    func requestEnded(_ stream: StreamHandle)
}

/// Is told about the server itself.
package protocol HTTPServerDelegate: AnyObject {
    /// After each turn of the loop that called a service.
    func turnEnded()
    /// After `beginDrain`: the last connection is closed.
    func drained()
    /// A connection was closed for what its client held.
    func disconnected(_ client: DisconnectedClient)
    /// A client was turned away before its first request.
    func refused(_ connection: RefusedConnection)
}
