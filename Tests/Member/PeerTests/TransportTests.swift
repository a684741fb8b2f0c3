import CEtcdSystem
import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import Peer
import Raft
import Replica
import Testing

/// Members over loopback: what one sends, the other receives, whatever happens to the links.
struct TransportTests {
    static func heartbeat(_ from: Node, _ to: Node, _ number: UInt64) -> Message {
        Message(.heartbeat, from: from.id, to: to.id, term: Term(1), commit: LogIndex(number))
    }

    static func append(_ from: Node, _ to: Node, after index: UInt64, bytes: Int = 100) -> Message {
        let entry = Entry(term: Term(1), index: LogIndex(index + 1), data: Bytes([UInt8](repeating: UInt8(index & 255), count: bytes)))
        return Message(
            .append, from: from.id, to: to.id, term: Term(1), logTerm: Term(1), index: LogIndex(index), entries: [entry],
            commit: LogIndex(index))
    }

    @Test func `messages of both streams arrive as they were and in order`() throws {
        let (a, b) = try #require(try Node.pair())
        let appends = (0..<500).map { TransportTests.append(a, b, after: $0, bytes: $0 % 50 == 0 ? 100_000 : 64) }
        let others = CodecTests.messages.filter { $0.kind != .snapshot && $0.kind != .append }.map { message in
            var message = message
            message.from = b.id
            message.to = a.id
            return message
        }
        for message in appends { a.transport.send(message) }
        for message in others { b.transport.send(message) }
        #expect(Node.run(a, b) { b.messages.count == appends.count && a.messages.count == others.count })
        #expect(b.messages == appends && a.messages == others)
        #expect(b.metric("etcd_network_peer_received_bytes_total{From=\"1\"}") > 1_000_000)
        #expect(a.metric("etcd_network_active_peers{Local=\"1\",Remote=\"2\"}") == 1)
    }

    @Test func `three members share what the leader encodes once`() throws {
        let nodes = try [Node(1), Node(2), Node(3)]
        for node in nodes {
            node.transport.update(PeerList(members: nodes.filter { $0.id != node.id }.map(\.peer)))
        }
        #expect(Node.run(nodes) { nodes[0].isStreaming(nodes[1]) && nodes[0].isStreaming(nodes[2]) })
        for index in 0..<200 {
            for target in nodes[1...] {
                nodes[0].transport.send(TransportTests.append(nodes[0], target, after: UInt64(index), bytes: index % 2 == 0 ? 10 : 5000))
            }
        }
        #expect(Node.run(nodes) { nodes[1].messages.count == 200 && nodes[2].messages.count == 200 })
        #expect(nodes[1].messages.map(\.entries) == nodes[2].messages.map(\.entries))
    }

    @Test func `while no stream is up, messages take the pipeline`() throws {
        let a = try Node(1)
        let b = try Node(2)
        // B does not reach A.
        b.transport.update(PeerList(members: [PeerList.Peer(id: a.id, peerURLs: ["http://127.0.0.1:1"])]))
        a.connect(to: b)
        a.transport.send(TransportTests.heartbeat(a, b, 7))
        #expect(Node.run(a, b) { b.messages.count == 1 })
        #expect(b.messages == [TransportTests.heartbeat(a, b, 7)])
        // A has dialled B, and hears it by that connection.
        #expect(Node.run(a, b) { b.transport.streams(to: a.id) == 2 })
        b.transport.send(TransportTests.heartbeat(b, a, 8))
        #expect(Node.run(a, b) { a.messages == [TransportTests.heartbeat(b, a, 8)] })
    }

    /// Anybody can send a request in a member's name.
    @Test func `once a member's stream is up, nothing counts that comes in its name by POST`() throws {
        let (a, b) = try #require(try Node.pair())
        b.transport.send(TransportTests.heartbeat(b, a, 1))
        #expect(Node.run(a, b) { a.messages.count == 1 })
        var headers = PeerServerTests.with("X-Server-From", "2")
        headers.append(("Content-Type", "application/protobuf"))
        let body = RaftpbCodec.encode(TransportTests.heartbeat(b, a, 2))
        let client = PooledHTTPClient(a.loop)
        var response: PooledHTTPClient.Response?
        client.send(HTTP1ClientRequest("POST", "/raft", headers: headers, body: .bytes(body)), to: [try TransportURL(a.url)]) {
            response = try? $0.get()
        }
        #expect(Node.run(a, b) { response != nil })
        #expect(response?.status == 204 && response?.header("x-etcd-swift-dropped") != nil && a.messages.count == 1)
        client.close()
    }

