import EtcdBase
import EtcdSystem
import Glibc

/// What moves on one client connection, and how long its round trips take. This distinguishes a slow link from a silent server.
///
/// It combines two sources. HTTP/2 frames come from the server's process, also through a TCP relay. The kernel's counters show what no frame does:
/// an upload that drains, and packets of an incomplete TLS record. The kernel is asked only while an answer is late. Loop's thread.
final class ConnectionProgress {
    /// Follows one request through the socket's buffer.
    struct Delivery {
        /// The position of the request's last byte among the bytes that the connection sends.
        var end: Int = 0
        /// When the request was last found undelivered.
        fileprivate var pendingAt: Instant?
    }

    /// The bytes that the socket has taken.
    var writtenBytes: Int = 0
    /// When the last frame arrived that belongs to a call or opens a window.
    var frameAt: Instant = longAgo
    /// The server's process reports that it is reading a slow upload, by opening the connection's window one byte at a time.
    var confirmsUploads: Bool = false
    /// When data last arrived so slowly that any answer may be queued behind it.
    private(set) var backlogAt: Instant = longAgo
    /// The start of the latest call whose answer has begun. The server has received everything that was sent before.
    private(set) var answeredThrough: Instant = longAgo

    private var kernel: TCPStatistics?
    private var sampledAt: Instant = longAgo
    private var hasReadSinceSample: Bool = false
    private var deliveredBytes: Int = 0
    /// The value of `deliveredBytes` when the server last sent something.
    private var confirmedBytes: Int = 0
    private var deliveredAt: Instant = longAgo
    /// An upper limit of the round trip that also covers the path behind a relay.
    private var fastestAnswer: Interval?
    private var lastProbe: (silence: Interval, answeredAt: Instant) = (.zero, longAgo)
    /// The latest period in which a slow transfer advanced.
    private var transfer: ClosedRange<Instant> = longAgo...longAgo

    static let longAgo: Instant = Instant(nanoseconds: .min)
    /// Every time limit has room for a round trip or a message that takes this long.
    static let promptDelay: Interval = .milliseconds(100)
    /// A server that was frozen answers late too, so an answer proves no longer round trip than this.
    private static let answerDelayMax: Interval = .seconds(5)
    /// How long a late probe or a slow transfer is remembered, and the longest stall that a transfer earns.
    private static let memory: Interval = .seconds(2)
    /// Fewer undelivered bytes are small requests on their way to a distant server.
    private static let transferBytesMin: Int = 4 << 10
    /// A server that confirms uploads does so within two TLS records. Beyond that, only the kernel of a frozen server is taking the data.
    private static let unconfirmedBytesMax: Int = 40 << 10

    // MARK: Observations

    func noteRead() { hasReadSinceSample = true }

    func noteAnswer(toCallAt start: Instant, now: Instant) {
        answeredThrough = max(answeredThrough, start)
        fastestAnswer = min(fastestAnswer ?? Self.answerDelayMax, now - start)
    }

    func noteProbe(answeredAfter silence: Interval, now: Instant) { lastProbe = (min(silence, Self.answerDelayMax), now) }

    func noteBacklog(now: Instant) {
        backlogAt = now
        noteTransfer(now: now)
    }

    private func noteTransfer(now: Instant) {
        transfer = (isTransferring(now: now) ? min(transfer.lowerBound, now) : now)...now
    }

    /// Reads the kernel's counters, at most once in a turn. A closed socket or a Unix socket has none.
    func sample(_ descriptor: Int32, now: Instant) {
        guard now > sampledAt else { return }
        sampledAt = now
        deliveredBytes = writtenBytes
        guard let current = TCPStatistics(descriptor) else { return }
        var undelivered: Int32 = 0
        if current.hasUndeliveredData, unsafe ioctl(descriptor, UInt(TIOCOUTQ), &undelivered) == 0 { deliveredBytes -= Int(undelivered) }
        if hasReadSinceSample { confirmedBytes = deliveredBytes }
        let isUnread: Bool = confirmsUploads && deliveredBytes - confirmedBytes > Self.unconfirmedBytesMax
        if let kernel {
            if current.deliveredPackets != kernel.deliveredPackets, !isUnread { deliveredAt = now }
            if current.receivedPackets != kernel.receivedPackets, !hasReadSinceSample { noteBacklog(now: now) }
        }
        kernel = current
        hasReadSinceSample = false
    }

    // MARK: Conclusions

    /// Returns when the request came closer to the server, if it has since the last look. Data behind the request does not count, because the
    /// kernel of a frozen server acknowledges new requests too.
    func advance(_ delivery: inout Delivery) -> Instant? {
        let hasAdvanced: Bool = delivery.pendingAt.map { deliveredAt > $0 } ?? false
        let isPending: Bool = deliveredBytes < min(delivery.end, writtenBytes)
        delivery.pendingAt = isPending ? sampledAt : nil
        if hasAdvanced, isPending, writtenBytes - deliveredBytes >= Self.transferBytesMin { noteTransfer(now: sampledAt) }
        return hasAdvanced ? deliveredAt : nil
    }

    /// Two round trips, which leaves time for a retransmission. A slow transfer may also stall for half of the time that it has taken.
    func allowance(now: Instant) -> Interval {
        let isProbeRecent: Bool = now < lastProbe.answeredAt + lastProbe.silence.scaled(by: 2) + Self.memory
        let ofKernel: Interval = kernel.map { $0.roundTrip + $0.roundTripVariation } ?? .zero
        let roundTrip: Interval = max(ofKernel, fastestAnswer ?? .zero, isProbeRecent ? lastProbe.silence : .zero)
        let forRoundTrips: Interval = max(.zero, roundTrip - Self.promptDelay).scaled(by: 2)
        let forTransfer: Interval = min(Interval(nanoseconds: (transfer.upperBound - transfer.lowerBound).nanoseconds / 2), Self.memory)
        let isTransferRecent: Bool = now < transfer.upperBound + forRoundTrips + forTransfer + Self.memory
        return isTransferRecent ? forRoundTrips + forTransfer : forRoundTrips
    }

    /// Adds the allowance of another connection's transfer. A connection that competes with that transfer may lose several packets in a row, and
    /// TCP doubles its pause each time. Small requests do not get that time, because they are cheap to send to another member.
    func allowance(now: Instant, sharing shared: Interval) -> Interval {
        let own: Interval = allowance(now: now)
        let whenStarved: Interval = own + shared + min(shared, Self.memory).scaled(by: 6)
        let isUploading: Bool = writtenBytes - deliveredBytes >= Self.transferBytesMin
        let mayBeDownloading: Bool = answeredThrough <= transfer.upperBound && now < transfer.upperBound + whenStarved
        let competes: Bool = isUploading || mayBeDownloading
        return competes ? whenStarved : own + shared
    }

    func isTransferring(now: Instant) -> Bool { now < transfer.upperBound + Self.memory }

    /// For how long data has moved since the start of the latest answered call.
    var queueDelay: Interval { max(.zero, max(frameAt, transfer.upperBound) - answeredThrough) }
}
