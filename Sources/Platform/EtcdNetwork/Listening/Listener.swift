import CEtcdSystem
import EtcdSystem
import Glibc

/// A listening socket. Several loops may accept from one listener; the kernel wakes some of them for each connection.
///
/// As in Go, `0.0.0.0` and `::` both stand for all addresses of both families, and for those of IPv4 on a machine without IPv6.
package final class Listener: Sendable {
    package enum Accepted: Equatable, Sendable {
        case connection(Int32)
        /// Nothing waits.
        case none
        /// The process or the system has no descriptor or memory to spare; try again after a pause.
        case exhausted
    }

    package let descriptor: Int32
    /// As asked for, with the port the system chose when 0 was asked for.
    package let address: SocketAddress
    private let backlog: Int32
    /// Nil: connections are in the clear.
    private let credentials: TLSCredentials?
    /// Clients without TLS are served beside those with it.
    private let isTLSOptional: Bool

    package init(
        _ address: SocketAddress, _ options: Socket.ListenOptions = .init(), credentials: TLSCredentials? = nil, isTLSOptional: Bool = false
    ) throws(SystemError) {
        let (descriptor, own) = try Listener.makeSocket(for: address, options)
        if address.isTCP {
            if options.reuseAddress { Socket.setOption(descriptor, SOL_SOCKET, SO_REUSEADDR, 1) }
            if options.reusePort { Socket.setOption(descriptor, SOL_SOCKET, SO_REUSEPORT, 1) }
        } else {
            do { try Listener.clearStalePath(address) } catch {
                close(descriptor)
                throw error
            }
        }
        let bound = unsafe own.withKernelAddress { pointer, length in unsafe bind(descriptor, pointer, length) }
        guard bound == 0, !options.listensAtOnce || CEtcdSystem.listen(descriptor, options.backlog) == 0 else {
            let error = SystemError.last("listen", address.description)
            close(descriptor)
            throw error
        }
        self.descriptor = descriptor
        self.address = Socket.localAddress(descriptor)?.port.map { address.with(port: $0) } ?? address
        backlog = options.backlog
        self.credentials = credentials
        self.isTLSOptional = isTLSOptional
    }

    /// A socket, and the address to bind it to.
    private static func makeSocket(for address: SocketAddress, _ options: Socket.ListenOptions) throws(SystemError) -> (Int32, SocketAddress) {
        var choices = [address]
        if address.isWildcard, options.wildcardTakesBothFamilies, let port = address.port {
            choices = [.ipv6([UInt8](repeating: 0, count: 16), scope: 0, port: port), .ipv4(0, port: port)]
        }
        for choice in choices {
            let descriptor = socket(choice.family, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), 0)
            guard descriptor >= 0 else { continue }
            if case .ipv6 = choice { Socket.setOption(descriptor, Int32(IPPROTO_IPV6), IPV6_V6ONLY, choice.isWildcard ? 0 : 1) }
            return (descriptor, choice)
        }
        throw .last("listen", address.description)
    }

    /// What the bytes of an accepted connection pass through, made on the loop that will serve it. Nil for nothing.
    package func layer(over descriptor: Int32, on loop: EventLoop) throws(SystemError) -> (any ByteStreamLayer)? {
        guard let credentials else { return nil }
        let context: TLSContext
        do throws(TLSError) { context = try credentials.current(now: loop.now) } catch {
            throw SystemError("use TLS", error.description, code: EINVAL)
        }
        if isTLSOptional { return OptionalTLSLayer(accepted: descriptor, context, loop: loop) }
        return try TLSLayer(accepted: descriptor, context, loop: loop)
    }

    /// From now on connections wait to be accepted; for a listener that was made not to listen at once.
    package func listen() throws(SystemError) {
        guard CEtcdSystem.listen(descriptor, backlog) == 0 else { throw .last("listen", address.description) }
    }

    deinit {
        close(descriptor)
        if case .unix(let path) = address, !path.hasPrefix("@") { unsafe unlink(path) }
    }

    /// Removes a socket file that no process listens on. One that is in use is left for `bind` to refuse.
    private static func clearStalePath(_ address: SocketAddress) throws(SystemError) {
        guard case .unix(let path) = address else { return }
        guard path.utf8.count <= 107 else { throw SystemError("listen", path, code: ENAMETOOLONG) }
        guard !path.hasPrefix("@") else { return }
        let probe = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard probe >= 0 else { throw .last("socket", path) }
        defer { close(probe) }
        let connected = unsafe address.withKernelAddress { pointer, length in unsafe CEtcdSystem.connect(probe, pointer, length) }
        if connected != 0, csystem_errno() == ECONNREFUSED { unsafe unlink(path) }
    }

    package func accept() -> Accepted {
        let connection = retryingInterrupted { Int(csystem_accept(descriptor)) }
        if connection >= 0 {
            if address.isTCP { Socket.tune(Int32(connection)) }
            return .connection(Int32(connection))
        }
        switch csystem_errno() {
        case EMFILE, ENFILE, ENOBUFS, ENOMEM: return .exhausted
        default: return .none
        }
    }
}
