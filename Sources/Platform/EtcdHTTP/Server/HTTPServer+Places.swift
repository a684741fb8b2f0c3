import CEtcdSystem
import EtcdSystem
import Synchronization

/// Decides whether there is a place for a new connection, and who gives one up if there is none.
extension HTTPServer {
    /// What a TLS handshake may take until it is complete.
    private static var handshakeBytes: Int { 48 << 10 }

    /// There is a place for another connection, whichever server of the group gets it.
    var hasRoom: Bool { reachedLimit == nil }

    private var reachedLimit: ReachedLimit? {
        let count: Int = group.used(.connections)
        guard count < limits.connectionsMax, limits.sharedDescriptors?.hasRoom(beside: count) != false else { return .descriptors }
        guard let backpressure, count >= backpressure.gauge.budget.guaranteedConnections, backpressure.freedPlaces == 0 else { return nil }
        let budget: MemoryBudget = backpressure.gauge.budget
        // Requests and responses on their way have their own allowance, and will be gone soon.
        let passingBytes: Int = min(unreadBytes + unfinishedBytes, budget.guaranteedBytes) + socketBytes
        let expectedBytes: Int = backpressure.gauge.use.totalBytes - passingBytes + group.handshakes.load(ordering: .relaxed) * Self.handshakeBytes
        return expectedBytes > budget.disconnectionBytes ? .memory(budget.limit) : nil
    }

    enum Place {
        case ordinary
        /// One of `HTTPLimits.spareConnections`. This server has to take the connection itself.
        case spare
    }

    /// Finds a place for an accepted socket. Nil: there is none, and the socket has been closed.
    func findPlace(for newcomer: Int32) -> Place? {
        if case .memory = reachedLimit { returnFreedMemory() }
        if let limit = reachedLimit, !makeRoom(for: newcomer, limit) { return takeSparePlace(for: newcomer, limit) }
        if let backpressure, backpressure.freedPlaces > 0 { backpressure.freedPlaces -= 1 }
        return .ordinary
    }

    /// Closes the connections that deserve their places the least. Several if there are many, since all have to be looked at.
    private func makeRoom(for newcomer: Int32, _ limit: ReachedLimit) -> Bool {
        let open: [Connection] = connections.compactMap { $0 }
        let leaving: [Int] = Occupant.leaving(
            open.map(\.occupant), forOneOf: group.hosts.connections(of: Socket.peerAddress(newcomer)) + 1,
            countMax: min(64, max(1, group.used(.connections) / 64)), patience: limits.silenceMax, now: loop.now)
        for position in leaving { disconnect(open[position], .heldMost(.connections), limit) }
        if case .memory = limit { backpressure?.freedPlaces = leaving.count }
        return !leaving.isEmpty
    }

    private func takeSparePlace(for newcomer: Int32, _ limit: ReachedLimit) -> Place? {
        guard limits.spareConnections > 0 else {
            let address: String = Socket.peerAddress(newcomer)?.description ?? ""
            CEtcdSystem.close(newcomer)
            group.turnedAway.add(.heldMost(.connections))
            delegate?.refused(RefusedConnection.withoutPlace(address, limit))
            return nil
        }
        inSparePlaces.removeAll(where: \.isClosed)
        let placesMax: Int = max(4, limits.spareConnections / group.serverCount)
        if inSparePlaces.count >= placesMax { disconnect(inSparePlaces.removeFirst(), .heldMost(.connections), limit) }
        return .spare
    }

    /// Until it ends, the connection of a stream keeps its place whoever comes, and does not count among those of its host.
    package func reservePlace(of stream: StreamHandle) {
        guard let connection = self.stream(stream)?.connection, !connection.isReserved else { return }
        connection.isReserved = true
        group.hosts.leave(connection.host)
    }
}
