import CEtcdSystem
import EtcdBase
import Glibc

/// Operations on non-blocking stream sockets. Descriptors are plain numbers here: a connection owns its own and closes it.
package enum Socket {
    /// What reading or writing came to.
    package enum Transfer: Equatable, Sendable {
        case bytes(Int)
        case wouldBlock
        /// The peer has ended its side (reading), or the connection failed.
        case ended
    }

    package struct ListenOptions: Sendable {
        package var reusePort = false
        package var reuseAddress = true
        package var backlog: Int32 = 4096
        /// False: the address is taken, and connections are refused until `Listener.listen`.
        package var listensAtOnce = true
        /// False: `0.0.0.0` stands for IPv4 alone.
        package var wildcardTakesBothFamilies = true

        package init() {}
    }

    package static func setOption(_ descriptor: Int32, _ level: Int32, _ name: Int32, _ value: Int32) {
        var value = value
        unsafe _ = setsockopt(descriptor, level, name, &value, socklen_t(MemoryLayout<Int32>.size))
    }

    /// The memory of the kernel's receive and send queues (SO_MEMINFO). Zero if the kernel does not report it.
    package static func bufferedBytes(_ descriptor: Int32) -> Int {
        let (option, received, queued): (Int32, Int, Int) = (55, 0, 5)
        var counters: [UInt32] = .init(repeating: 0, count: 9)
        var length: socklen_t = .init(4 * counters.count)
        guard unsafe getsockopt(descriptor, SOL_SOCKET, option, &counters, &length) == 0 else { return 0 }
        return Int(counters[received]) + Int(counters[queued])
    }

    /// No delay, and the system's keep-alive every 30 s (limits.tsv, "TCP keepalive period").
    package static func tune(_ descriptor: Int32) {
        setOption(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, 1)
        setOption(descriptor, SOL_SOCKET, SO_KEEPALIVE, 1)
        setOption(descriptor, Int32(IPPROTO_TCP), TCP_KEEPIDLE, 30)
        setOption(descriptor, Int32(IPPROTO_TCP), TCP_KEEPINTVL, 30)
    }

    package static func read(_ descriptor: Int32, into buffer: UnsafeMutableRawBufferPointer) -> Transfer {
        transfer { unsafe recv(descriptor, buffer.baseAddress!, buffer.count, 0) }
    }

    /// Writes the buffer's bytes from `start` on.
    package static func write(_ descriptor: Int32, _ buffer: borrowing ByteBuffer, from start: Int) -> Transfer {
        write(descriptor, buffer.span._extracting(unchecked: start, count: buffer.count - start))
    }

    package static func write(_ descriptor: Int32, _ bytes: RawSpan, flags: Int32 = 0) -> Transfer {
        unsafe bytes.withUnsafeBytes { raw in
            let result = transfer { unsafe send(descriptor, raw.baseAddress!, raw.count, Int32(MSG_NOSIGNAL) | flags) }
            return result
        }
    }

    /// Linux takes at most 1,024 parts in one call.
    package static func write(_ descriptor: Int32, parts: inout [iovec]) -> Transfer {
        unsafe parts.withUnsafeMutableBufferPointer { parts in
            var message = unsafe msghdr()
            unsafe message.msg_iov = parts.baseAddress
            unsafe message.msg_iovlen = min(parts.count, 1024)
            return transfer { unsafe sendmsg(descriptor, &message, Int32(MSG_NOSIGNAL)) }
        }
    }

    @inline(__always)
    private static func transfer(_ body: () -> Int) -> Transfer {
        let count = retryingInterrupted(body)
        if count > 0 { return .bytes(count) }
        if count == 0 { return .ended }
        let code = csystem_errno()
        return code == EAGAIN || code == EWOULDBLOCK ? .wouldBlock : .ended
    }

    /// The other side sees the end of the stream. What it sends can still be read.
    package static func endSending(_ descriptor: Int32) { shutdown(descriptor, Int32(SHUT_WR)) }

    /// Closes a socket so that the other side sees a broken connection instead of an orderly end.
    package static func breakOff(_ descriptor: Int32) {
        dropUnsentOnClose(descriptor)
        close(descriptor)
    }

    package static func dropUnsentOnClose(_ descriptor: Int32) {
        var option = linger(l_onoff: 1, l_linger: 0)
        unsafe _ = setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &option, socklen_t(MemoryLayout<linger>.size))
    }

    package enum Peeked: Equatable, Sendable {
        case byte(UInt8)
        case wouldBlock
        case ended
    }

    /// The next byte, which stays unread.
    static func peek(_ descriptor: Int32) -> Peeked {
        var byte: UInt8 = 0
        switch transfer({ unsafe recv(descriptor, &byte, 1, Int32(MSG_PEEK)) }) {
        case .bytes: return .byte(byte)
        case .wouldBlock: return .wouldBlock
        case .ended: return .ended
        }
    }

    /// Sends a last text to a client that is about to be disconnected.
    package static func sayGoodbye(_ descriptor: Int32, _ text: String) {
        _ = write(descriptor, Bytes(text).span)
        dropInput(descriptor)
    }

    /// Reads and drops what has arrived, because the system takes back what was sent last when a socket is closed with unread bytes.
    static func dropInput(_ descriptor: Int32) {
        var dropped = [UInt8](repeating: 0, count: 16 << 10)
        for _ in 0..<16 {
            guard case .bytes = unsafe dropped.withUnsafeMutableBytes({ unsafe read(descriptor, into: $0) }) else { return }
        }
    }

    /// Begins to connect. The socket is writable once connected or failed; then ask `connectError`. A source of another family than the
    /// address has no effect.
    package static func connect(to address: SocketAddress, from source: SocketAddress? = nil) throws(SystemError) -> Int32 {
        if case .unix(let path) = address, path.utf8.count > 107 { throw SystemError("connect", path, code: ENAMETOOLONG) }
        let descriptor = socket(address.family, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), 0)
        guard descriptor >= 0 else { throw .last("socket", address.description) }
        if address.isTCP { tune(descriptor) }
        if let source, source.family == address.family {
            // The system chooses the port when it connects: it can then use one port for several servers.
            setOption(descriptor, Int32(IPPROTO_IP), 24 /* IP_BIND_ADDRESS_NO_PORT */, 1)
            guard unsafe source.withKernelAddress({ unsafe bind(descriptor, $0, $1) }) == 0 else {
                let error = SystemError.last("connect from", source.hostText)
                close(descriptor)
                throw error
            }
        }
        let result = retryingInterrupted {
            unsafe address.withKernelAddress { pointer, length in unsafe Int(CEtcdSystem.connect(descriptor, pointer, length)) }
        }
        if result == -1, csystem_errno() != EINPROGRESS {
            let error = SystemError.last("connect", address.description)
            close(descriptor)
            throw error
        }
        return descriptor
    }

    /// A UDP socket that sends to this address and takes only what comes from there.
    package static func datagrams(to address: SocketAddress) throws(SystemError) -> Int32 {
        let descriptor = socket(address.family, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), 0)
        guard descriptor >= 0 else { throw .last("socket", address.description) }
        guard unsafe address.withKernelAddress({ unsafe CEtcdSystem.connect(descriptor, $0, $1) }) == 0 else {
            let error = SystemError.last("connect", address.description)
            close(descriptor)
            throw error
        }
        return descriptor
    }

    /// Why connecting failed; nil when it did not.
    package static func connectError(_ descriptor: Int32, _ subject: String) -> SystemError? {
        var code: Int32 = 0
        var length = socklen_t(MemoryLayout<Int32>.size)
        unsafe _ = getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &code, &length)
        return code == 0 ? nil : SystemError("connect", subject, code: code)
    }

    package static func peerAddress(_ descriptor: Int32) -> SocketAddress? { unsafe address { unsafe getpeername(descriptor, $0, $1) } }

    package static func localAddress(_ descriptor: Int32) -> SocketAddress? { unsafe address { unsafe getsockname(descriptor, $0, $1) } }

    private static func address(from call: (UnsafeMutablePointer<sockaddr>, UnsafeMutablePointer<socklen_t>) -> Int32) -> SocketAddress? {
        var storage = sockaddr_storage()
        var length = socklen_t(MemoryLayout<sockaddr_storage>.size)
        let result = unsafe withUnsafeMutablePointer(to: &storage) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { unsafe call($0, &length) }
        }
        return result == 0 ? SocketAddress(kernel: storage) : nil
    }

    /// Two connected non-blocking sockets.
    package static func pair() throws(SystemError) -> (Int32, Int32) {
        var pair: [Int32] = [-1, -1]
        let type = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
        guard unsafe socketpair(AF_UNIX, type, 0, &pair) == 0 else { throw .last("socketpair") }
        return (pair[0], pair[1])
    }
}
