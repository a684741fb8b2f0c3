import CEtcdSystem
import EtcdBase
import EtcdNetwork
import EtcdSystem
import MemberFlags
import TestSupport
import Testing

@testable import Joining
@testable import Member

/// The feature gate SetMemberLocalAddr.
@Suite struct OwnAddressTests {
    @Test func `the first advertised address that is a number and not the loopback is the own one`() throws {
        func own(_ urls: String) throws -> String? {
            var flags = EtcdConfiguration()
            flags.advertisePeerURLs = try TransportURL.list(urls)
            return flags.ownPeerAddress?.description
        }
        #expect(try own("http://m1.example:2380,http://127.0.0.1:2380,http://10.0.0.7:2380") == "10.0.0.7:0")
        #expect(try own("http://[::1]:2380,http://[fd00::7]:2380") == "[fd00::7]:0")
        #expect(try own("http://localhost:2380") == nil)
    }

    @Test func `a connection comes from the address that was chosen`() throws {
        let loop = try EventLoop()
        let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        defer { close(listener) }
        #expect(listen(listener, 1) == 0)
        var address = sockaddr_in()
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let found = unsafe withUnsafeMutablePointer(to: &address) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { unsafe getsockname(listener, $0, &length) }
        }
        #expect(found == 0)
        let dialer = Dialer.plain.from(.ipv4(0x7F00_0005, port: 0))
        var stream = try dialer.connect(
            to: .init(.loopback(port: UInt16(bigEndian: address.sin_port)), host: "localhost", isSecure: false), on: loop)
        let accepted = accept(listener, nil, nil)
        #expect(Socket.peerAddress(accepted)?.description.hasPrefix("127.0.0.5:") == true)
        close(accepted)
        stream.close()
    }
}
