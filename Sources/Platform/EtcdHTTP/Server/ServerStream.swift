import EtcdBase
import EtcdSystem

/// One request or call in progress: what was received of it and what is to be sent. Reused for later ones.
///
/// Decides nothing about protocols; owned by its server, used by its connection's session on the loop's thread.
@safe
final class ServerStream {
    enum Kind: UInt8 {
        case free
        /// The request head is not complete.
        case head
        case unary
        case streaming
        case plain
        /// Plain requests that stand for gRPC calls.
        case translatedUnary
        case translatedStreaming
        /// Answered by the server itself; whatever else arrives is dropped.
        case refused
    }

    /// Of memory for the whole of an incomplete message.
    enum Reservation: UInt8 { case none, wanted, made }

    let slot: Int
    var generation: UInt64
    var kind = Kind.free
    var method: UInt8 = 0
    var connection: Connection?
    /// The HTTP/2 stream; 0 in HTTP/1.
    var id: Int32 = 0
    /// In `OpenStreams`: the next stream of its chain, by slot; -1 at the end.
    var next: Int32 = -1
    /// How much may be sent and received now (RFC 9113 §5.2). Negative when a client has made its window smaller.
    var sendWindow = 0
    var receiveWindow = 0
    /// What is still to come of the body whose length the head has told.
    var contentLeft: Int?
    /// It is in its session's `ready`, `heldBack` or `bulk`.
    var isQueued = false
    /// It ends with RST_STREAM, whatever is queued.
    var resetCode: HTTP2ErrorCode?

    // What the client did.
    // Accesses to these never overlap: each method below touches its part and returns. The run-time check of that costs more than
    // the work on the hot path.
    @exclusivity(unchecked) private var uncheckedHead = RequestHead()
    var head: RequestHead {
        @inline(__always) _read { yield unsafe uncheckedHead }
        @inline(__always) _modify { yield unsafe &uncheckedHead }
    }
    var remoteClosed = false
    var deadline: Instant?
    var timer = TimerID.none
    /// Bytes of an incomplete message or body.
    @exclusivity(unchecked) private var uncheckedPending = ByteBuffer()
    var pending: ByteBuffer {
        @inline(__always) _read { yield unsafe uncheckedPending }
        @inline(__always) _modify { yield unsafe &uncheckedPending }
    }
    var reservation = Reservation.none
    /// What is still to come of the message whose memory is reserved.
    var awaitedBytes = 0
    /// The size of the message whose memory is reserved.
    var reservedBytes: Int = 0
    /// The long message that the service has, as `Backpressure` counts it.
    var longCall: Backpressure.LongCall?
    /// The part of `queue.chargedBytes` that the server has counted.
    var chargedBytes: Int = 0
    /// What is remembered of the call beside `pending`. Counted in the server's `keptBytes`.
    var keptBytes = 0
    /// A complete unary message (with its prefix) that still lies in the connection's read buffer.
    var borrowed: UnsafeRawBufferPointer?
    /// A unary call's message, or a streaming call's first one, is complete.
    var messageSeen = false
    /// How often `HTTPServer.sweep` has found it incomplete since the last whole message.
    var sweeps: UInt8 = 0
    /// The service has the unary call and has not answered it.
    var isServed = false
    /// The service has the streaming call and has not ended it.
    var isStreaming = false
    /// When the service got the call. Kept only if the server counts times.
    var servedAt = Instant(nanoseconds: 0)
    /// Nil: the call is not traced.
    var trace: TraceContext?
    /// The answer takes long, and the call does not count in its connection's `pacing`.
    var isSetAside = false

    // Of plain requests.
    /// It was one when its head was complete: what follows may be set.
    var wasPlain = false
    /// `Admission.isOfCertificateOwner`.
    var isVouchedFor = false
    /// A plain request whose body its service takes in pieces.
    var isBodyStreamed = false
    /// The `RequestGate` has not decided yet, so no service may get it.
    var awaitsGate = false
    /// What the `RequestGate` has said.
    var fields: ResponseFields?
    var answer: PlainAnswer?
    var translation: (any CallTranslation)?
    /// Bytes of answers that are to become text. Counted in the server's `queuedBytes`.
    var untranslatedBytes = 0
    var bodyLimit: BodyLimit?

    // What the service did.
    var headersSent = false
    /// Nothing will be queued any more.
    var ended = false
    var statusCode = 0
    var statusMessage = ""
    /// Sent with the status.
    var trailers: [(String, String)] = []
    @exclusivity(unchecked) private var uncheckedQueue = OutgoingQueue()
    var queue: OutgoingQueue {
        @inline(__always) _read { yield unsafe uncheckedQueue }
        @inline(__always) _modify { yield unsafe &uncheckedQueue }
    }
    var overHighWater = false
    /// The answer that comes in parts, if it is compressed.
    var gzip: GzipMessage?

    init(slot: Int, generation: UInt64 = 1) {
        self.slot = slot
        self.generation = generation
    }

    /// About what an open stream costs, with its head and its entries in the tables of the server and the service.
    static let bytesEach: Int = 1 << 10

    var handle: StreamHandle { StreamHandle(slot: slot, generation: generation) }
    /// A service has been called for it.
    var isKnownToService: Bool {
        switch kind {
        case .streaming: true
        case .unary, .translatedUnary: isServed
        case .translatedStreaming: isStreaming
        case .plain: remoteClosed && !awaitsGate || isBodyStreamed
        case .free, .head, .refused: false
        }
    }
    /// The name in the connection's certificate is the user of this call. It is not that of a plain request, which a web page can make a browser
    /// send, unless the gate vouches for it. It is never that of a call that a JSON gateway makes for a client of its own (CVE-2018-16886).
    var isOfCertificateOwner: Bool { (!wasPlain || isVouchedFor) && !head.isFromGateway }
    /// Failures have a gRPC status.
    var isCall: Bool { kind == .unary || kind == .streaming || translation != nil || (kind == .refused && head.isGRPC) }

    /// Makes the stream fit for another request. What grew large is given back.
    func recycle() {
        kind = .free
        generation = (generation &+ 1) & StreamHandle.generationMax
        connection = nil
        if !head.encoding.isEmpty { gzip = nil }
        head.removeAll()
        remoteClosed = false
        deadline = nil
        pending.removeAll(keepingCapacity: pending.capacity <= 2 << 10)
        unsafe borrowed = nil
        messageSeen = false
        sweeps = 0
        isServed = false
        isStreaming = false
        isSetAside = false
        if wasPlain { recyclePlain() }
        headersSent = false
        ended = false
        contentLeft = nil
        isQueued = false
        resetCode = nil
        if statusCode != 0 {
            statusCode = 0
            statusMessage = ""
        }
        if !trailers.isEmpty { trailers = [] }
        queue.removeAll()
        overHighWater = false
    }

    private func recyclePlain() {
        wasPlain = false
        isVouchedFor = false
        isBodyStreamed = false
        awaitsGate = false
        fields = nil
        answer = nil
        translation = nil
        bodyLimit = nil
    }

    var queuedBytes: Int { queue.bytes }

    /// Counts `count` more bytes of the body. False when its length is not what the head has told (RFC 9113 §8.1.1).
    @inline(__always)
    func expects(_ count: Int, isLast: Bool) -> Bool {
        guard let left = contentLeft else { return true }
        contentLeft = left - count
        return isLast ? left == count : left >= count
    }
}
