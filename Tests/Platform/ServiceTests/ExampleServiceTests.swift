import CommandLine
import EtcdBase
import EtcdNetwork
import EtcdSystem
import Glibc
import Service
import TestSupport
import Testing

@Suite struct ExampleServiceTests {
    @Test func `a service has its own pages, the standard ones, and no others`() throws {
        let listener = try Listener(.loopback(port: 0))
        let service = try ExampleService.make([listener], .standard)
        func answer(_ method: String, _ path: String) throws -> String {
            let socket = try RawSocket(to: listener.address)
            socket.send("\(method) \(path) HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
            let limit = Clock.now + .seconds(60)
            while !socket.isClosed, Clock.now < limit {
                service.loop.turn(until: Clock.now + .milliseconds(1))
                socket.pump()
            }
            return socket.text
        }
        #expect(try answer("GET", "/hello").hasSuffix("\r\n\r\nhello\n"))
        #expect(try answer("GET", "/metrics").contains("\netcd_swift_example_greetings_total 1\n"))
        #expect(try answer("GET", "/health").hasSuffix(#"{"health":"true","reason":""}"# + "\n"))
        #expect(try answer("GET", "/livez").hasPrefix("HTTP/1.1 200"))
        #expect(try answer("PUT", "/hello").hasPrefix("HTTP/1.1 405"))
        #expect(try answer("GET", "/hello/x").hasPrefix("HTTP/1.1 404"))
    }

    @Test func `a wrong flag ends it before it listens`() async throws {
        let result = try await #require(processExitsWith: .exitCode(1), observing: [\.standardErrorContent]) {
            exit(ExampleService.tool.run(["--listen-url", "nonsense"]))
        }
        #expect(String(decoding: result.standardErrorContent, as: UTF8.self).hasPrefix("Error: --listen-url"))
    }
}
