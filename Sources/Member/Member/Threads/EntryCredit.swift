import EtcdBase
import Raft
import Synchronization

/// Flow control for the leader's entries, between the peer thread and the replica. Both count the bytes since the start. While the peer thread has
/// passed on more than the replica has allowed, it reads no appends, and TCP makes the leader wait.
final class EntryCredit: Sendable {
    private let allowedBytes: Atomic<Int> = .init(.max)
    private let isAwaited: Atomic<Bool> = .init(false)

    /// Counts as `RaftNode.backlogBytes` does.
    static func bytes(of messages: [Message]) -> Int {
        var sum = 0
        for message in messages.indices where messages[message].kind == .append {
            for entry in messages[message].entries.indices { sum += messages[message].entries[entry].data.count + MemoryLayout<Entry>.stride }
        }
        return sum
    }

    /// For the peer thread. If this returns true, `allow` later asks for that thread to be woken.
    func isUsedUp(by passedBytes: Int) -> Bool {
        guard passedBytes >= allowedBytes.load(ordering: .relaxed) else { return false }
        isAwaited.store(true, ordering: .sequentiallyConsistent)
        return passedBytes >= allowedBytes.load(ordering: .sequentiallyConsistent)
    }

    /// For the replica, after each turn. Returns whether the peer thread has to be woken.
    func allow(_ room: Int, after takenBytes: Int) -> Bool {
        guard takenBytes + room != allowedBytes.load(ordering: .relaxed) else { return false }
        allowedBytes.store(takenBytes + room, ordering: .sequentiallyConsistent)
        return room > 0 && isAwaited.load(ordering: .sequentiallyConsistent) && isAwaited.exchange(false, ordering: .sequentiallyConsistent)
    }
}
