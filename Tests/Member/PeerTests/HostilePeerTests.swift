import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import Peer
import Raft
import Replica
import TestSupport
import Testing

/// Peers that send what no member would: nothing traps, nothing grows, and the next dial finds everything as it was.
struct HostilePeerTests {
    /// Member 1 dials the test's listener as if it were member 2, and is answered with `answer`, as often as it dials, until
    /// `condition` holds.
    private func run(answer: [UInt8], closing: Bool = true, until condition: (Node, Int) -> Bool) throws -> Bool {
        let listener = try Listener(.loopback(port: 0))
        let node = try Node(1) { $0.readTimeout = .milliseconds(300) }
        node.transport.update(PeerList(members: [PeerList.Peer(id: MemberID(2), peerURLs: ["http://\(listener.address)"])]))
        var open: [RawSocket] = []
        var dials = 0
        return Node.run([node]) {
            while let socket = RawSocket.accept(listener) {
                open.append(socket)
                dials += 1
                socket.send(answer)
            }
            for socket in open { socket.pump() }
            if closing { open.removeAll { $0.text.hasSuffix("\r\n\r\n") } }
            return condition(node, dials)
        }
    }

    private func stream(_ body: [UInt8]) -> [UInt8] {
        Array("HTTP/1.1 200 OK\r\nX-Server-Version: 3.5.16\r\nTransfer-Encoding: chunked\r\n\r\n".utf8)
            + Array("\(String(body.count, radix: 16))\r\n".utf8) + body + Array("\r\n".utf8)
    }

    @Test(arguments: [
        [], [0x16, 3, 1, 2], Array("HTTP/1.1 200 OK\r\n".utf8), Array("HTTP/1.1 abc\r\n\r\n".utf8), Array("HTTP/2.0 200 OK\r\n\r\n".utf8),
        Array("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n".utf8),
        Array("HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip\r\n\r\n".utf8),
        Array("HTTP/1.1 200 OK\r\nContent-Length: -5\r\n\r\n".utf8), Array("HTTP/1.1 101 Switching Protocols\r\n\r\n".utf8),
        Array("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 100 Continue\r\n\r\n".utf8), Array("HTTP/1.1 500 Oops\r\n\r\nno".utf8),
        [UInt8](repeating: UInt8(ascii: "a"), count: 200_000),
    ]) func `answers that are no stream lead to another dial`(answer: [UInt8]) throws {
        #expect(try run(answer: answer) { _, dials in dials >= 6 })
    }

    @Test func `garbage, giant lengths and half frames in a stream end it, and what came before counts`() throws {
        let message = Message(.heartbeat, from: MemberID(2), to: MemberID(1), term: Term(3))
        var good = ByteBuffer()
        MessageStreamCodec.encode(message, into: &good)
        let tails: [[UInt8]] = [
            [UInt8](repeating: 0xFF, count: 9), [0, 0, 0, 0, 0, 0, 0, 3, 0xFF, 0xFF, 0xFF], [0, 0, 0, 0], [UInt8](repeating: 7, count: 300),
        ]
        for tail in tails {
            let answer = stream(good.span.array + tail)
            #expect(try run(answer: answer) { node, dials in dials >= 6 && node.messages.contains(message) })
        }
    }

    @Test func `a stream that says nothing is given up`() throws {
        #expect(try run(answer: stream([0]), closing: false) { _, dials in dials >= 4 })
    }

