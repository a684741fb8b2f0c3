import EtcdBase
import EtcdSystem

/// Every bound and timeout of the servers and connections, in one value (CONTRIBUTING H15).
package struct HTTPLimits: Sendable {
    // MARK: Calls and messages

    /// Largest gRPC message accepted, after decompression too: max-request-bytes + 524288 (limits.tsv, "gRPC receive limit").
    package var messageBytesMax = 1_572_864 + 524_288
    /// Largest body of a plain HTTP request.
    package var bodyBytesMax = 1_572_864 + 524_288
    /// Largest text of a gRPC message that a plain request stands for: base64 makes four bytes of three.
    var translatedBytesMax: Int { messageBytesMax / 3 * 4 + 64 << 10 }
    /// Largest answer of a gRPC call that is translated as a whole, and largest text that is made of it at once. The loop's other clients wait
    /// for the latter.
    package var translatedAnswerBytesMax = 64 << 20
    package var translatedAnswerTextBytesMax = 128 << 20
    /// Longer answers become text in pieces of this size, in turn, and in each turn of the loop for so long.
    package var translatedAtOnceBytes = 64 << 10
    package var translationTimePerTurn = Interval.milliseconds(2)
    /// All header fields of a request, names and values and 32 bytes each (RFC 9113 §6.5.2).
    package var headerBytesMax = 64 << 10
    package var headerFieldsMax = 256
    /// CONTINUATION frames of one header block. Without a bound, a client could send empty ones for ever (CVE-2024-27316).
    package var continuationsMax = 8
    /// Bytes of incomplete requests held by all servers; without a `budget`, a growing request is refused beyond it.
    package var receiveBufferBytesMax = 256 << 20
    /// The same for one connection, whose other requests go on. Less than what has the largest client disconnected.
    var connectionReceiveBytesMax: Int { receiveBufferBytesMax / 8 * 5 }
    /// Bytes of open calls that the servers and their services remember: heads, messages and keys of watches. More than the log takes at a
    /// time, so that large writes are slowed down there before their clients are disconnected here.
    package var keptBytesMax = 384 << 20
    /// Shorter heads and messages are not counted there. Their number is bounded, and counting them would cost each call something.
    static let shortBytes = 1024

    // MARK: Streams and output

    /// --max-concurrent-streams, for each connection.
    package var concurrentStreamsMax = UInt32.max
    /// Streams of all servers; without a `budget`, new ones are refused beyond it.
    package var streamsMax = 1 << 18
    /// A stream with more queued bytes than `streamHighWater` is told to be writable again below `streamLowWater`.
    package var streamHighWater = 512 << 10
    package var streamLowWater = 128 << 10
    /// A connection with more queued output has its unary calls wait. While its socket takes nothing either, it is not read from
    /// until the output falls below half of this.
    package var connectionOutputBytesMax = 64 << 20
    /// Expected size of the answers that the service makes for one connection at a time; further unary calls wait.
    package var connectionServedBytesMax = 16 << 20
    /// A connection with more answers unread gets no more of them: the calls fail. Only answers far larger than expected lead here.
    package var connectionAnswerBytesMax = 256 << 20
    /// Output of all servers that clients have not taken.
    package var outputBytesMax = 768 << 20
    /// Encoded bytes made ahead of what the socket takes.
    package var writeAheadBytes = 64 << 10
    /// What the kernel may hold unsent where long answers and a watch share a connection. What is in flight is not bounded by this.
    var kernelQueueBytesMax: Int32 = 128 << 10

    /// What a client may send of each request before memory for the whole of it is reserved (`HTTP2Session+Windows`).
    package var streamWindowBytes: Int32 = 65_535
    /// Requests that wait for such memory fail when those that have it have not gone on for so long.
    package var reservationPatience = Interval.seconds(10)
    package var connectionWindowBytes: Int32 = 8 << 20
    /// While a request arrives slowly, its client gets a window update this often.
    package var uploadConfirmationInterval: Interval = .milliseconds(100)
    /// Streams that a client may reset, or have reset by its mistakes, and frames without effect: at once, and in each second after that.
    package var resetBurst: UInt64 = 20_000
    package var resetsPerSecond: UInt64 = 2_000
    /// SETTINGS frames that a client may send on one connection in any ten seconds.
    package var settingsFramesMax = 100

    // MARK: Connections

    /// Of all servers; beyond it `Occupant` says who gives up a place for a new one.
    package var connectionsMax = Int.max
    /// The descriptors that this listener shares with the other listeners of the process. Nil: `connectionsMax` of them are its own.
    package var sharedDescriptors: SharedDescriptors?
    /// Further places for newcomers when all connections are being served, so that a health check gets in. The oldest one is reused.
    package var spareConnections: Int = 0
    /// Time that a new connection has for its first request before it is the first to give up its place.
    package var silenceMax = Interval.seconds(1)
    /// For the first complete request head or HTTP/2 preface, and for each HTTP/1 request head from its first byte. A distant client
    /// also gets `TCPStatistics.allowance`.
    package var headTimeout = Interval.seconds(10)
    /// For a request to become complete, or to grow by another `progressBytesMin`. Not for bodies that services take in pieces.
    package var requestTimeout = Interval.seconds(120)
    /// Separates a slow link from a client that trickles bytes to hold memory. It is the size of an HTTP/2 frame and of a TLS record.
    static let progressBytesMin: Int = 16 << 10
    /// Between two pieces of an HTTP/1 request's body.
    package var bodyTimeout = Interval.seconds(60)
    /// An HTTP/1 connection between two requests.
    package var idleTimeout = Interval.seconds(300)
    /// Output waits and the peer takes nothing of it, neither its socket nor, beyond `stalledBytesMax`, its HTTP/2 windows.
    package var writeStallTimeout = Interval.seconds(60)
    /// A connection may hold this much behind shut HTTP/2 windows without end: its program may be busy with a watch event.
    /// More than a watch has on its way.
    package var stalledBytesMax = 4 << 20
    /// How long to stop accepting when the process or the system has no descriptors left.
    package var acceptPause = Interval.milliseconds(100)

    // MARK: HTTP/2 keep-alive

    /// --grpc-keepalive-interval: ping after so much silence.
    package var keepaliveInterval = Interval.seconds(2 * 3600)
    /// --grpc-keepalive-timeout: close when a ping is not answered within it.
    package var keepaliveTimeout = Interval.seconds(20)
    /// --grpc-keepalive-min-time: clients that ping more often are cut off.
    package var keepaliveMinTime = Interval.seconds(5)

    // MARK: Memory

    /// Nil: only the fixed bounds apply, as at the listeners for peers and for metrics.
    package var budget: MemoryBudget?
    /// The limit to which these limits were fitted (`fit`).
    var memory: MemoryLimit?
    /// Nil: it is ample at present, and the sockets of new connections have buffers of their full size.
    package var scarceMemory: MemoryLimit? { memory?.isAmple == false ? memory : nil }
    /// While memory is short, a client is stalled if it moves less than a twentieth of what it holds in this time (`TransferPace`).
    package var shortagePatience = Interval.seconds(3)
    /// A stream keeps a buffer of this size for its next request.
    var spareRequestBytesMax = 64 << 10

    package init() {}

    /// Without a `budget`, the client that holds the most is disconnected above this. Where a request would be refused at a limit, well before
    /// that. With a budget, only clients that are stalled or that alone hold a large part are disconnected.
    @inline(__always)
    func bound(of supply: SharedSupply) -> Int {
        switch supply {
        case .connections: connectionsMax
        case .streams: streamsMax - streamsMax / 4
        case .unreadBytes: outputBytesMax
        case .unfinishedBytes: receiveBufferBytesMax - receiveBufferBytesMax / 4
        case .keptBytes: keptBytesMax
        }
    }
}
