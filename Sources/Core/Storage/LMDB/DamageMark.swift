import CEtcdSystem
import Glibc

/// Tells the next start to read the long rows of a large store, which it otherwise leaves to `RowScrub`. Without this it would accept the file again
/// whose damage has just ended the member.
///
/// The mark is a byte of the first meta page that LMDB does not use. So it needs no free space, and goes with the file.
enum DamageMark {
    /// A start reads the long rows if they take no more than this.
    static let verifiedBytesMax = 1 << 30
    private static let offset = 512

    /// A signal handler may call this. It changes nothing in a file that the next start reads anyway.
    static func set(_ descriptor: Int32, ifLargerThan byteCount: Int = verifiedBytesMax) {
        if lseek(descriptor, 0, SEEK_END) > byteCount { write(1, descriptor) }
    }

    static func clear(_ descriptor: Int32) { write(0, descriptor) }

    static func isSet(_ descriptor: Int32) -> Bool {
        var byte: UInt8 = 0
        return unsafe pread(descriptor, &byte, 1, offset) == 1 && byte != 0
    }

    private static func write(_ byte: UInt8, _ descriptor: Int32) {
        var byte = byte
        _ = unsafe pwrite(descriptor, &byte, 1, offset)
    }
}
