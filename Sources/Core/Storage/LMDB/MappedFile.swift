import CEtcdSystem
import EtcdBase
import Glibc
import Synchronization

/// Files that are mapped into this process's memory. When the disk cannot read a page of one, or the file was cut off meanwhile, the kernel
/// sends SIGBUS to the thread that reads there.
///
/// A database in use then ends the process with status 1, and with a line that says what happened. While a file is being checked, what cannot
/// be read counts as zeros, and `unreadable` says so afterwards. Any other SIGBUS has the effect that it had without this.
@safe
package struct MappedFile {
    private let slot: Int

    /// What the handler knows of a map. It takes no lock, so that every value is atomic; the end is the last to be set.
    private struct Slot: ~Copyable {
        let start = Atomic<UInt>(0)
        /// 0: the slot is free.
        let end = Atomic<UInt>(0)
        /// An `Unmanaged<LastLine>`. 0: the file is being checked.
        let line = Atomic<UInt>(0)
        /// The first address that could not be read.
        let unreadable = Atomic<UInt>(0)
        /// Of the file, for its `DamageMark`.
        let descriptor = Atomic<Int32>(-1)
    }

    private static let slotCount = 64
    /// Never freed: a signal can come at any time.
    private nonisolated(unsafe) static let slots: UnsafeMutablePointer<Slot> = {
        let slots = UnsafeMutablePointer<Slot>.allocate(capacity: slotCount)
        for index in 0..<slotCount { unsafe (slots + index).initialize(to: Slot()) }
        return unsafe slots
    }()
    /// What SIGBUS did before.
    private nonisolated(unsafe) static let previous = UnsafeMutablePointer<sigaction>.allocate(capacity: 1)
    private static let isHandling = Mutex(false)

    /// Nil when more files are mapped than there are slots: the kernel's way to end the process remains for this one.
    /// `line`: with which the process ends; nil while the file is checked.
    package init?(_ start: UnsafeMutableRawPointer, byteCount: Int, line: LastLine?, descriptor: Int32 = -1) {
        let free = Self.isHandling.withLock { isHandling -> Int? in
            if !isHandling { isHandling = unsafe csystem_on_bus_error(Self.handle, Self.previous) == 0 }
            guard let free = (0..<Self.slotCount).first(where: { unsafe Self.slots[$0].end.load(ordering: .relaxed) == 0 }) else { return nil }
            let address = UInt(bitPattern: start)
            let line = line.map { unsafe UInt(bitPattern: Unmanaged.passRetained($0).toOpaque()) } ?? 0
            unsafe Self.slots[free].start.store(address, ordering: .relaxed)
            unsafe Self.slots[free].line.store(line, ordering: .relaxed)
            unsafe Self.slots[free].descriptor.store(descriptor, ordering: .relaxed)
            unsafe Self.slots[free].unreadable.store(0, ordering: .relaxed)
            unsafe Self.slots[free].end.store(address + UInt(byteCount), ordering: .releasing)
            return free
        }
        guard let free else { return nil }
        slot = free
    }

    /// To be called once, before the file is unmapped.
    package func end() {
        Self.isHandling.withLock { _ in
            let line = unsafe Self.slots[slot].line.load(ordering: .relaxed)
            unsafe Self.slots[slot].end.store(0, ordering: .releasing)
            if let line = unsafe UnsafeRawPointer(bitPattern: line) { unsafe Unmanaged<LastLine>.fromOpaque(line).release() }
        }
    }

    /// Where the file could not be read while it was checked, in bytes from its beginning.
    var unreadable: Int? {
        let address = unsafe Self.slots[slot].unreadable.load(ordering: .acquiring)
        let start = unsafe Self.slots[slot].start.load(ordering: .relaxed)
        return address == 0 ? nil : Int(address - start)
    }

    /// Runs instead of the instruction that could not read. Everything here is allowed in a signal handler: no lock, no allocation.
    private static let handle: @convention(c) (Int32, UnsafeMutablePointer<siginfo_t>?, UnsafeMutableRawPointer?) -> Void = { _, information, _ in
        let address = unsafe csystem_fault_address(information)
        for index in 0..<slotCount where address != 0 {
            let end = unsafe slots[index].end.load(ordering: .acquiring)
            guard address < end, unsafe address >= slots[index].start.load(ordering: .relaxed) else { continue }
            if let line = unsafe UnsafeRawPointer(bitPattern: slots[index].line.load(ordering: .relaxed)) {
                DamageMark.set(unsafe slots[index].descriptor.load(ordering: .relaxed))
                unsafe Unmanaged<LastLine>.fromOpaque(line)._withUnsafeGuaranteedRef { line -> Void in line.end() }
            }
            // All that follows is as good as lost too: one map of zeros suffices.
            guard csystem_map_zeros(address, end) == 0 else { break }
            unsafe slots[index].unreadable.store(address, ordering: .releasing)
            return
        }
        // The instruction runs again, or the signal comes again if somebody has sent it.
        unsafe _ = sigaction(SIGBUS, previous, nil)
        if address == 0 { raise(SIGBUS) }
    }
}
