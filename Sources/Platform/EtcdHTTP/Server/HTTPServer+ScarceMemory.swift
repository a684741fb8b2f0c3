import EtcdBase
import EtcdPlatform

/// What a server does besides the rules of `SharedSupply` when its bounds were lowered (`HTTPLimits.fit`).
///
/// Such bounds are soon passed by clients that do read: a value of a megabyte for a hundred watchers counts a hundred times, and is in memory once. So
/// nobody is disconnected for a short while if the process uses little. If it uses much, one connection in each turn is too slow.
extension HTTPServer {
    static let patienceTag = UInt64.max - 2

    private func isUseLow(_ memory: MemoryLimit) -> Bool { MemoryLimit.usedBytes + unsentBytes < memory.bytes / 8 * 3 }

    /// Whether clients may go on holding more than the bounds on bytes allow.
    func bearsShortage() -> Bool {
        guard let memory = limits.scarceMemory else { return false }
        if patienceEnd == nil {
            let end = loop.now + limits.shortagePatience
            patienceEnd = end
            // For a turn at that time.
            _ = loop.schedule(end, self, tag: Self.patienceTag)
        }
        return loop.now < patienceEnd ?? loop.now && isUseLow(memory)
    }

    /// What clients have held stays with the thread that allocated it, and the next crowd may need another thread's.
    func returnFreedMemory() {
        guard let memory = limits.scarceMemory, nextMemoryReturn <= loop.now, !isUseLow(memory) else { return }
        nextMemoryReturn = loop.now + .seconds(1)
        MemoryReturn.now()
    }

    /// So much is unread that nothing more may be added. A server whose own clients hold little leaves that to the others.
    private var isFarAboveBound: Bool {
        let bound = limits.outputBytesMax
        return queuedBytes + unsentBytes > bound / 8 && unreadBytes > bound + bound / 4
    }

    var isOutOfMemory: Bool {
        guard let memory = limits.scarceMemory else { return false }
        return isFarAboveBound && !isUseLow(memory)
    }

    /// Closes the connections that have left the most unread, if the memory runs out. For a service that makes output for many clients in one go,
    /// before each of them. Not from inside a call of the server.
    package func relieveAtOnce() {
        guard isOutOfMemory else { return }
        for connection in connections.compactMap({ $0 }).ordered(by: { $0.blame(for: .unreadBytes) > $1.blame(for: .unreadBytes) }) {
            guard isFarAboveBound else { break }
            if !connection.isReserved, !connection.isClosed { disconnect(connection, .heldMost(.unreadBytes)) }
        }
        publish()
    }
}