    /// A member that has just started posts what its clients ask, and a client would wait in vain if that were lost.
    @Test func `a client's request that a member posts counts while its stream is interrupted, and other messages do not`() throws {
        let a = try Node(1)
        let b = try Node(2)
        a.connect(to: b)
        b.connect(to: a)
        #expect(Node.run(a, b) { b.isStreaming(a) && a.transport.streams(to: b.id) == 2 })
        b.transport.send(TransportTests.heartbeat(b, a, 1))
        #expect(Node.run(a, b) { a.messages.count == 1 })
        b.transport.close()
        var proposal = Message(.proposal, from: b.id, to: a.id)
        proposal.entries = [Entry(term: .zero, index: .zero, kind: .normal, data: Bytes([1]))]
        let client = PooledHTTPClient(a.loop)
        func isTaken(_ message: Message) throws -> Bool {
            var headers = PeerServerTests.with("X-Server-From", "2")
            headers.append(("Content-Type", "application/protobuf"))
            var response: PooledHTTPClient.Response?
            client.send(
                HTTP1ClientRequest("POST", "/raft", headers: headers, body: .bytes(RaftpbCodec.encode(message))), to: [try TransportURL(a.url)]
            ) {
                response = try? $0.get()
            }
            #expect(Node.run([a]) { response != nil })
            #expect(response?.status == 204)
            return response?.header("x-etcd-swift-dropped") == nil
        }
        #expect(Node.run([a]) { (try? isTaken(proposal)) == true })
        #expect(try !isTaken(TransportTests.heartbeat(b, a, 2)))
        #expect(a.messages.dropFirst().allSatisfy { $0.kind == .proposal })
        client.close()
    }

    @Test func `a sender that this member does not know yet counts once another member confirms it`() throws {
        let a = try Node(1)
        let b = try Node(2)
        let new = try Node(3)
        let stranger = try Node(4)
        a.connect(to: b)
        b.connect(to: a)
        b.membersJSON = Bytes("[{\"id\":3,\"peerURLs\":[\"\(new.url)\"]}]")
        new.connect(to: a)
        stranger.connect(to: a)
        let nodes = [a, b, new, stranger]
        #expect(Node.run(nodes) { new.isStreaming(a) && a.transport.streams(to: new.id) == 2 })
        new.transport.send(TransportTests.heartbeat(new, a, 5))
        stranger.transport.send(TransportTests.heartbeat(stranger, a, 6))
        #expect(Node.run(nodes) { a.messages.count == 1 && stranger.unreachables.contains(a.id) })
        #expect(a.messages == [TransportTests.heartbeat(new, a, 5)])
    }

    /// Any answer from a former member's address counted as an answer, and the new leader's messages never did.
    @Test func `a leader is heard after all known members were replaced, and an address now belongs to another cluster`() throws {
        let a = try Node(1)
        let other = try Node(2, cluster: ClusterID(0xD))
        let leader = try Node(3)
        a.connect(to: other)
        leader.connect(to: a)
        #expect(Node.run(a, other, leader) { leader.active.contains(a.id) })
        leader.transport.send(TransportTests.heartbeat(leader, a, 5))
        #expect(Node.run(a, other, leader) { a.messages == [TransportTests.heartbeat(leader, a, 5)] })
        #expect(a.links[leader.id] == nil)
        // A member that this one knows can now say who the leader is.
        let back = try Node(4)
        back.connect(to: a)
        back.membersJSON = Bytes("[{\"id\":3,\"peerURLs\":[\"\(leader.url)\"]}]")
        a.connect(to: other, back)
        #expect(Node.run(a, other, leader, back) { a.links[leader.id] == true })
    }

