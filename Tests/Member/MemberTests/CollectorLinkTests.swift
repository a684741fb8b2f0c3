import CEtcdSystem
import EtcdBase
import EtcdSystem
import MemberFlags
import Synchronization
import Testing

@testable import Member

/// Accepts connections, says that it speaks HTTP/2, and answers nothing.
private final class SilentCollector: Sendable {
    let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    let accepted = Atomic(0)

    func port() -> UInt16 {
        #expect(listen(listener, 4) == 0)
        var address = sockaddr_in()
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let found = unsafe withUnsafeMutablePointer(to: &address) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { unsafe getsockname(listener, $0, &length) }
        }
        #expect(found == 0)
        return UInt16(bigEndian: address.sin_port)
    }

    /// Returns when the listener is shut down.
    func run() {
        var connections: [Int32] = []
        let settings: [UInt8] = [0, 0, 0, 4, 0, 0, 0, 0, 0]
        while case let connection = accept(listener, nil, nil), connection >= 0 {
            connections.append(connection)
            _ = unsafe write(connection, settings, settings.count)
            accepted.wrappingAdd(1, ordering: .relaxed)
        }
        for connection in connections { close(connection) }
    }
}

@Suite struct CollectorLinkTests {
    @Test func `a collector that has gone without a word gets a new connection`() throws {
        let collector = SilentCollector()
        var settings = EtcdConfiguration.Tracing()
        (settings.host, settings.port) = ("127.0.0.1", collector.port())
        let thread = try Thread.start(name: "collector") { collector.run() }
        let link = try #require(CollectorLink(settings))
        for _ in 0..<2 {
            let limit = Clock.now + .milliseconds(500)
            guard case .away = link.send(Bytes("spans"), until: { limit }) else {
                Issue.record("there was an answer")
                break
            }
        }
        shutdown(collector.listener, Int32(SHUT_RDWR))
        thread.join()
        close(collector.listener)
        #expect(collector.accepted.load(ordering: .relaxed) == 2)
    }
}
