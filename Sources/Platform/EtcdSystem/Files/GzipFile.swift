import CEtcdSystem
import EtcdBase
import Glibc

/// Writes a gzip file of another file's contents.
enum GzipFile {
    /// The new file has the permissions of the old one.
    static func compress(_ source: String, to target: String) throws(FileError) {
        let input = try FileDescriptor(source)
        let output = try FileDescriptor(target, [.writeOnly, .create, .truncate], permissions: try Files.permissions(source))
        let descriptor = dup(output.descriptor)
        guard descriptor >= 0, let stream = unsafe gzdopen(descriptor, "wb") else {
            if descriptor >= 0 { _ = close(descriptor) }
            throw FileError("compress", source, code: ENOMEM)
        }
        var position = 0
        var buffer = ByteBuffer()
        var isWritten = true
        while isWritten {
            buffer.removeAll(keepingCapacity: true)
            let count: Int
            do throws(FileError) { count = try input.read(1 << 20, at: position, into: &buffer) } catch {
                unsafe _ = gzclose(stream)
                throw error
            }
            guard count > 0 else { break }
            position += count
            isWritten = unsafe buffer.span.withUnsafeBytes { unsafe gzwrite(stream, $0.baseAddress, UInt32($0.count)) } == Int32(count)
        }
        let isClosed = unsafe gzclose(stream) == Z_OK
        guard isWritten, isClosed else { throw FileError("write to", target, code: errno == 0 ? EIO : errno) }
    }
}
