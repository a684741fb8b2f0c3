import CEtcdSystem
import EtcdBase

/// A chunk for `KeyArena` whose pages a second thread asks the system for, before the arena needs them. The system clears each page, which takes
/// a third of the time of building an index.
@safe
final class PreparedChunk {
    private var memory: UnsafeMutableRawPointer?
    private var helper: HelperThread?

    /// `memory` is from malloc, and belongs to this object until `take`.
    init(_ memory: UnsafeMutableRawPointer, bytes: Int) {
        unsafe self.memory = memory
        helper = HelperThread {
            for offset in stride(from: 0, to: bytes, by: 4096) { unsafe memory.storeBytes(of: 0, toByteOffset: offset, as: UInt8.self) }
        }
    }

    deinit { unsafe free(take()) }

    /// Nil the second time.
    func take() -> UnsafeMutableRawPointer? {
        helper.take()?.wait()
        return unsafe memory.take()
    }
}
