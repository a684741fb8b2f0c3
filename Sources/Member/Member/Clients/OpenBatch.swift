import EtcdBase
import Replica
import Service

/// What is known of a client, for requests that are made in its name later on.
struct RemoteClient {
    var address: Bytes
    var certificateName: String
    var token: Bytes
}

/// The requests that a client loop gathers in one turn.
struct OpenBatch: ~Copyable {
    /// The requests' protobuf bytes, and the texts of `callers`.
    var bytes = ByteBuffer(capacity: OpenBatch.idleBytesMax)
    var requests: [Request] = []
    var signals: [FlowSignal] = []
    var callers: [Caller] = []
    /// Counts batches, so that a connection's note tells whether the present one names its client.
    private(set) var number: UInt64 = 1
    /// `HTTPServer.servedClient` of the last gRPC request in this batch, its token, and its caller's number; 0 before the first.
    var lastClient: UInt64 = 0
    var lastToken = ByteRange()
    var lastCaller: UInt16 = 0
    /// The size of the previous batch. The next batch is usually about as large.
    private var expectedBytes: Int = 0

    /// A larger buffer is allocated only when a request arrives. Otherwise each idle loop would hold as much memory as its last batch.
    private static var idleBytesMax: Int { 8 << 10 }

    var isEmpty: Bool { requests.isEmpty && signals.isEmpty }

    @inline(__always)
    mutating func add(_ ticket: UInt64, _ method: RequestMethod, _ message: RawSpan, caller: UInt16) {
        if bytes.capacity < expectedBytes { bytes.reserve(expectedBytes - bytes.count) }
        let range = ByteRange(offset: bytes.count, count: message.byteCount)
        bytes.append(message)
        requests.append(Request(ticket: ticket, method: method, caller: caller, range: range))
    }

    /// Adds a client and returns its number; 0 when nothing is known of it, or when there are too many. Empty texts are not known.
    /// `user`: whom a signed token names.
    mutating func addCaller(
        address: Bytes, certificateName: String, token: RawSpan, user: JSONWebTokens.Subject? = nil, connection: UInt64 = 0
    ) -> UInt16 {
        guard !address.isEmpty || !certificateName.isEmpty || !token.isEmpty, callers.count < UInt16.max else { return 0 }
        var caller = Caller(
            address: ByteRange(offset: bytes.count, count: address.count), connection: UInt32(truncatingIfNeeded: connection))
        bytes.append(address.span)
        caller.certificateName = ByteRange(offset: bytes.count, count: certificateName.utf8.count)
        if !certificateName.isEmpty { bytes.append(certificateName) }
        caller.token = ByteRange(offset: bytes.count, count: token.byteCount)
        bytes.append(token)
        if let user {
            caller.user = ByteRange(offset: bytes.count, count: user.user.utf8.count)
            caller.authRevision = user.revision
            caller.passwordMark = user.passwordMark
            bytes.append(user.user)
        }
        callers.append(caller)
        return UInt16(callers.count)
    }

    /// Returns what was gathered, and begins the next batch.
    mutating func take(loop: UInt8, deliveredBytes: Int, queuedBytes: Int) -> RequestBatch {
        // The allocator is quickest with blocks below a kilobyte, and a lone request needs no more.
        expectedBytes = max(bytes.count, 512)
        let signals = exchange(&self.signals, with: [])
        let taken = RequestBatch(
            loop: loop, block: bytes.freeze(), requests: requests, signals: signals, callers: callers, deliveredBytes: deliveredBytes,
            queuedBytes: queuedBytes)
        bytes.reserve(min(expectedBytes, Self.idleBytesMax))
        requests.removeAll(keepingCapacity: true)
        callers.removeAll(keepingCapacity: true)
        number += 1
        lastClient = 0
        lastToken = ByteRange()
        return taken
    }

    /// Whether this is the text at `range` of `bytes`.
    @inline(__always)
    func isText(_ text: RawSpan, at range: ByteRange) -> Bool {
        range.count == text.byteCount && (text.isEmpty || bytes.span.subscripted(range).equals(text))
    }
}
