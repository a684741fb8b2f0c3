import CEtcdSystem
import EtcdBase

/// Random numbers from the kernel, for seeds and secrets.
package enum Entropy {
    package static func bytes(_ count: Int) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        var filled = 0
        while filled < count {
            let start = filled
            let got = unsafe bytes.withUnsafeMutableBytes { raw in
                retryingInterrupted { unsafe getrandom(raw.baseAddress! + start, count - start, 0) }
            }
            guard got > 0 else { return bytesFromDevice(count) }
            filled += got
        }
        return bytes
    }

    package static func number() -> UInt64 {
        bytes(8).reduce(0) { $0 << 8 | UInt64($1) }
    }

    /// Linux before 3.17 has no `getrandom`, and a seccomp profile may deny it.
    private static func bytesFromDevice(_ count: Int) -> [UInt8] {
        var buffer = ByteBuffer()
        let got: Int? = try? FileDescriptor("/dev/urandom").read(count, at: 0, into: &buffer)
        precondition(got == count, "the kernel gives no random numbers, and /dev/urandom cannot be read")
        return buffer.span.array
    }
}
