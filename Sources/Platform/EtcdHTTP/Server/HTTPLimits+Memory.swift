import EtcdSystem

extension HTTPLimits {
    /// Lets the memory that the process really uses decide how much clients may hold, and sizes each connection's buffers for the limit
    /// (docs/reference/resources.md). To be called when the size of messages is set.
    package mutating func fit(to memory: MemoryLimit) {
        let messageBytes: Int = max(messageBytesMax, bodyBytesMax)
        budget = MemoryBudget(memory, messageBytes: messageBytes)
        spareConnections = 16
        self.memory = memory
        guard !memory.isAmple else { return }
        connectionAnswerBytesMax = memory.bound(connectionAnswerBytesMax, part: 4, atLeast: 4 * messageBytes)
        connectionOutputBytesMax = memory.bound(connectionOutputBytesMax, part: 16)
        connectionServedBytesMax = memory.bound(connectionServedBytesMax, part: 256)
        translatedAnswerBytesMax = memory.bound(translatedAnswerBytesMax, part: 8, atLeast: 4 * messageBytes)
        translatedAnswerTextBytesMax = memory.bound(translatedAnswerTextBytesMax, part: 4, atLeast: 8 * messageBytes)
        connectionWindowBytes = Int32(memory.bound(Int(connectionWindowBytes), part: 128, atLeast: 1 << 20))
        streamHighWater = memory.bound(streamHighWater, part: 2048, atLeast: 64 << 10)
        streamLowWater = min(streamLowWater, streamHighWater / 4)
        spareRequestBytesMax = 1 << 10
    }

    /// For listeners that serve only metrics and health. Their bounds are small and fixed, so the load of clients does not affect them.
    package static func forScrapers(connections: Int) -> HTTPLimits {
        let memory: MemoryLimit = .ofProcess
        var limits: HTTPLimits = .init()
        limits.connectionsMax = memory.bound(connections, part: 768 << 10, atLeast: 64)
        limits.bodyBytesMax = 64 << 10
        limits.streamsMax = memory.bound(4096, part: 64 << 10, atLeast: 1024)
        limits.receiveBufferBytesMax = memory.bound(16 << 20, part: 64, atLeast: 4 << 20)
        limits.outputBytesMax = memory.bound(64 << 20, part: 32, atLeast: 8 << 20)
        limits.keptBytesMax = limits.receiveBufferBytesMax
        limits.memory = memory
        return limits
    }

    /// Clients may always hold this much of a supply. More is allowed while the `budget` has room.
    package func guaranteed(of supply: SharedSupply) -> Int {
        switch supply {
        case .connections, .streams: bound(of: supply)
        case .unreadBytes, .unfinishedBytes, .keptBytes: min(bound(of: supply), budget?.guaranteedBytes ?? .max)
        }
    }
}
