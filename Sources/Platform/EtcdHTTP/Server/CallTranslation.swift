import EtcdBase

/// Between a plain request and the gRPC call that it stands for: it gets the request's body and the service's answers, and passes each on in the
/// other form, through the `TranslatedCall`. One for each streaming call; unary calls may share one. Loop's thread.
package protocol CallTranslation: AnyObject {
    /// "/service/method"
    var path: Bytes { get }
    /// The response to a call that failed before its first message.
    func failure(_ status: GRPCStatus) -> PlainAnswer

    // From the client.

    /// The next bytes of a streaming call's body.
    func bodyContinues(_ call: TranslatedCall, _ bytes: RawSpan)
    /// The body is complete. That of a unary call is held.
    func bodyEnded(_ call: TranslatedCall)
    /// The client has read most of what was queued. False: the room is the service's.
    func takesRoom(of call: TranslatedCall) -> Bool
    /// The request is gone from its connection.
    func closed(_ call: TranslatedCall)

    // From the service. The results are those of the server's functions that the service has called.

    func answer(_ call: TranslatedCall, _ message: Bytes)
    func beginAnswer(_ call: TranslatedCall, length: Int, _ part: Bytes) -> Int?
    func continueAnswer(_ call: TranslatedCall, _ part: Bytes, isLast: Bool) -> Int?
    /// One message of a stream, in one or two parts.
    func send(_ call: TranslatedCall, _ message: Bytes, rest: Bytes?) -> Int
    /// The call has failed, or its stream has ended.
    func end(_ call: TranslatedCall, _ status: GRPCStatus)
}
