import EtcdBase
import EtcdSystem
import Glibc

/// Bugs that usually crash nothing. `.ci/addresses.sh` and `.ci/races.sh` check that their sanitizers report them.
enum SilentBug {
    /// Writes one byte after the memory of a buffer. The first buffer leaves its block to the second, if `SpareBlocks` keeps that size.
    @inline(never) static func overrunBuffer(capacity: Int) {
        _ = addressOfReleasedBuffer(capacity: capacity)
        var buffer = ByteBuffer(capacity: capacity)
        unsafe buffer.appendUninitialized(buffer.capacity) { room in
            unsafe room.baseAddress?.storeBytes(of: 1, toByteOffset: room.count, as: UInt8.self)
            return room.count
        }
    }

    @inline(never) static func writeToReleasedBuffer() {
        let address = addressOfReleasedBuffer(capacity: SpareBlocks.blockBytesMin)
        unsafe UnsafeMutableRawPointer(bitPattern: address)?.storeBytes(of: 1, as: UInt8.self)
    }

    /// Two threads write the same bytes without a lock. The pause does not synchronize them, and the sanitizer can miss simultaneous writes.
    @inline(never) static func race() {
        let address = unsafe UInt(bitPattern: malloc(8))
        let thread = try? Thread.start(name: "rival") { store(at: address) }
        usleep(100_000)
        store(at: address)
        thread?.join()
    }

    @inline(never) private static func store(at address: UInt) {
        unsafe UnsafeMutablePointer<Int>(bitPattern: address)?.pointee = 1
    }

    private static func addressOfReleasedBuffer(capacity: Int) -> UInt {
        SpareBlocks.bytesMax = 1 << 20
        var address: UInt = 0
        var buffer = ByteBuffer()
        unsafe buffer.appendUninitialized(capacity) { room in
            address = UInt(bitPattern: room.baseAddress)
            return 0
        }
        return address
    }
}
