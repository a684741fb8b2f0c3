import Synchronization

/// The memory that counts against the limit of the process, and that the kernel cannot reclaim.
package struct MemoryUse: Sendable {
    package var totalBytes: Int
    /// The part that is in the kernel's socket buffers. It is zero unless a control group is charged for them.
    package var socketBytes: Int

    package init(totalBytes: Int, socketBytes: Int = 0) {
        self.totalBytes = totalBytes
        self.socketBytes = socketBytes
    }

    /// The kernel's objects for an open socket: its TCP state, inode, file and epoll entry.
    private static let bytesPerSocket: Int = 4 << 10

    /// Costs three system calls, and about five more in a control group. Returns nil without /proc. Also brings `MemoryLimit.ofProcess` up to date.
    package static func ofProcess() -> MemoryUse? {
        CurrentLimit.refresh()
        let privateBytes: Int = PrivateMemory.bytes()
        guard privateBytes > 0 else { return nil }
        let socketBytes: Int = CurrentLimit.socketAccount?.bytes(ControlGroup.ofProcess) ?? 0
        return MemoryUse(totalBytes: privateBytes + ClientSockets.count * bytesPerSocket + socketBytes, socketBytes: socketBytes)
    }
}

/// Counts the sockets that all listeners of the process have open for their clients. Any thread may use it.
package enum ClientSockets {
    private static let open: Atomic<Int> = .init(0)

    package static var count: Int { open.load(ordering: .relaxed) }

    package static func add(_ count: Int) { open.wrappingAdd(count, ordering: .relaxed) }
}
