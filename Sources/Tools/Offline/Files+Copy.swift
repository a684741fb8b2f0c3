import EtcdBase
import EtcdSystem

extension Files {
    /// Makes a durable copy under a name that is not in use.
    package static func copy(_ source: String, to target: String) throws(FileError) {
        let from = try FileDescriptor(source)
        let to = try FileDescriptor(target, [.write, .create, .exclusive])
        var buffer = ByteBuffer()
        var offset = 0
        while try from.read(1 << 20, at: offset, into: &buffer) > 0 {
            try to.write(buffer.span, at: offset)
            offset += buffer.count
            buffer.removeAll()
        }
        try to.sync()
    }
}
