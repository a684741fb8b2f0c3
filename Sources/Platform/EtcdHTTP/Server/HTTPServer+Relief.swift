import EtcdBase
import EtcdSystem

/// Disconnects clients when waiting is not enough. `Holder` says which connections go first.
///
/// With a `MemoryBudget`, there are three reasons, and each ends when clients hold no more than they are guaranteed:
///
/// 1. Memory is short or a supply is above its bound, and the client is stalled (`TransferPace`).
/// 2. A supply is above its bound, and one connection alone holds a large part of it.
/// 3. Memory is exhausted.
///
/// Without a budget, a supply that is above its bound is reason enough.
extension HTTPServer {
    static let reviewTag: UInt64 = .max - 2
    private static var reviewInterval: Interval { .milliseconds(200) }
    private static let boundedSupplies: [SharedSupply] = [.streams, .unreadBytes, .unfinishedBytes, .keptBytes]

    /// What clients hold for as long as they like: open streams, and the keys of watches.
    var lastingBytes: Int { rememberedBytes + openStreams * ServerStream.bytesEach }
    /// Requests and responses on their way.
    private var transitBytes: Int { unreadBytes + unfinishedBytes + socketBytes }

    /// The data of the service nearly fills the memory. No disconnection would help, so the service must not accept more data.
    package var isMemoryFull: Bool { isMemoryShort && isStillFull() }

    private func isStillFull() -> Bool {
        guard let backpressure else { return false }
        let budget: MemoryBudget = backpressure.gauge.budget
        var isFull: Bool {
            let usedBytes: Int = backpressure.gauge.use.totalBytes
            return usedBytes > budget.fullBytes && usedBytes - transitBytes > budget.disconnectionBytes
        }
        guard isFull else { return false }
        returnFreedMemory()
        return isFull
    }

    private func used(_ supply: SharedSupply) -> Int {
        switch supply {
        case .connections: group.used(.connections)
        case .streams: openStreams
        case .unreadBytes: unreadBytes + socketBytes
        case .unfinishedBytes: unfinishedBytes
        case .keptBytes: rememberedBytes
        }
    }

    @inline(__always)
    private var isAboveBound: Bool {
        openStreams > limits.bound(of: .streams) || unreadBytes > limits.bound(of: .unreadBytes)
            || unfinishedBytes > limits.bound(of: .unfinishedBytes) || rememberedBytes > limits.bound(of: .keptBytes)
    }

    /// At the end of each turn.
    @inline(__always)
    func relieve() {
        if nextMeasurement <= loop.now { measureMemory() }
        guard let backpressure else { return isAboveBound ? enforceBounds() : () }
        if inputBytes > 0 { announceRequestWindow() }
        let isCalm: Bool = backpressure.shortageEnd <= loop.now && backpressure.waitingCount == 0 && !holdsAnswersBack && !isAboveBound
        if !isCalm { followBudget(backpressure) }
    }

    private func enforceBounds() {
        for supply in Self.boundedSupplies where used(supply) > limits.bound(of: supply) {
            disconnectLargest(of: supply, excess: used(supply) - limits.bound(of: supply), for: .fixed)
        }
    }

    private func followBudget(_ backpressure: Backpressure) {
        relieveAtOnce()
        let hasLoad: Bool = backpressure.waitingCount > 0 || isAboveBound || transitBytes > backpressure.gauge.budget.guaranteedBytes / 2
        if hasLoad, nextReview <= loop.now { review(backpressure) }
        if backpressure.waitingCount > 0 { admitWaiting(backpressure) }
        if hasTooMuchUnread != holdsAnswersBack {
            holdsAnswersBack.toggle()
            if !holdsAnswersBack, waitingCalls > 0 { resumeWaitingCalls() }
            // The service looks at the beginning of a turn.
            loop.waker.wake()
        }
        guard hasLoad || holdsAnswersBack, reviewTimer.isNone else { return }
        reviewTimer = loop.schedule(loop.now + Self.reviewInterval, self, tag: Self.reviewTag)
    }

    private func resumeWaitingCalls() {
        for case let connection? in connections where !connection.pacing.isEmpty { connection.needsFlush() }
    }

    /// Looks at all connections, so it runs only a few times in a second.
    private func review(_ backpressure: Backpressure) {
        nextReview = loop.now + Self.reviewInterval
        if isMemoryShort, holdsAnswersBack || backpressure.waitingCount > 0 { returnFreedMemory() }
        for case let connection? in connections {
            if connection.reservedBytes > 0 { countReservations(of: connection) }
            connection.updatePace()
        }
        let budget: MemoryBudget = backpressure.gauge.budget
        let isShort: Bool = loop.now < backpressure.shortageEnd
        for supply in Self.boundedSupplies {
            let bound: Int = limits.bound(of: supply)
            if used(supply) > bound { disconnect(of: supply, excess: used(supply) - bound, for: .fixed) { $0.isLarge(bound: bound) } }
            guard supply == .unreadBytes || supply == .unfinishedBytes else { continue }
            let allowed: Int = isShort ? min(bound, budget.guaranteedBytes / (supply == .unreadBytes ? 1 : 2)) : bound
            if used(supply) > allowed { disconnectStalled(of: supply, excess: used(supply) - allowed, for: isShort ? .memory(budget.limit) : .fixed) }
        }
        // A server whose clients are all silent has no turns.
        group.wakeServers(besides: seat)
    }

