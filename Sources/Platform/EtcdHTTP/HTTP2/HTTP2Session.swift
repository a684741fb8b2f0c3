import EtcdBase
import EtcdSystem

/// HTTP/2 on one connection, seen from the server (RFC 9113).
///
/// Decides what a client may do: which frames and requests are valid, how much of them is kept, how often it may ping, reset and change settings.
/// `HTTP2Session+Frames` takes its bytes apart, `+Requests` its header blocks, `+Input` the messages of gRPC, and `+Output` writes the answers.
/// Loop's thread.
@safe
final class HTTP2Session {
    // Strong, because unowned references cost a count on each use; the cycle ends when the connection closes.
    let connection: Connection
    let server: HTTPServer

    // MARK: What the client sends

    /// The beginning of a frame, or of the preface, whose end has not come.
    @exclusivity(unchecked) private var uncheckedPartial = ByteBuffer()
    var partial: ByteBuffer {
        @inline(__always) _read { yield unsafe uncheckedPartial }
        @inline(__always) _modify { yield unsafe &uncheckedPartial }
    }
    @exclusivity(unchecked) private var uncheckedDecoder = HPACKDecoder()
    var decoder: HPACKDecoder {
        @inline(__always) _read { yield unsafe uncheckedDecoder }
        @inline(__always) _modify { yield unsafe &uncheckedDecoder }
    }
    @exclusivity(unchecked) private var uncheckedLastCallHead = LastCallHead()
    var lastCallHead: LastCallHead {
        @inline(__always) _read { yield unsafe uncheckedLastCallHead }
        @inline(__always) _modify { yield unsafe &uncheckedLastCallHead }
    }
    /// A header block whose end comes in another frame, and what has come of it.
    var openBlock: OpenHeaderBlock?
    var block = ByteBuffer()
    /// What the server has counted of both.
    var countedBytes = 0
    var hasPreface = false
    /// The client's first SETTINGS came.
    var isEstablished = false
    /// The client knows the server's settings.
    var isAcknowledged = false
    /// How much the client may send on a new stream.
    var requestWindow: Int = HTTP2Session.windowBytes
    /// The value of `requestWindow` in the settings that the client has not acknowledged yet.
    var announcedWindow: Int?
    /// The highest stream that the client has begun.
    var lastStream: Int32 = 0
    /// The highest stream that ended before the client knew. What still comes for such streams is no mistake.
    var lastAbandoned: Int32 = 0
    /// How much more the client may send on all streams together.
    var receiveWindow = HTTP2Session.windowBytes
    /// When `confirmUpload` may send its next frame. The distant future while no request is incomplete.
    var nextConfirmationAt: Instant = .distantFuture
    /// Streams with `borrowed` set; copied out before the read buffer is reused.
    @exclusivity(unchecked) private var uncheckedBorrowers = [ServerStream]()
    var borrowers: [ServerStream] {
        @inline(__always) _read { yield unsafe uncheckedBorrowers }
        @inline(__always) _modify { yield unsafe &uncheckedBorrowers }
    }
    /// Calls whose clients wait until memory for a long message is reserved.
    var waitingForMemory = Queue<StreamHandle>()

    @exclusivity(unchecked) private var uncheckedStreams = OpenStreams()
    var streams: OpenStreams {
        @inline(__always) _read { yield unsafe uncheckedStreams }
        @inline(__always) _modify { yield unsafe &uncheckedStreams }
    }

    /// The client's bytes are being dealt with: streams must not end before that is done.
    var isReceiving = false

    // MARK: What the client gets

    @exclusivity(unchecked) private var uncheckedEncoder = HPACKEncoder()
    var encoder: HPACKEncoder {
        @inline(__always) _read { yield unsafe uncheckedEncoder }
        @inline(__always) _modify { yield unsafe &uncheckedEncoder }
    }
    /// Frames that wait for the next flush. They never change their order, on which the client's HPACK table depends.
    @exclusivity(unchecked) private var uncheckedWaiting = ByteBuffer()
    var waiting: ByteBuffer {
        @inline(__always) _read { yield unsafe uncheckedWaiting }
        @inline(__always) _modify { yield unsafe &uncheckedWaiting }
    }
    /// Streams that have something to send, in the order of their turns.
    @exclusivity(unchecked) private var uncheckedReady = Queue<StreamHandle>()
    var ready: Queue<StreamHandle> {
        @inline(__always) _read { yield unsafe uncheckedReady }
        @inline(__always) _modify { yield unsafe &uncheckedReady }
    }
    /// Streams that the connection's window alone holds back.
    var heldBack = Queue<StreamHandle>()
    /// Streams in the middle of long answers, which are in neither of those two.
    @exclusivity(unchecked) private var uncheckedBulk = Queue<StreamHandle>()
    var bulk: Queue<StreamHandle> {
        @inline(__always) _read { yield unsafe uncheckedBulk }
        @inline(__always) _modify { yield unsafe &uncheckedBulk }
    }
    /// What other streams have sent since the last frame of one of them.
    var passedBytes = 0
    /// The connection has carried a long answer, and a message of a call whose client may still send.
    var (hasSentBulk, hasSentToOpenCall) = (false, false)
    /// How much the client takes on all streams together, and on a new one.
    var sendWindow = HTTP2Session.windowBytes
    var streamSendWindow = HTTP2Session.windowBytes

