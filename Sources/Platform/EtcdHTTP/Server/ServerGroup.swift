import EtcdSystem
import Synchronization

/// The servers behind one kind of listener, such as that for clients, each on its own loop. Holds what their clients share, and spreads new
/// connections evenly. The listeners for peers and for scrapers have groups of their own: what fills up one leaves the others alone.
///
/// Each server counts for itself and publishes its numbers at the end of its turn. No call touches memory that another thread
/// writes, and a bound may be passed by what one turn adds.
package final class ServerGroup: Sendable {
    let connections = Atomic(0)
    let streams = Atomic(0)
    /// Bytes of answers that clients have not taken.
    let outputBytes = Atomic(0)
    /// Bytes of incomplete requests.
    let inputBytes = Atomic(0)
    /// Bytes that are still to come of those whose memory is reserved.
    let awaitedBytes = Atomic(0)
    /// Bytes that are remembered of open calls.
    let keptBytes = Atomic(0)
    /// TLS connections that have brought no request yet.
    let handshakes: Atomic<Int> = .init(0)
    let hosts = ConnectionHosts()
    let turnedAway = TurnedAwayCounts()
    private let seatCount: Atomic<Int> = .init(0)
    private let seats = Mutex<[ServerSeat]>([])

    package init() {}

    var serverCount: Int { max(1, seatCount.load(ordering: .relaxed)) }

    func add(_ seat: ServerSeat) {
        seats.withLock { $0.append(seat) }
        seatCount.wrappingAdd(1, ordering: .relaxed)
    }

    func remove(_ seat: ServerSeat) {
        seats.withLock { seats in
            seats.removeAll { $0 === seat }
            seatCount.store(seats.count, ordering: .relaxed)
        }
    }

    func wakeServers(besides own: ServerSeat) {
        for seat in seats.withLock({ $0 }) where seat !== own { seat.arrivals.waker.wake() }
    }

    func used(_ supply: SharedSupply) -> Int {
        switch supply {
        case .connections: connections.load(ordering: .relaxed)
        case .streams: streams.load(ordering: .relaxed)
        case .unreadBytes: outputBytes.load(ordering: .relaxed)
        case .unfinishedBytes: inputBytes.load(ordering: .relaxed)
        case .keptBytes: keptBytes.load(ordering: .relaxed)
        }
    }
}

/// One server as the others see it.
package final class ServerSeat: Sendable {
    /// Sockets that another server has accepted for this one.
    let arrivals: Mailbox<Arrival>
    /// Open connections and arrivals.
    let connections = Atomic(0)

    init(_ waker: Waker) { arrivals = Mailbox(waker: waker) }
}

/// What a server uses of the group's bounds.
struct ServerUsage: Equatable {
    var streams = 0
    var outputBytes = 0
    var inputBytes = 0
    var awaitedBytes = 0
    var keptBytes = 0

    /// Brings the group's sums from what was published last to this.
    func publish(to group: ServerGroup, insteadOf last: ServerUsage) {
        ServerUsage.add(streams - last.streams, to: group.streams)
        ServerUsage.add(inputBytes - last.inputBytes, to: group.inputBytes)
        ServerUsage.add(awaitedBytes - last.awaitedBytes, to: group.awaitedBytes)
        ServerUsage.add(outputBytes - last.outputBytes, to: group.outputBytes)
        ServerUsage.add(keptBytes - last.keptBytes, to: group.keptBytes)
    }

    private static func add(_ difference: Int, to sum: borrowing Atomic<Int>) {
        if difference != 0 { sum.wrappingAdd(difference, ordering: .relaxed) }
    }
}
