import CEtcdSystem
import EtcdBase

extension RawSpan {
    /// Where `text` first occurs at `start` or later, in linear time. Requires that `text` is not empty.
    @inline(__always)
    func firstPosition(of text: RawSpan, from start: Int = 0) -> Int? {
        guard byteCount - start >= text.byteCount else { return nil }
        return unsafe withUnsafeBytes { bytes in
            unsafe text.withUnsafeBytes { text in
                let found = unsafe memmem(bytes.baseAddress! + start, bytes.count - start, text.baseAddress!, text.count)
                return unsafe found.map { unsafe UnsafeRawPointer($0) - bytes.baseAddress! }
            }
        }
    }

    @inlinable
    package func begins(with start: RawSpan) -> Bool { byteCount >= start.byteCount && extracting(first: start.byteCount).equals(start) }
}
