import CEtcdSystem
import EtcdBase
import Glibc

/// Where a socket listens or connects to: numeric, names are resolved before.
package enum SocketAddress: Hashable, Sendable, CustomStringConvertible {
    /// Address in host byte order.
    case ipv4(UInt32, port: UInt16)
    /// 16 bytes in network order, and the interface's index for link-local ones.
    case ipv6([UInt8], scope: UInt32, port: UInt16)
    /// In Linux's abstract namespace if it begins with `@`.
    case unix(path: String)

    /// From a numeric IPv4 or IPv6 address (the latter with or without brackets and zone); nil when it is a name.
    package init?(numericHost: String, port: UInt16) {
        var host = Substring(numericHost)
        if host.first == "[", host.last == "]" { host = host.dropFirst().dropLast() }
        var v4 = in_addr()
        if unsafe inet_pton(AF_INET, String(host), &v4) == 1 {
            self = .ipv4(UInt32(bigEndian: v4.s_addr), port: port)
            return
        }
        let parts = host.split(separator: "%", maxSplits: 1)
        var bytes = [UInt8](repeating: 0, count: 16)
        guard let first = parts.first, unsafe inet_pton(AF_INET6, String(first), &bytes) == 1 else { return nil }
        let scope = unsafe parts.count == 2 ? UInt32(parts[1]) ?? if_nametoindex(String(parts[1])) : 0
        self.init(hostBytes: bytes, scope: scope, port: port)
    }

    /// From four or 16 bytes in network order. An IPv4 address in IPv6's form, as a socket for both families reports it, is an IPv4 address.
    package init(hostBytes: [UInt8], scope: UInt32 = 0, port: UInt16) {
        let bytes = SocketAddress.ipv6(hostBytes, scope: scope, port: port).hostBytes
        self = bytes.count == 4 ? .ipv4(bytes.reduce(0) { $0 << 8 | UInt32($1) }, port: port) : .ipv6(bytes, scope: scope, port: port)
    }

    package static func loopback(port: UInt16) -> SocketAddress { .ipv4(0x7F00_0001, port: port) }

    package static func loopbackIPv6(port: UInt16) -> SocketAddress { .ipv6([UInt8](repeating: 0, count: 15) + [1], scope: 0, port: port) }

    /// The same host with another port.
    package func with(port: UInt16) -> SocketAddress {
        switch self {
        case .ipv4(let address, _): .ipv4(address, port: port)
        case .ipv6(let bytes, let scope, _): .ipv6(bytes, scope: scope, port: port)
        case .unix: self
        }
    }

    package var port: UInt16? {
        switch self {
        case .ipv4(_, let port), .ipv6(_, _, let port): port
        case .unix: nil
        }
    }

    package var isTCP: Bool { port != nil }

    /// `0.0.0.0` or `::`.
    package var isWildcard: Bool { isTCP && hostBytes.allSatisfy { $0 == 0 } }

    package var isLoopback: Bool { hostBytes.count == 4 ? hostBytes[0] == 127 : hostBytes == SocketAddress.loopbackIPv6(port: 0).hostBytes }

    package var description: String {
        switch self {
        case .ipv4(let address, let port):
            "\(address >> 24).\(address >> 16 & 255).\(address >> 8 & 255).\(address & 255):\(port)"
        case .ipv6(let bytes, let scope, let port): "[\(SocketAddress.text(bytes))\(scope == 0 ? "" : "%\(scope)")]:\(port)"
        case .unix(let path): path
        }
    }

    /// Four or 16 bytes in network order as text.
    package static func text(_ bytes: [UInt8]) -> String {
        var text = [CChar](repeating: 0, count: 64)
        unsafe _ = inet_ntop(bytes.count == 4 ? AF_INET : AF_INET6, bytes, &text, 64)
        return String(terminated: text)
    }

    /// The numeric address in network order: four or 16 bytes, none of a unix socket. An IPv4 address in IPv6's form has four.
    package var hostBytes: [UInt8] {
        switch self {
        case .ipv4(let address, _): (0..<4).map { UInt8(truncatingIfNeeded: address >> (24 - 8 * $0)) }
        case .ipv6(let bytes, _, _): bytes.starts(with: [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF]) ? Array(bytes.dropFirst(12)) : bytes
        case .unix: []
        }
    }

    /// The numeric address as text, without a port.
    package var hostText: String { SocketAddress.text(hostBytes) }

    package var family: Int32 {
        switch self {
        case .ipv4: AF_INET
        case .ipv6: AF_INET6
        case .unix: AF_UNIX
        }
    }

    /// Calls `body` with the address as the kernel wants it. A unix path must fit in 107 bytes.
    package func withKernelAddress<R>(_ body: (UnsafePointer<sockaddr>, socklen_t) -> R) -> R {
        switch self {
        case .ipv4(let address, let port):
            var value = sockaddr_in()
            value.sin_family = sa_family_t(AF_INET)
            value.sin_port = port.bigEndian
            value.sin_addr.s_addr = address.bigEndian
            return unsafe SocketAddress.rebound(&value, body)
        case .ipv6(let bytes, let scope, let port):
            var value = sockaddr_in6()
            value.sin6_family = sa_family_t(AF_INET6)
            value.sin6_port = port.bigEndian
            value.sin6_scope_id = scope
            unsafe withUnsafeMutableBytes(of: &value.sin6_addr) { unsafe $0.copyBytes(from: bytes.prefix(16)) }
            return unsafe SocketAddress.rebound(&value, body)
        case .unix(let path):
            var value = sockaddr_un()
            value.sun_family = sa_family_t(AF_UNIX)
            unsafe withUnsafeMutableBytes(of: &value.sun_path) { unsafe $0.copyBytes(from: path.utf8.prefix(107)) }
            guard path.hasPrefix("@") else { return unsafe SocketAddress.rebound(&value, body) }
            // An abstract name begins with a zero and ends with the address.
            value.sun_path.0 = 0
            let length = socklen_t(MemoryLayout<sa_family_t>.size + min(path.utf8.count, 107))
            return unsafe SocketAddress.rebound(&value) { pointer, _ in unsafe body(pointer, length) }
        }
    }

    private static func rebound<T, R>(_ value: inout T, _ body: (UnsafePointer<sockaddr>, socklen_t) -> R) -> R {
        unsafe withUnsafePointer(to: &value) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { unsafe body($0, socklen_t(MemoryLayout<T>.size)) }
        }
    }

    /// From what the kernel filled in; nil for a family we do not use.
    init?(kernel storage: sockaddr_storage) {
        var storage = storage
        switch Int32(storage.ss_family) {
        case AF_INET:
            let value = unsafe withUnsafeBytes(of: &storage) { unsafe $0.load(as: sockaddr_in.self) }
            self = .ipv4(UInt32(bigEndian: value.sin_addr.s_addr), port: UInt16(bigEndian: value.sin_port))
        case AF_INET6:
            var value = unsafe withUnsafeBytes(of: &storage) { unsafe $0.load(as: sockaddr_in6.self) }
            let bytes = unsafe withUnsafeBytes(of: &value.sin6_addr) { unsafe [UInt8]($0) }
            self.init(hostBytes: bytes, scope: value.sin6_scope_id, port: UInt16(bigEndian: value.sin6_port))
        case AF_UNIX: self = .unix(path: "")
        default: return nil
        }
    }
}
