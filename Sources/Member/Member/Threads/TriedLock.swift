import EtcdSystem
import Synchronization

/// A lock that most threads only try. If it is taken, that costs neither thread a system call.
struct TriedLock<Value: ~Copyable>: ~Copyable {
    private let value: Mutex<Value>
    /// `Thread.currentID` of the one that holds the lock; 0: none does.
    private let holder = Atomic<UInt>(0)

    init(_ value: consuming sending Value) { self.value = Mutex(value) }

    var isHeldByThisThread: Bool { holder.load(ordering: .relaxed) == Thread.currentID }

    borrowing func withLock<Result>(_ body: (inout Value) -> sending Result) -> sending Result {
        value.withLock { value in
            holder.store(Thread.currentID, ordering: .relaxed)
            defer { holder.store(0, ordering: .relaxed) }
            return body(&value)
        }
    }

    borrowing func withLockIfAvailable<Result>(_ body: (inout Value) -> sending Result) -> sending Result? {
        guard holder.load(ordering: .relaxed) == 0 else { return nil }
        return value.withLockIfAvailable { value in
            holder.store(Thread.currentID, ordering: .relaxed)
            defer { holder.store(0, ordering: .relaxed) }
            return body(&value)
        }
    }
}

extension TriedLock: Sendable where Value: ~Copyable {}