    // MARK: Time and abuse

    private let begunAt: Instant
    private var lastPingAt = Instant(nanoseconds: .min)
    private var pingStrikes = 0
    /// Set when headers or data are sent: the next ping is free.
    var pingIsFree = false
    private var settingsFrames = 0
    private var settingsSince = Instant(nanoseconds: .min)
    private var mistakesLeft: UInt64
    private var mistakesSince: Instant

    // Our own pings.
    var pingSentAt: Instant?
    private var queuedPing = QueuedPing(position: 0)
    /// GOAWAY was announced; the final one follows when this ping comes back.
    private var drainPing = false
    private(set) var isDraining = false
    var isClientLeaving = false
    /// Nothing more is read or served.
    private(set) var isOver = false

    /// RFC 9113 §6.9.2
    static let windowBytes = 65_535
    private static let drainPayload = UInt64(0x6472_6169_6E00_0000)
    private static let keepalivePayload = UInt64(0x616C_6976_6500_0000)

    init(connection: Connection, server: HTTPServer) {
        self.connection = connection
        self.server = server
        begunAt = server.loop.now
        mistakesLeft = server.limits.resetBurst
        mistakesSince = begunAt
        sendSettings()
    }

    private func sendSettings() {
        let limits = server.limits
        // httpx opens one stream at a time until it is told how many it may open, also where there is no bound. Clients in Java take more than 2³¹ − 1 for a
        // negative number, and wait for ever.
        let settings: [(id: UInt8, value: UInt32)] = [
            (3, min(limits.concurrentStreamsMax, UInt32(Int32.max))), (4, UInt32(server.announcedWindowBytes)), (6, UInt32(limits.headerBytesMax)),
        ]
        announcedWindow = server.announcedWindowBytes
        send(settings: settings)
        openConnectionWindow()
    }

    func send(settings: [(id: UInt8, value: UInt32)]) {
        waiting.append(frame: .settings, stream: 0, count: 6 * settings.count)
        for (id, value) in settings {
            waiting.append(0)
            waiting.append(id)
            waiting.append(bigEndian: value)
        }
    }

    // MARK: Streams

    func stream(_ id: Int32) -> ServerStream? { streams.find(id, in: server.streams) }

    func add(_ stream: ServerStream) {
        stream.sendWindow = streamSendWindow
        stream.receiveWindow = requestWindow
        streams.add(stream, in: server.streams)
    }

    func close(_ stream: ServerStream) {
        streams.remove(stream, in: server.streams)
        server.close(stream)
    }

    var openStreams: Int { streams.count }

    /// A service has one of its requests. Only some are looked at.
    var isServed: Bool { streams.first(16, in: server.streams).contains { $0.isKnownToService && !$0.ended } }

    /// The connection is gone: every open stream ends.
    func closeAllStreams() {
        isOver = true
        for stream in streams.first(openStreams, in: server.streams) { close(stream) }
        server.countUnfinished(-countedBytes, of: connection)
        countedBytes = 0
    }

    // MARK: Pings, settings, GOAWAY

    func pingReceived(isAck: Bool, payload: UInt64) throws(HTTP2Failure) {
        guard isAck else {
            waiting.append(frame: .ping, flags: FrameFlag.ack, stream: 0, count: 8)
            waiting.append(bigEndian: payload)
            return try judgePing()
        }
        pingSentAt = nil
        if drainPing, payload == Self.drainPayload {
            drainPing = false
            goAway(.noError, "", last: lastStream)
        }
    }

