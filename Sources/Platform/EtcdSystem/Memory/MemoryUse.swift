import Synchronization

/// The memory that counts against the limit of the process, and that the kernel cannot reclaim.
package struct MemoryUse: Sendable {
    package var totalBytes: Int
    /// The part that is in the kernel's buffers for this process's sockets. It is zero unless a control group is charged for them.
    package var socketBytes: Int

    package init(totalBytes: Int, socketBytes: Int = 0) {
        self.totalBytes = totalBytes
        self.socketBytes = socketBytes
    }

    /// The kernel's objects for an open socket: its TCP state, inode, file and epoll entry.
    private static let bytesPerSocket: Int = 4 << 10
    private static let sockets: Mutex<OwnSockets> = .init(OwnSockets())

    /// Costs three system calls, and about five more in a control group. Returns nil without /proc. Also brings `MemoryLimit.ofProcess` up to date.
    package static func ofProcess() -> MemoryUse? {
        CurrentLimit.refresh()
        let privateBytes: Int = PrivateMemory.bytes()
        guard privateBytes > 0 else { return nil }
        let socketBytes: Int = ownSocketBytes()
        let kernelBytes: Int = ClientSockets.count * bytesPerSocket + socketBytes + FilesInMemory.bytes()
        return MemoryUse(totalBytes: privateBytes + kernelBytes, socketBytes: socketBytes)
    }

    private static func ownSocketBytes() -> Int {
        guard let groupBytes = CurrentLimit.socketAccount?.bytes(ControlGroup.ofProcess) else { return 0 }
        // A quarter of what clients may always hold, so that the error cannot make anyone wait.
        let toleranceBytes: Int = min(CurrentLimit.bytes / 32, 128 << 20)
        return sockets.withLock { $0.bytes(of: groupBytes, toleranceBytes: toleranceBytes, now: Clock.now, count: OwnSockets.countInProcess) }
    }
}

/// Counts the sockets that all listeners of the process have open for their clients. Any thread may use it.
package enum ClientSockets {
    private static let open: Atomic<Int> = .init(0)

    package static var count: Int { open.load(ordering: .relaxed) }

    package static func add(_ count: Int) { open.wrappingAdd(count, ordering: .relaxed) }
}
