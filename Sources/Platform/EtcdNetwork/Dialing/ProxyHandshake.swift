import EtcdBase
import EtcdSystem

/// Asks a proxy for a connection to a server behind it, with CONNECT (RFC 9110 §9.3.6) or SOCKS 5 (RFC 1928, RFC 1929).
///
/// Takes the proxy's answers byte by byte, because what follows them belongs to the server. Leaves the socket to its owner.
package struct ProxyHandshake {
    package enum Step: Equatable, Sendable {
        case send([UInt8])
        case read
        /// From here on the connection carries the server's bytes.
        case done
        case refused(String)
    }

    private enum Awaited { case httpHead, socksMethod, socksLogin, socksReply }

    private let proxy: ForwardProxy
    private let server: HostAndPort
    private var awaited: Awaited
    private var answer: [UInt8] = []
    private static let headBytesMax = 16 << 10

    private enum Socks {
        static let version: UInt8 = 5
        static let withoutLogin: UInt8 = 0
        static let withPassword: UInt8 = 2
        static let loginVersion: UInt8 = 1
        static let connect: UInt8 = 1
        static let ipv4: UInt8 = 1
        static let name: UInt8 = 3
        static let ipv6: UInt8 = 4
    }

    package init(_ proxy: ForwardProxy, to server: HostAndPort) {
        self.proxy = proxy
        self.server = server
        awaited = proxy.kind == .socks5 ? .socksMethod : .httpHead
    }

    package var first: Step {
        guard proxy.kind == .socks5 else {
            return .send(Array("CONNECT \(server.authority) HTTP/1.1\r\nHost: \(server.authority)\r\n\(proxy.authorizationLine)\r\n".utf8))
        }
        return .send(proxy.login == nil ? [Socks.version, 1, Socks.withoutLogin] : [Socks.version, 2, Socks.withoutLogin, Socks.withPassword])
    }

    package mutating func next(after byte: UInt8) -> Step {
        answer.append(byte)
        switch awaited {
        case .httpHead: return afterHead
        case .socksMethod: return answer.count < 2 ? .read : afterMethod()
        case .socksLogin: return answer.count < 2 ? .read : answer[1] == 0 ? requestConnection() : .refused("it refuses the user or the password")
        case .socksReply: return afterReply
        }
    }

    private var afterHead: Step {
        guard answer.suffix(3).elementsEqual("\n\r\n".utf8) || answer.suffix(2).elementsEqual("\n\n".utf8) else {
            return answer.count < Self.headBytesMax ? .read : .refused("its answer has no end")
        }
        let line = String(decoding: answer.prefix(200).prefix { (0x20..<0x7F).contains($0) }, as: UTF8.self)
        return line.hasPrefix("HTTP/1.") && line.dropFirst(8).hasPrefix(" 2") ? .done : .refused("it answers \"\(line)\"")
    }

    private mutating func afterMethod() -> Step {
        guard answer[0] == Socks.version else { return .refused("it does not speak SOCKS 5") }
        if answer[1] == Socks.withoutLogin { return requestConnection() }
        guard answer[1] == Socks.withPassword, let login = proxy.login else { return .refused("it demands a login") }
        guard let user = Self.counted(login.user), let password = Self.counted(login.password) else { return .refused("the login is too long") }
        (awaited, answer) = (.socksLogin, [])
        return .send([Socks.loginVersion] + user + password)
    }

    private mutating func requestConnection() -> Step {
        var request = [Socks.version, Socks.connect, 0]
        if let bytes = SocketAddress(numericHost: server.host, port: 0)?.hostBytes {
            request += [bytes.count == 4 ? Socks.ipv4 : Socks.ipv6] + bytes
        } else {
            guard let name = Self.counted(Array(server.host.utf8)) else { return .refused("the name is too long") }
            request += [Socks.name] + name
        }
        (awaited, answer) = (.socksReply, [])
        return .send(request + server.port.networkBytes)
    }

    /// Four bytes, of which the second is the result and the last the kind of the address that follows; then a port.
    private var afterReply: Step {
        if answer.count >= 2, answer[1] != 0 { return .refused("it answers with the SOCKS error \(answer[1])") }
        guard answer.count > 4 else { return .read }
        let addressBytes = answer[3] == Socks.ipv4 ? 4 : answer[3] == Socks.ipv6 ? 16 : 1 + Int(answer[4])
        return answer.count < 4 + addressBytes + 2 ? .read : .done
    }

    private static func counted(_ bytes: [UInt8]) -> [UInt8]? { UInt8(exactly: bytes.count).map { [$0] + bytes } }
}
