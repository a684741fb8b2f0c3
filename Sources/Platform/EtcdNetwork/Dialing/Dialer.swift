import CEtcdSystem
import EtcdSystem

/// How clients open connections to servers. The plain one opens sockets; others put a layer over them or connect within the process.
package struct Dialer: Sendable {
    /// The server to connect to.
    package struct Target: Sendable {
        package var address: SocketAddress
        /// Its name or numeric address as the user wrote it: what a certificate has to be valid for.
        package var host: String
        /// The user asked for TLS.
        package var isSecure: Bool
        /// The own address to connect from; nil: the system chooses it.
        package var source: SocketAddress?

        package init(_ address: SocketAddress, host: String, isSecure: Bool) {
            self.address = address
            self.host = host
            self.isSecure = isSecure
        }
    }

    private let open: @Sendable (Target, EventLoop) throws(SystemError) -> ByteStream

    package init(_ open: @escaping @Sendable (Target, EventLoop) throws(SystemError) -> ByteStream) { self.open = open }

    /// Begins to connect. The stream's socket is writable once it is connected or has failed; `Socket.connectError` says which.
    package func connect(to target: Target, on loop: EventLoop) throws(SystemError) -> ByteStream { try open(target, loop) }

    /// The same, from an address of this machine's own.
    package func from(_ source: SocketAddress?) -> Dialer {
        guard let source else { return self }
        return Dialer { [self] target, loop throws(SystemError) in
            var target = target
            target.source = source
            return try open(target, loop)
        }
    }

    /// The same, but a server's certificate has to be valid for `host`, whatever name was connected to.
    package func expecting(_ host: String) -> Dialer {
        Dialer { [self] target, loop throws(SystemError) in
            var target = target
            target.host = host
            return try open(target, loop)
        }
    }

    /// Refuses servers for which the user asked for TLS: nothing meant to be secret leaves in the clear.
    package static let plain = Dialer { target, loop throws(SystemError) in
        guard !target.isSecure else { throw SystemError("connect without TLS to https://", target.host, code: EPROTONOSUPPORT) }
        return ByteStream(try Socket.connect(to: OwnPublicHost.address(for: target), from: target.source), loop: loop)
    }
}

extension Dialer {
    /// Opens connections with TLS where the user asked for it, and plain ones elsewhere. `application` is the protocol to agree on with
    /// the server (ALPN); nil for HTTP/1.1, as etcd's members do it among each other. `onCertificates` gets what each server shows, trusted or not.
    package static func secure(
        _ credentials: TLSCredentials, application: String?, onCertificates: (@Sendable ([CertificateSummary]) -> Void)? = nil
    ) -> Dialer {
        Dialer { target, loop throws(SystemError) in
            guard target.isSecure else { return try Dialer.plain.connect(to: target, on: loop) }
            let context: TLSContext
            do throws(TLSError) { context = try credentials.current() } catch { throw SystemError("use TLS", error.description, code: EINVAL) }
            let descriptor = try Socket.connect(to: OwnPublicHost.address(for: target), from: target.source)
            do throws(SystemError) {
                let layer = try TLSLayer(connecting: descriptor, to: target.host, application: application, context, loop: loop)
                layer.onCertificates = onCertificates
                return ByteStream(descriptor, layer: layer, loop: loop)
            } catch {
                close(descriptor)
                throw error
            }
        }
    }
}
