import EtcdSystem
import Peer
import Replica

// These are the sizes of the member's own buffers. What clients may hold is decided by `MemoryBudget`.

extension ReplicaConfiguration {
    /// Lowers the bounds to their parts of `memory`. None of them changes what an entry does, so that members with different limits stay equal.
    package mutating func fit(to memory: MemoryLimit) {
        // Reads wait for room instead (`AnswerBacklog`): nobody is refused for what others have left unread.
        answerBytesMax = .max
        answerBytesPerTurn = min(memory.bytes / 64, 128 << 20)
        freeMemory = MemoryBudget(memory, messageBytes: maxRequestBytes).freeMemory
        overlayBytesMax = memory.bytes / 24
        guard !memory.isAmple else { return }
        let requests = 4 * maxRequestBytes
        logBytesMax = memory.bound(logBytesMax, part: 16, atLeast: requests)
        catchUpBytes = memory.bound(catchUpBytes, part: 16, atLeast: requests)
        catchUpBytesMax = memory.bound(catchUpBytesMax, part: 4, atLeast: requests)
        uncommittedBytesMax = memory.bound(uncommittedBytesMax, part: 8, atLeast: 2 * requests)
        inflightBytesMax = memory.bound(inflightBytesMax, part: 3, atLeast: 2 * maxRequestBytes)
        backlogBytes = memory.bound(backlogBytes, part: 32, atLeast: 2 << 20)
        appliedBytesMax = memory.bound(appliedBytesMax, part: 32)
        answerBytesInMaking = memory.bound(answerBytesInMaking, part: 32)
        answerBytesAtOnce = memory.bound(answerBytesAtOnce, part: 512, atLeast: 256 << 10)
        answerPartBytes = memory.bound(answerPartBytes, part: 1024, atLeast: 128 << 10)
        watchStreamBytes = memory.bound(watchStreamBytes, part: 1024, atLeast: 128 << 10)
        eventBytesPerTurn = memory.bound(eventBytesPerTurn, part: 128, atLeast: 1 << 20)
        watchersPerSlice = memory.bound(watchersPerSlice, part: 8 << 20, atLeast: 16)
        v2ListingBytesMax = memory.bound(v2ListingBytesMax, part: 8)
    }
}

extension PeerLimits {
    /// `requestBytes`: of the largest entry.
    mutating func fit(to memory: MemoryLimit, requestBytes: Int) {
        streamQueueBytesMax = memory.bound(streamQueueBytesMax, part: 16, atLeast: 4 * requestBytes)
        receiveBufferBytesMax = memory.bound(receiveBufferBytesMax, part: 8, atLeast: 8 * requestBytes)
    }
}
