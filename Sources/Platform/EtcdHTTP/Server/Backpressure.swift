import EtcdBase
import EtcdSystem

/// The connections of one server that wait for memory, and what the running transfers have been granted. Loop's thread.
///
/// A long request waits before it is received, and again before the service gets it. A long response waits before it is written. Short requests
/// and responses, such as those of health checks, never wait here. `HTTPServer+Backpressure` decides when there is room.
final class Backpressure {
    /// What a connection waits for.
    struct Wait: OptionSet {
        let rawValue: UInt8

        static let receiving: Wait = .init(rawValue: 1)
        static let serving: Wait = .init(rawValue: 2)
        static let writing: Wait = .init(rawValue: 4)
    }

    /// A long message that the service has not answered yet.
    struct LongCall {
        fileprivate let bytes: Int
        fileprivate let round: Int
    }

    var gauge: MemoryGauge
    /// The queues of `Wait.receiving`, by the logarithm of the message's size, so that short messages pass long ones.
    var receivers: [Queue<(connection: Connection, bytes: Int)>] = .init(repeating: .init(), count: Int.bitWidth + 1)
    var callers: Queue<Connection> = .init()
    var writers: Queue<Connection> = .init()
    /// The entries of all three kinds of queue.
    var waitingCount: Int = 0
    var waitingReceivers: Int = 0
    /// The connection whose turn has come. It passes those that still wait.
    var admitted: Connection?
    /// The connection that last began long output although there was no room, and the end of its turn.
    var soleWriter: (connection: Connection, end: Instant)?
    /// The sum of `Connection.countedReservation`.
    var reservedBytes: Int = 0
    /// Stalled clients are disconnected until then, also if less memory is in use for a moment.
    var shortageEnd: Instant = .init(nanoseconds: .min)
    /// The server does not look for clients to disconnect before then.
    var nextRelief: Instant = .init(nanoseconds: .min)
    /// New connections that may take the memory of those that were closed for them.
    var freedPlaces: Int = 0

    private(set) var servedBytes: Int = 0
    private var round: Int = 0
    private var roundEnd: Instant = .init(nanoseconds: .min)

    init(_ budget: MemoryBudget) { gauge = MemoryGauge(budget) }

    static func sizeClass(of bytes: Int) -> Int { Int.bitWidth - bytes.leadingZeroBitCount }

    func beginLongCall(bytes: Int, now: Instant) -> LongCall {
        if servedBytes == 0 { roundEnd = now + .seconds(1) }
        servedBytes += bytes
        return LongCall(bytes: bytes, round: round)
    }

    func end(_ call: LongCall) {
        if call.round == round { servedBytes -= call.bytes }
    }

    /// Calls count for at most a second. Otherwise calls that wait for a lock, a rate limit or their own client would stop all other long calls.
    func forgetSlowCalls(now: Instant) {
        guard roundEnd <= now else { return }
        round += 1
        servedBytes = 0
    }

    func removeAll() {
        for size in receivers.indices { receivers[size].removeAll() }
        callers.removeAll()
        writers.removeAll()
        soleWriter = nil
        (waitingCount, waitingReceivers) = (0, 0)
    }
}
