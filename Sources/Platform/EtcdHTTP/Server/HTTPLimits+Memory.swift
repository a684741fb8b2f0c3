import EtcdPlatform

extension HTTPLimits {
    /// Lowers the bounds to their parts of `memory` (docs/reference/resources.md). To be called when the size of messages is set: several always fit.
    package mutating func fit(to memory: MemoryLimit) {
        guard !memory.isAmple else { return }
        scarceMemory = memory
        let messages = 4 * max(messageBytesMax, bodyBytesMax)
        outputBytesMax = memory.bound(outputBytesMax, part: 8, atLeast: messages)
        keptBytesMax = memory.bound(keptBytesMax, part: 10, atLeast: messages)
        receiveBufferBytesMax = memory.bound(receiveBufferBytesMax, part: 16, atLeast: messages)
        streamsMax = memory.bound(streamsMax, part: 16 << 10, atLeast: 1024)
        connectionsMax = memory.bound(connectionsMax, part: 192 << 10, atLeast: 64)

        connectionAnswerBytesMax = memory.bound(connectionAnswerBytesMax, part: 4, atLeast: messages)
        connectionOutputBytesMax = memory.bound(connectionOutputBytesMax, part: 16)
        connectionServedBytesMax = memory.bound(connectionServedBytesMax, part: 256)
        translatedAnswerBytesMax = memory.bound(translatedAnswerBytesMax, part: 16, atLeast: messages)
        translatedAnswerTextBytesMax = memory.bound(translatedAnswerTextBytesMax, part: 8, atLeast: 2 * messages)
        streamHighWater = memory.bound(streamHighWater, part: 2048, atLeast: 64 << 10)
        streamLowWater = min(streamLowWater, streamHighWater / 4)
        spareRequestBytesMax = 1 << 10
    }
}
