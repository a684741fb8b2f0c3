import CEtcdSystem
import Glibc

/// Sends messages to a socket in the file system, or in Linux's abstract namespace if its name begins with `@`. Any thread may use it.
package final class DatagramSocket: Sendable {
    private let descriptor: Int32
    private let flags: Int32
    private let address: sockaddr_un
    private let addressBytes: socklen_t

    /// `waits`: a sender waits for a receiver that is busy. Otherwise such a message is lost.
    package init(to path: String, waits: Bool) throws(SystemError) {
        flags = Int32(MSG_NOSIGNAL) | (waits ? 0 : Int32(MSG_DONTWAIT))
        var bytes = Array(path.utf8)
        guard (1...107).contains(bytes.count) else { throw SystemError("connect", path, code: EINVAL) }
        if bytes[0] == UInt8(ascii: "@") { bytes[0] = 0 }
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        unsafe withUnsafeMutableBytes(of: &address.sun_path) { unsafe $0.copyBytes(from: bytes) }
        // An abstract name ends with the address, without a zero.
        addressBytes = socklen_t(MemoryLayout<sockaddr_un>.offset(of: \.sun_path)! + bytes.count + (bytes[0] == 0 ? 0 : 1))
        self.address = address
        descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { throw .last("socket", path) }
        // Only to find out whether somebody is there.
        let result = unsafe withSocketAddress { unsafe connect(descriptor, $0, $1) }
        guard result == 0 else {
            let error = SystemError.last("connect", path)
            close(descriptor)
            throw error
        }
        // Room for a burst: the sender waits when it is used up.
        Socket.setOption(descriptor, SOL_SOCKET, SO_SNDBUF, 8 << 20)
    }

    deinit { close(descriptor) }

    /// A message that the receiver does not take is lost. Each goes to the name, since a receiver that was started anew has another socket.
    package func send(_ message: RawSpan) {
        _ = retryingInterrupted {
            unsafe message.withUnsafeBytes { bytes in
                unsafe withSocketAddress { unsafe sendto(descriptor, bytes.baseAddress!, bytes.count, flags, $0, $1) }
            }
        }
    }

    private func withSocketAddress<R>(_ body: (UnsafePointer<sockaddr>, socklen_t) -> R) -> R {
        unsafe withUnsafePointer(to: address) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { unsafe body($0, addressBytes) }
        }
    }
}
