import EtcdBase
import EtcdNetwork
import EtcdSystem
import Synchronization

/// Accepts the connections of one listener and spreads them over servers. When these are full, `Occupant` says who makes room for a new one. Pauses
/// when the process or the system has no descriptors left, instead of spinning: further connections then wait in the kernel.
final class Acceptor: EventHandler, TimerHandler {
    let listener: Listener
    private let traffic: Traffic
    private unowned let server: HTTPServer
    /// The servers that take connections, this one's included.
    private let seats: [ServerSeat]
    private var nextSeat = 0
    private var registration = EventLoop.Registration.none
    private var timer = TimerID.none

    /// Connections accepted in one turn. Bounded, so that a flood of them does not starve those that are open, and so that new ones can speak
    /// before they are many enough to lose their places to each other.
    private let countMax: Int

    init(_ listener: Listener, _ traffic: Traffic, _ server: HTTPServer, seats: [ServerSeat]) throws(SystemError) {
        countMax = min(64, max(1, server.limits.connectionsMax / 8))
        self.listener = listener
        self.traffic = traffic
        self.seats = seats
        self.server = server
        registration = try server.loop.register(listener.descriptor, [.readable, .exclusive], self)
    }

    func ready(_ readiness: Readiness) {
        for _ in 0..<countMax {
            // The other servers may have all places. They accept too.
            guard server.hasRoom || server.connectionCount > 0 else { return pause() }
            switch listener.accept() {
            case .connection(let descriptor):
                // All connections were looked at for one that gets no ordinary place: once a turn is enough.
                switch server.findPlace(for: descriptor) {
                case .ordinary: place(descriptor)
                case .spare:
                    server.assign(to: server.seat)
                    return server.take(Arrival(descriptor: descriptor, listener: listener, traffic: traffic), .spare)
                case nil: return
                }
            case .none: return
            case .exhausted:
                let reason = "no descriptor is left for new connections; they wait until one is free: raise the limit of open files (ulimit -n)"
                server.delegate?.refused(RefusedConnection(address: "", reason: reason))
                return pause()
            }
        }
    }

    /// Gives the connection to the server with the fewest; among equals they take turns.
    private func place(_ descriptor: Int32) {
        var chosen = seats[nextSeat]
        for offset in 1..<max(1, seats.count) {
            let seat = seats[(nextSeat + offset) % seats.count]
            if seat.connections.load(ordering: .relaxed) < chosen.connections.load(ordering: .relaxed) { chosen = seat }
        }
        nextSeat = (nextSeat + 1) % seats.count
        server.assign(to: chosen)
        let arrival = Arrival(descriptor: descriptor, listener: listener, traffic: traffic)
        if chosen === server.seat { server.take(arrival) } else { chosen.arrivals.post(arrival) }
    }

    private func pause() {
        server.loop.unregister(registration, listener.descriptor)
        registration = .none
        timer = server.loop.schedule(server.loop.now + server.limits.acceptPause, self)
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        guard let again = try? server.loop.register(listener.descriptor, [.readable, .exclusive], self) else { return pause() }
        registration = again
    }

    func cancel() {
        server.loop.cancel(timer)
        server.loop.unregister(registration, listener.descriptor)
    }
}