    /// It knew nobody who could say that the leader is a member, and refused it for ever.
    @Test func `a joining member that was restarted before it had any data hears its leader`() throws {
        let joining = try Node(1)
        let leader = try Node(2)
        joining.transport.update(PeerList(isJoining: true))
        leader.connect(to: joining)
        #expect(Node.run(joining, leader) { leader.links[joining.id] == true })
        leader.transport.send(TransportTests.heartbeat(leader, joining, 5))
        #expect(Node.run(joining, leader) { joining.messages == [TransportTests.heartbeat(leader, joining, 5)] })
        joining.transport.send(TransportTests.heartbeat(joining, leader, 6))
        #expect(Node.run(joining, leader) { leader.messages == [TransportTests.heartbeat(joining, leader, 6)] })
        // A cluster of one adds its members itself.
        let alone = try Node(3)
        alone.transport.update(PeerList())
        leader.connect(to: joining, alone)
        leader.transport.send(TransportTests.heartbeat(leader, alone, 7))
        #expect(Node.run(joining, leader, alone) { leader.unreachables.contains(alone.id) })
        #expect(alone.messages.isEmpty)
    }

    @Test func `a member that comes back is connected to again`() throws {
        let a = try Node(1)
        var b: Node? = try Node(2)
        let address = try #require(b).listener.address
        a.connect(to: b!)
        b!.connect(to: a)
        #expect(Node.run(a, b!) { a.isStreaming(b!) })
        b = nil
        #expect(Node.run(a) { !a.active.contains(MemberID(2)) })
        a.transport.send(Message(.heartbeat, from: a.id, to: MemberID(2), term: Term(1)))
        #expect(Node.run(a) { a.unreachables.contains(MemberID(2)) })
        let back = try Node(2, address: address)
        back.connect(to: a)
        #expect(Node.run(a, back) { a.isStreaming(back) && back.isStreaming(a) })
        a.transport.send(TransportTests.heartbeat(a, back, 3))
        #expect(Node.run(a, back) { back.messages.contains(TransportTests.heartbeat(a, back, 3)) })
        #expect(a.metric("etcd_network_disconnected_peers_total{Local=\"1\",Remote=\"2\"}") >= 1)
        #expect(a.appendsBegun == [back.id, back.id])
    }

    @Test func `a quiet link stays up, for each side says that it is there`() throws {
        let (a, b) = try #require(try Node.pair { $0.readTimeout = .milliseconds(600) })
        let end = Clock.now + .seconds(3)
        #expect(Node.run(a, b) { Clock.now > end })
        // Where the machine itself paused for longer, they have found each other again.
        #expect(Node.run(a, b) { a.isStreaming(b) && b.isStreaming(a) })
    }

    @Test func `a peer that takes nothing loses messages, is reported, and holds up nobody else`() throws {
        let a = try Node(1) {
            $0.streamQueueBytesMax = 1 << 20
        }
        let b = try Node(2)
        let c = try Node(3)
        a.connect(to: b, c)
        b.connect(to: a, c)
        c.connect(to: a, b)
        #expect(Node.run(a, b, c) { a.isStreaming(b) && a.isStreaming(c) })
        // From here on, B's loop stands still.
        for index in 0..<400 {
            a.transport.send(TransportTests.append(a, b, after: UInt64(index), bytes: 50_000))
            if index % 4 == 0 { a.transport.send(TransportTests.append(a, c, after: UInt64(index / 4))) }
        }
        #expect(Node.run(a, c) { c.messages.count == 100 && a.unreachables.contains(b.id) })
        #expect(a.metric("etcd_network_peer_sent_failures_total{To=\"2\"}") > 0)
        #expect(!a.unreachables.contains(c.id))
    }

    @Test func `a peer that takes nothing for too long is cut off`() throws {
        let (a, b) = try #require(try Node.pair { $0.writeTimeout = .milliseconds(300) })
        for index in 0..<400 { a.transport.send(TransportTests.append(a, b, after: UInt64(index), bytes: 50_000)) }
        #expect(Node.run(a) { !a.isStreaming(b) && a.unreachables.contains(b.id) })
        // It wakes up and dials again.
        #expect(Node.run(a, b) { a.isStreaming(b) })
    }

    @Test func `the metrics of a removed member disappear`() throws {
        let (a, b) = try #require(try Node.pair())
        #expect(a.metric("etcd_network_known_peers{Local=\"1\",Remote=\"2\"}") == 1)
        a.transport.update(PeerList(members: [], removed: [b.id]))
        #expect(Node.run(a, b) { b.removals.contains(a.id) })
        let lines = a.metrics.exposition().split(separator: "\n")
        #expect(lines.filter { $0.hasPrefix("etcd_network_") }.isEmpty)
    }