    /// grpc-go: a ping is a strike when it comes sooner than the minimum time after the last one, unless we sent headers or data in
    /// between. More than two strikes end the connection. Unlike in etcd, the same rate is permitted without open streams.
    ///
    /// On a port with TLS that also serves plain requests, etcd leaves HTTP/2 to Go's net/http, which has no such rule. There only a flood
    /// ends the connection.
    private func judgePing() throws(HTTP2Failure) {
        let now = server.loop.now
        defer { lastPingAt = now }
        if pingIsFree {
            pingIsFree = false
            pingStrikes = 0
            return
        }
        if connection.isSecure, connection.traffic != .grpc { return try judgeMistake() }
        guard lastPingAt + server.limits.keepaliveMinTime > now else { return }
        pingStrikes += 1
        if pingStrikes > 2 { terminate(HTTP2Failure(.enhanceYourCalm, "too_many_pings")) }
    }

    func judgeSettings() throws(HTTP2Failure) {
        let now = server.loop.now
        if !isEstablished {
            isEstablished = true
            connection.arm()
        }
        if now - settingsSince > .seconds(10) {
            settingsSince = now
            settingsFrames = 0
        }
        settingsFrames += 1
        if settingsFrames > server.limits.settingsFramesMax { throw HTTP2Failure(.enhanceYourCalm, "too many settings") }
    }

    /// Counts what costs a client next to nothing and the server some work: streams that end by a reset, whether the client sends it or has the server
    /// send it by a mistake (CVE-2023-44487, CVE-2025-8671), and frames without any effect.
    func judgeMistake(count: UInt64 = 1) throws(HTTP2Failure) {
        let now = server.loop.now
        let limits = server.limits
        let earned = UInt64(max(0, (now - mistakesSince).milliseconds)) * limits.resetsPerSecond / 1000
        if earned > 0 {
            mistakesLeft = min(limits.resetBurst, mistakesLeft + earned)
            mistakesSince = now
        }
        guard mistakesLeft >= count else { throw HTTP2Failure(.enhanceYourCalm, "too many resets, changes of windows or frames without effect") }
        mistakesLeft -= count
    }

    /// When `checkTime` has something to do.
    var deadline: Instant { min(silenceDeadline, memoryDeadline) }

    private var silenceDeadline: Instant {
        let limits = server.limits
        if !isEstablished { return begunAt + limits.headTimeout + connection.allowance }
        if let openBlock { return openBlock.begunAt + limits.headTimeout + connection.allowance }
        if let pingSentAt { return pingSentAt + limits.keepaliveTimeout }
        return connection.lastReadAt + limits.keepaliveInterval
    }

    /// Pings a silent client; closes one that does not answer, or whose preface or header block does not come.
    func checkTime(now: Instant) {
        if memoryDeadline <= now { refuseWaiting() }
        if let sentAt = pingSentAt, silenceDeadline <= now, let statistics = connection.statistics {
            pingSentAt = max(sentAt, queuedPing.lastAdvance(statistics, now: now))
        }
        guard silenceDeadline <= now else { return }
        if isEstablished, openBlock == nil, pingSentAt == nil { sendPing(now: now) } else { connection.closeLate() }
    }

    private func sendPing(now: Instant) {
        pingSentAt = now
        queuedPing = QueuedPing(position: connection.outputEnd)
        waiting.append(frame: .ping, stream: 0, count: 8)
        waiting.append(bigEndian: Self.keepalivePayload)
        connection.needsFlush()
    }

    /// Running calls go on.
    private func goAway(_ code: HTTP2ErrorCode, _ text: String, last: Int32) {
        waiting.append(frame: .goAway, stream: 0, count: 8 + text.utf8.count)
        waiting.append(bigEndian: UInt32(bitPattern: last))
        waiting.append(bigEndian: code.rawValue)
        waiting.append(text)
        connection.needsFlush()
    }

    /// Sends GOAWAY and closes when it is written.
    func terminate(_ failure: HTTP2Failure) {
        guard !isOver else { return }
        isOver = true
        goAway(failure.code, failure.text, last: lastStream)
        connection.closeAfterFlush = true
    }

    /// Asks the client for no more calls. Calls that are on their way still count: the last stream is named when the ping that follows
    /// the notice comes back (RFC 9113 §6.8).
    func beginDrain() {
        guard !isDraining else { return }
        isDraining = true
        drainPing = true
        goAway(.noError, "", last: .max)
        waiting.append(frame: .ping, stream: 0, count: 8)
        waiting.append(bigEndian: Self.drainPayload)
    }

    /// The last stream is named: later ones are refused.
    var hasNamedLast: Bool { isDraining && !drainPing }

    /// There is nothing to send, and nobody waits for memory.
    var isAtRest: Bool { waiting.isEmpty && ready.isEmpty && waitingForMemory.isEmpty && !isFinished }

    /// No calls are open, none will come, and all that they were answered has left.
    var isFinished: Bool { openStreams == 0 && waiting.isEmpty && (isClientLeaving || hasNamedLast) }
}
