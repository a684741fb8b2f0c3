import CEtcdSystem
import EtcdBase
import Glibc

/// The ways in which a program can crash.
enum Failure: String, CaseIterable {
    case overflow, badIndex, failedCheck, duplicateKey, stackOverflow, faultInC, nullCall, abort, damagedHeap
    /// Only a sanitizer notices these.
    case bufferOverrun, largeBufferOverrun, releasedBuffer, dataRace

    /// The optimizer does not know this value.
    private static var one: Int { Int(min(getpid(), 1)) }

    @inline(never) func provoke() {
        let one = Self.one
        switch self {
        case .overflow: print(Int.max + one)
        case .badIndex: print(["planted-secret"][one])
        case .failedCheck: precondition(one == 0, "the probe expects 0 and has \(one)")
        case .duplicateKey: print(Dictionary(uniqueKeysWithValues: (0...one).map { ("planted-secret", $0) }))
        case .stackOverflow: print(Self.descend(one))
        case .faultInC: print(unsafe adler32(1, UnsafePointer(bitPattern: one), 100))
        case .nullCall: unsafe unsafeBitCast(one - 1, to: (@convention(c) () -> Void).self)()
        case .abort: Glibc.abort()
        case .damagedHeap: Self.damageHeap()
        case .bufferOverrun: SilentBug.overrunBuffer(capacity: 64)
        case .largeBufferOverrun: SilentBug.overrunBuffer(capacity: SpareBlocks.blockBytesMin)
        case .releasedBuffer: SilentBug.writeToReleasedBuffer()
        case .dataRace: SilentBug.race()
        }
        print("the probe has not crashed")
    }

    @inline(never) private static func descend(_ depth: Int) -> Int { depth == 0 ? 0 : descend(depth &+ 1) / one }

    /// The allocator follows the overwritten links of a free block. If the process has several threads, it holds its lock at that time.
    @inline(never) private static func damageHeap() {
        let blocks = (0..<3).map { _ in unsafe UInt(bitPattern: malloc(20_000)) }
        unsafe free(UnsafeMutableRawPointer(bitPattern: blocks[one]))
        unsafe memset(UnsafeMutableRawPointer(bitPattern: blocks[one])!, 1, 32)
        print(unsafe UInt(bitPattern: malloc(30_000)))
    }
}