    @Test func `a removed member is told so`() throws {
        let (a, b) = try #require(try Node.pair())
        a.transport.update(PeerList(members: [], removed: [b.id]))
        #expect(Node.run(a, b) { b.removals.contains(a.id) })
        let before = a.messages.count
        b.transport.send(TransportTests.heartbeat(b, a, 1))
        #expect(Node.run(a, b) { b.unreachables.contains(a.id) })
        #expect(a.messages.count == before)
    }

    @Test func `a member with another data directory than before is refused and told why`() throws {
        let a = try Node(1, incarnation: 0xAA)
        let b = try Node(2, incarnation: 0xBB)
        a.refusals[0xBB] = "it lost its disk"
        a.connect(to: b)
        b.connect(to: a)
        #expect(Node.run(a, b) { b.refusedBecause.contains("it lost its disk") })
        // It does not get what A writes, and A does not read what it writes.
        #expect(!a.isStreaming(b) && a.links[b.id] == nil)
        a.refusals.removeAll()
        #expect(Node.run(a, b) { a.isStreaming(b) && b.isStreaming(a) && a.links[b.id] == true })
        b.transport.update(PeerList())
        #expect(Node.run(a, b) { b.links[a.id] == false })
    }

    @Test func `other clusters and old versions are refused, on both sides`() throws {
        let a = try Node(1)
        let other = try Node(2, cluster: ClusterID(0xD))
        let old = try Node(3, version: "2.3.0")
        a.connect(to: other, old)
        other.connect(to: a)
        old.connect(to: a)
        for node in [other, old] {
            node.transport.send(TransportTests.heartbeat(node, a, 1))
            #expect(Node.run(a, other, old) { node.unreachables.contains(a.id) })
        }
        #expect(a.messages.isEmpty && !a.isStreaming(other) && !a.isStreaming(old))
    }

    /// A new founder took the number of the old member's directory for that of the new member at the same address, and refused the new
    /// member when it came.
    @Test func `an answer from another cluster says nothing about a member's data directory`() throws {
        let a = try Node(1)
        let old = try Node(2, cluster: ClusterID(0xD), incarnation: 0xBB)
        a.connect(to: old)
        a.transport.send(TransportTests.heartbeat(a, old, 1))
        #expect(Node.run(a, old) { a.unreachables.contains(old.id) })
        #expect(a.judged.isEmpty)
    }

    @Test func `of several URLs the one that works is found, and new ones are taken over`() throws {
        let a = try Node(1)
        let b = try Node(2)
        let dead = try Listener(.loopback(port: 0)).address
        a.transport.update(PeerList(members: [PeerList.Peer(id: b.id, peerURLs: ["http://\(dead)", b.url])]))
        b.connect(to: a)
        #expect(Node.run(a, b) { a.isStreaming(b) && b.isStreaming(a) })
        let c = try Node(3)
        c.transport.update(PeerList(members: [PeerList.Peer(id: a.id, peerURLs: ["http://\(dead)"])]))
        a.connect(to: b, c)
        for _ in 0..<20 { c.loop.turn(until: Clock.now + .milliseconds(1)) }
        c.connect(to: a)
        #expect(Node.run(a, b, c) { c.isStreaming(a) })
    }

    @Test func `probes measure the way to a peer`() throws {
        let (a, b) = try #require(try Node.pair { $0.probeInterval = .milliseconds(50) })
        #expect(Node.run(a, b) { a.metric("etcd_network_peer_round_trip_time_seconds_count{To=\"2\"}") > 0 })
    }

    @Test func `raft messages of one member to two others go out while one of them hangs up again and again`() throws {
        let a = try Node(1)
        let b = try Node(2)
        a.connect(to: b, try Node(3))
        b.connect(to: a)
        #expect(Node.run(a, b) { a.isStreaming(b) })
        for index in 0..<50 {
            a.transport.send(TransportTests.append(a, b, after: UInt64(index)))
            a.transport.send(Message(.heartbeat, from: a.id, to: MemberID(3), term: Term(1)))
            a.loop.turn(until: Clock.now)
        }
        #expect(Node.run(a, b) { b.messages.count == 50 && a.unreachables.contains(MemberID(3)) })
    }
}
