import CEtcdSystem
import EtcdBase
import EtcdNetwork
import EtcdSystem
import Testing

@testable import EtcdClientCore

/// Requests and answers of the v2 API.
@Suite struct KeysCallTests {
    @Test func `keys are cleaned and encoded, and go behind the endpoint's own path`() throws {
        let plain = try WebAddress("http://h:1")
        #expect(KeysCall("GET", "/v2/keys//a/../b c?d%e/").target(at: plain) == "/v2/keys/b%20c%3Fd%25e/")
        let token = try WebAddress("https://discovery.example.com/token/")
        #expect(token.server.text == "https://discovery.example.com:443" && token.path == "/token")
        #expect(KeysCall.get("/_config/size").target(at: token) == "/token/_config/size?quorum=false&recursive=false&sorted=false")
        #expect(KeysCall.get("").target(at: token).hasPrefix("/token?"))
        #expect(throws: TransportURLError.self) { try WebAddress("ftp://h") }
        #expect(throws: TransportURLError.self) { try WebAddress("http://user:secret@h/t") }
    }

    @Test func `values go into the form, conditions into the query`() {
        var options = KeysCall.SetOptions()
        options.previousValue = "a&b"
        options.mustExist = false
        options.ttl = 5
        let request = KeysCall.set("/k", "x y=é", options)
        #expect(request.body.text == "ttl=5&value=x+y%3D%C3%A9" && request.isOnce)
        #expect(KeysCall.encoded(request.query) == "prevExist=false&prevValue=a%26b")
    }

    @Test func `a wait goes on behind any index that a server may name`() {
        func first(after index: UInt64?) -> String? {
            KeysCall.wait("/k", after: index, recursive: false).query.first { $0.name == "waitIndex" }?.value
        }
        #expect(first(after: nil) == "0" && first(after: 7) == "8" && first(after: .max) == "18446744073709551615")
    }

    /// Answers each connection at once, and as if a wait had ended without an event.
    private final class IdleServer: EventHandler {
        let listener: Listener
        private(set) var connections: [Int32] = []

        init(_ loop: EventLoop) throws {
            listener = try Listener(.loopback(port: 0))
            _ = try loop.register(listener.descriptor, .readable, self)
        }

        func ready(_ readiness: Readiness) {
            while case .connection(let descriptor) = listener.accept() {
                connections.append(descriptor)
                let answer = Array("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n".utf8)
                #expect(unsafe write(descriptor, answer, answer.count) == answer.count)
            }
        }

        deinit { for descriptor in connections { close(descriptor) } }
    }

    @Test func `a server that ends each wait at once is asked a few times, and not beyond the deadline`() throws {
        let client = try KeysClient([WebAddress("http://127.0.0.1:1")], dialer: .plain)
        let server = try IdleServer(client.loop)
        client.use([try WebAddress("http://\(server.listener.address)")])
        client.deadline = Clock.now + .milliseconds(350)
        #expect(throws: KeysError.deadlineExceeded) { try client.keys(.wait("/k", after: nil, recursive: false)) }
        #expect(1...4 ~= server.connections.count)
    }

    @Test func `directories may be nested deeply, but not without a bound`() throws {
        func answer(_ depth: Int) throws -> KeysAnswer {
            let open = #"{"action":"get","node":"# + String(repeating: #"{"dir":true,"nodes":["#, count: depth)
            return try KeysAnswer(body: Bytes(open + String(repeating: "]}", count: depth) + "}"), index: 1)
        }
        #expect(try answer(999).json.count > 999 * 50)
        #expect(throws: KeysError.unreadable) { try answer(100_000) }
    }

    @Test func `an answer is printed as etcd's client prints it`() throws {
        let text =
            #"{"action":"get","node":{"key":"/d","dir":true,"nodes":[{"key":"/d/a","value":"<1>","modifiedIndex":5,"createdIndex":5,"#
            + #""expiration":"2026-01-01T00:00:00.5Z","ttl":9}],"modifiedIndex":5,"createdIndex":5}}"#
        let answer = try KeysAnswer(body: Bytes(text), index: 7)
        #expect(
            String(decoding: answer.json, as: UTF8.self)
                == #"{"action":"get","node":{"key":"/d","dir":true,"value":"","nodes":[{"key":"/d/a","value":"\u003c1\u003e","nodes":null,"#
                + #""createdIndex":5,"modifiedIndex":5,"expiration":"2026-01-01T00:00:00.5Z","ttl":9}],"createdIndex":5,"modifiedIndex":5},"#
                + #""prevNode":null}"#)
        #expect(throws: KeysError.unreadable) { try KeysAnswer(body: Bytes("<html>"), index: 0) }
    }

    @Test func `errors have etcd's words`() {
        let error = KeysError(body: Bytes(#"{"errorCode":100,"message":"Key not found","cause":"/none","index":48}"#))
        #expect(error.code == KeysError.keyNotFound && "\(error)" == "100: Key not found (/none) [48]")
    }
}
