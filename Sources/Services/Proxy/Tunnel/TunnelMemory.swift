import EtcdBase
import EtcdHTTP
import EtcdSystem

/// Applies the `MemoryBudget` to the gateway's connections: how much is read at a time, whether another connection fits, and which ones are
/// closed when the memory is exhausted. Loop's thread.
final class TunnelMemory {
    private var gauge: MemoryGauge = .init(MemoryBudget(.ofProcess))
    private var bytesUntilMeasurement: Int = 0
    /// New connections that may take the memory of those that were closed for them.
    var freedPlaces: Int = 0
    /// What the sockets of all tunnels have not taken yet.
    var pendingBytes: Int = 0

    /// About what an idle tunnel costs, with the kernel's objects for both sockets.
    private static let bytesPerTunnel: Int = 12 << 10

    var limit: MemoryLimit { gauge.budget.limit }

    /// The gateway has moved so many bytes, or has accepted a connection. Returns true if it has measured the memory use again.
    @discardableResult
    func noteActivity(bytes: Int = 4 * TunnelMemory.bytesPerTunnel, now: Instant) -> Bool {
        bytesUntilMeasurement -= bytes
        guard bytesUntilMeasurement < 0 || gauge.nextMeasurement <= now else { return false }
        measure(now: now)
        return true
    }

    private func measure(now: Instant) {
        gauge.measure(countedBytes: pendingBytes + ClientSockets.count / 2 * Self.bytesPerTunnel, now: now)
        bytesUntilMeasurement = gauge.stepBytes
    }

    /// A side that does not take what was read keeps a copy of it. With many such copies, reads become shorter.
    var readBytesMax: Int {
        guard pendingBytes > gauge.budget.guaranteedBytes / 8 else { return .max }
        return gauge.isShort ? 4 << 10 : 16 << 10
    }

    func hasRoom(besides tunnels: Int, now: Instant) -> Bool {
        guard gauge.isExhausted, tunnels >= gauge.budget.guaranteedConnections / 2, freedPlaces == 0 else { return true }
        if gauge.returnFreedMemory(now: now) { measure(now: now) }
        return !gauge.isExhausted
    }

    /// The bytes that have to be freed by closing tunnels, if any.
    var excessBytes: Int { min(gauge.excessBytes, pendingBytes + gauge.use.socketBytes - gauge.budget.guaranteedBytes) }

    /// The tunnels that hold the most, with what each holds.
    func tunnelsToClose(among open: [Tunnel]) -> [(tunnel: Tunnel, held: Int)] {
        let asksKernel: Bool = gauge.use.socketBytes > 0
        let holders: [Holder] = open.map { Holder(host: ObjectIdentifier($0.host), held: $0.heldBytes(withSocketBuffers: asksKernel)) }
        var left: Int = excessBytes + gauge.stepBytes
        var leaving: [(tunnel: Tunnel, held: Int)] = []
        for position in Holder.closingOrder(of: holders, bound: gauge.budget.guaranteedBytes) where left > 0 {
            left -= holders[position].held
            leaving.append((open[position], holders[position].held))
        }
        return leaving
    }
}
