/// What a client loop says about a call that the replica has got before: that its client has read, or has left. It is no request: nobody needs a
/// permission for it, and nothing answers it.
package struct FlowSignal: Sendable, Equatable {
    package enum Kind: Sendable, Equatable {
        /// The client has taken most of what it got of a long answer.
        case partTaken
        /// The client of a unary call or a long answer has left.
        case answerDropped
        /// A Watch stream was opened with a token, which may expire before its first request. `caller` is as in `Request`.
        case watchOpened(caller: UInt16)
        /// The client of a Watch stream that was just opened creates its watches again when the stream ends.
        case watchResumes
        /// So many bytes of a Watch stream's responses have been sent.
        case watchDrained(bytes: Int)
        case watchClosed
        /// The client that waited for events of the v2 API has left.
        case v2WatchClosed
        /// The client still waits, and so uses its login. `caller` is as in `Request`.
        case loginUsed(caller: UInt16)
    }

    /// That of the call.
    package var ticket: UInt64
    package var kind: Kind

    package init(ticket: UInt64, _ kind: Kind) {
        self.ticket = ticket
        self.kind = kind
    }
}