    /// Disconnects the clients that hold the most if the memory is exhausted. A service that makes output for many clients in one go calls this
    /// before each of them. Not from inside a call of the server.
    package func relieveAtOnce() {
        guard isMemoryShort, let backpressure, backpressure.nextRelief <= loop.now, exhaustion(backpressure) != nil else { return }
        returnFreedMemory()
        measureMemory()
        guard let (supply, excess) = exhaustion(backpressure) else { return }
        let countBefore: Int = connectionCount
        disconnectLargest(of: supply, excess: excess, for: .memory(backpressure.gauge.budget.limit))
        // The memory is held elsewhere. Without a pause, the servers would wake each other without end.
        if connectionCount == countBefore { backpressure.nextRelief = loop.now + .milliseconds(10) }
        measureMemory()
    }

    /// The supply that has exhausted the memory, and how much of it has to be freed.
    private func exhaustion(_ backpressure: Backpressure) -> (supply: SharedSupply, excess: Int)? {
        let gauge: MemoryGauge = backpressure.gauge
        guard gauge.isExhausted else { return nil }
        let budget: MemoryBudget = gauge.budget
        // Backpressure begins at the guaranteed amount, and what is under way then adds to it.
        let transitExcess: Int = min(gauge.excessBytes + gauge.stepBytes, transitBytes - budget.guaranteedBytes / 2 * 3)
        if transitExcess > 0 { return (used(.unreadBytes) >= unfinishedBytes ? .unreadBytes : .unfinishedBytes, transitExcess) }
        let lastingExcess: Int = min(gauge.use.totalBytes - transitBytes - budget.disconnectionBytes, lastingBytes - budget.guaranteedBytes)
        if lastingExcess > 0 {
            let isByStreams: Bool = rememberedBytes < lastingBytes / 2
            return isByStreams ? (.streams, 1 + lastingExcess / ServerStream.bytesEach) : (.keptBytes, lastingExcess)
        }
        // The tables of a connection can grow after it has been accepted.
        let connectionExcess: Int = min(
            (gauge.use.totalBytes - transitBytes - budget.fullBytes) / Connection.bytesEach, used(.connections) - budget.guaranteedConnections)
        return connectionExcess > 0 ? (.connections, connectionExcess) : nil
    }

    func returnFreedMemory() {
        guard let backpressure else { return }
        releaseFreeStreams()
        if backpressure.gauge.returnFreedMemory(now: loop.now) { measureMemory() }
    }

    // MARK: Disconnecting

    /// No server can look at the connections of another. Each frees its part of the excess, unless its clients hold less than the average.
    private func disconnectLargest(of supply: SharedSupply, excess: Int, for limit: ReachedLimit) {
        group.wakeServers(besides: seat)
        let own: Int = ownUse(of: supply) + (supply == .unreadBytes ? socketBytes / group.serverCount : 0)
        guard (own + 1) * group.serverCount > used(supply) else { return }
        disconnect(of: supply, excess: max(1, excess / group.serverCount), for: limit) { _ in true }
        loop.waker.wake()
    }

    private func ownUse(of supply: SharedSupply) -> Int {
        switch supply {
        case .connections: connectionCount
        case .streams: streamCount
        case .unreadBytes: outputBytes
        case .unfinishedBytes: inputBytes
        case .keptBytes: keptBytes
        }
    }

    private func disconnectStalled(of supply: SharedSupply, excess: Int, for limit: ReachedLimit) {
        let (open, holders): ([Connection], [Holder]) = holders(of: supply)
        let count: Int = Holder.stalled(among: holders).count
        guard count > 0 else { return }
        let order: [Int] = Array(Holder.closingOrder(of: holders, bound: limits.guaranteed(of: supply)).prefix(count))
        disconnect(order.map { (open[$0], holders[$0].held) }, supply, excess: excess, for: limit)
    }

    private func disconnect(of supply: SharedSupply, excess: Int, for limit: ReachedLimit, where isChosen: (Holder) -> Bool) {
        let (open, holders): ([Connection], [Holder]) = holders(of: supply)
        guard holders.contains(where: isChosen) else { return }
        let order: [Int] = Holder.closingOrder(of: holders, bound: limits.guaranteed(of: supply)).filter { isChosen(holders[$0]) }
        disconnect(order.map { (open[$0], holders[$0].held) }, supply, excess: excess, for: limit)
    }

    private func disconnect(_ leaving: [(connection: Connection, held: Int)], _ supply: SharedSupply, excess: Int, for limit: ReachedLimit) {
        var left: Int = excess
        for (connection, held) in leaving where left > 0 {
            left -= held
            if !connection.isClosed { disconnect(connection, .heldMost(supply), limit, held: supply == .connections ? nil : held) }
        }
        publish()
    }

    private func holders(of supply: SharedSupply) -> ([Connection], [Holder]) {
        let open: [Connection] = connections.compactMap { $0 }
        let asksKernel: Bool = supply == .unreadBytes && socketBytes > limits.guaranteed(of: supply) / 4
        return (open, open.map { $0.holder(of: supply, withSocketBuffers: asksKernel) })
    }
}