    @Test func `a peer that sends and sends without reading is cut off or taken in, and others are served`() throws {
        let node = try Node(1)
        let other = try Node(2)
        node.connect(to: other)
        other.connect(to: node)
        let sockets = try (0..<8).map { _ in try RawSocket(to: node.listener.address) }
        for (number, socket) in sockets.enumerated() {
            switch number % 4 {
            case 0: socket.send([UInt8](repeating: 0, count: 300_000))
            case 1: socket.send("POST /raft HTTP/1.1\r\nHost: x\r\nContent-Length: 99999999999\r\n\r\n")
            case 2: socket.send("GET /raft/stream/message/2 HTTP/1.1\r\n" + String(repeating: "A: b\r\n", count: 10_000))
            default:
                socket.send("POST /raft/snapshot HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nffffffffffffffff\r\n")
            }
        }
        #expect(
            Node.run([node, other], also: { for socket in sockets { socket.pump() } }) {
                node.isStreaming(other) && sockets.allSatisfy { $0.isClosed || $0.text.hasPrefix("HTTP/1.1 4") }
            })
        node.transport.send(TransportTests.heartbeat(node, other, 1))
        #expect(Node.run(node, other) { !other.messages.isEmpty })
    }

    /// Member 2 begins to send a database to member 1, and sends all of it if it `isWhole`.
    static func upload(_ database: String, to node: Node, isWhole: Bool) throws -> RawSocket {
        let metadata = SnapshotMetadata(index: LogIndex(3), term: Term(1), confState: ConfState(voters: [MemberID(2)]))
        let head = SnapshotBodyCodec.encodeHead(
            Message(.snapshot, from: MemberID(2), to: MemberID(1), term: Term(1), snapshot: Snapshot(metadata: metadata)))
        let socket = try RawSocket(to: node.listener.address)
        socket.send(
            "POST /raft/snapshot HTTP/1.1\r\nHost: x\r\nX-Server-From: 2\r\nX-Server-Version: 3.5.0\r\nX-Min-Cluster-Version: 3.0.0\r\n"
                + "X-Etcd-Cluster-ID: c\r\nTransfer-Encoding: chunked\r\n\r\n")
        for piece in [head.array, Array(database.utf8)] + (isWhole ? [[]] : []) {
            socket.send(Array("\(String(piece.count, radix: 16))\r\n".utf8) + piece + Array("\r\n".utf8))
        }
        return socket
    }

    @Test func `half a snapshot leaves nothing behind`() throws {
        let node = try Node(1)
        node.transport.update(PeerList(members: [PeerList.Peer(id: MemberID(2), peerURLs: ["http://127.0.0.1:1"])]))
        let socket = try Self.upload("hello", to: node, isWhole: false)
        #expect(Node.run([node], also: socket.pump) { (try? Files.list(node.directory.path))?.count == 1 })
        socket.close()
        #expect(Node.run(node) { (try? Files.list(node.directory.path)) == [] })
        #expect(node.snapshots.isEmpty)
    }

    /// This member knows nobody who could say whether the sender is a member. It dialled the address that the sender gave, and trusted it: one answer
    /// ended the member.
    @Test func `the address that an unknown sender claims can neither end this member nor send it a stream`() throws {
        let node = try Node(1)
        node.transport.update(PeerList(members: [PeerList.Peer(id: MemberID(2), peerURLs: ["http://127.0.0.1:1"])]))
        let listener = try Listener(.loopback(port: 0))
        let message = Message(.heartbeat, from: MemberID(3), to: MemberID(1), term: Term(5))
        var headers = PeerServerTests.with("X-Server-From", "3").filter { $0.name != "X-PeerURLs" }
        headers += [("X-PeerURLs", "http://\(listener.address)"), ("Content-Type", "application/protobuf")]
        let client = PooledHTTPClient(node.loop)
        let request = HTTP1ClientRequest("POST", "/raft", headers: headers, body: .bytes(RaftpbCodec.encode(message)))
        let url = try TransportURL(node.url)
        var isAsking = false
        var sockets: [RawSocket] = []
        func post() {
            guard !isAsking, node.messages.isEmpty else { return }
            isAsking = true
            client.send(request, to: [url]) { _ in isAsking = false }
        }
        func answer() {
            while let socket = RawSocket.accept(listener) {
                sockets.append(socket)
                socket.send("HTTP/1.1 410 Gone\r\nX-Etcd-Cluster-ID: c\r\nX-Etcd-Swift-Refused: incarnation\r\nContent-Length: 0\r\n\r\n")
            }
            for socket in sockets { socket.pump() }
        }
        #expect(Node.run([node], also: post) { node.messages == [message] })
        node.transport.send(Message(.heartbeatResponse, from: MemberID(1), to: MemberID(3), term: Term(5)))
        #expect(Node.run([node], also: answer) { node.unreachables.contains(MemberID(3)) })
        #expect(sockets.map { $0.text.prefix(10) } == ["POST /raft"])
        #expect(node.removals.isEmpty && node.refusedBecause.isEmpty)
        client.close()
    }

    /// A joining member that was restarted knows nobody who could confirm its leader. Invented senders shut that one out for ever.
    @Test func `unknown senders cannot hold the places of those that come after them`() throws {
        let node = try Node(1) { ($0.remotesMax, $0.inquiryInterval) = (1, .zero) }
        node.transport.update(PeerList(isJoining: true))
        let client = PooledHTTPClient(node.loop)
        let url = try TransportURL(node.url)
        for sender in [3, 4] as [UInt64] {
            let message = Message(.heartbeat, from: MemberID(sender), to: MemberID(1), term: Term(5))
            let headers = PeerServerTests.with("X-Server-From", "\(sender)") + [("Content-Type", "application/protobuf")]
            client.send(HTTP1ClientRequest("POST", "/raft", headers: headers, body: .bytes(RaftpbCodec.encode(message))), to: [url]) { _ in }
            #expect(Node.run(node) { node.messages.contains(message) })
        }
        client.close()
    }
}
