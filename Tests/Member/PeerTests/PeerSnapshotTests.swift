import CEtcdSystem
import EtcdBase
import EtcdNetwork
import EtcdSystem
import Peer
import Raft
import Replica
import TestSupport
import Testing

/// Databases on their way between members.
struct PeerSnapshotTests {
    /// A snapshot and its open file.
    private final class Prepared: DatabaseSource {
        var outgoing: SendSnapshotEffect
        let file: FileDescriptor
        /// So much can be read.
        var writtenBytes = Int.max
        init(_ outgoing: SendSnapshotEffect, _ file: consuming FileDescriptor) {
            self.outgoing = outgoing
            self.file = file
        }

        func send(from node: Node) { node.transport.send(outgoing, self) }

        func read(_ count: Int, at offset: Int, into buffer: inout ByteBuffer) throws(SnapshotReadError) -> Bool {
            guard offset + count <= writtenBytes else { return false }
            do throws(FileError) { try file.read(count, at: offset, into: &buffer) } catch { throw SnapshotReadError("\(error)") }
            return true
        }
    }

    @Test func `a lost database is removed only when a leader's needs its room`() throws {
        let directory = try TemporaryDirectory()
        let lost = directory.path + "/lmdb.damaged"
        try Files.replace(lost, with: Bytes("x"))
        #expect(try DatabaseTransfer(directory.path + "/tmp-1", reserveBytes: 0).obstacle(toWriting: 1) == nil)
        #expect(try Files.kind(lost) == .file)
        #expect(try DatabaseTransfer(directory.path + "/tmp-2", reserveBytes: 1 << 60).obstacle(toWriting: 1) != nil)
        #expect(try Files.kind(lost) == nil)
    }

    private func snapshot(_ a: Node, _ b: Node, bytes: Int) throws -> Prepared {
        let file = try FileDescriptor("\(a.directory.path)/source", [.write, .create, .truncate])
        var piece = ByteBuffer(capacity: 1 << 20)
        var random = RandomSource(seed: 7)
        while piece.count < 1 << 20 { piece.append(littleEndian: random.next()) }
        for offset in stride(from: 0, to: bytes, by: 1 << 20) {
            try file.write(piece.span._extracting(unchecked: 0, count: min(1 << 20, bytes - offset)), at: offset)
        }
        let metadata = SnapshotMetadata(index: LogIndex(0xAB), term: Term(2), confState: ConfState(voters: [a.id, b.id]))
        let message = Message(
            .snapshot, from: a.id, to: b.id, term: Term(2), snapshot: Snapshot(metadata: metadata, data: Bytes("{}")))
        let content = SnapshotFile(content: 0, bytes: Int64(bytes), version: "3.6")
        return Prepared(SendSnapshotEffect(to: b.id, message: message, file: content), file)
    }

    @Test func `a database of 50 MB arrives whole, while other messages go on`() throws {
        let (a, b) = try #require(try Node.pair())
        let prepared = try snapshot(a, b, bytes: 50 << 20)
        prepared.send(from: a)
        a.transport.send(TransportTests.heartbeat(a, b, 5))
        #expect(Node.run(a, b) { a.sent.count == 1 && b.snapshots.count == 1 })
        #expect(a.sent.first?.succeeded == true && a.sent.first?.to == b.id)
        let received = try #require(b.snapshots.first)
        #expect(received.message == prepared.outgoing.message)
        let original = try Files.read("\(a.directory.path)/source")
        #expect(try Files.read(received.transfer.path) == original)
        #expect(b.messages.contains(TransportTests.heartbeat(a, b, 5)))
        #expect(a.metric("etcd_network_snapshot_send_success{To=\"2\"}") == 1)
        #expect(b.metric("etcd_network_snapshot_receive_success{From=\"1\"}") == 1)
    }

    /// A stranger can send one in the leader's name, which took the place of the leader's.
    @Test func `two databases for one snapshot have a file each, which goes when nothing needs it any more`() throws {
        let (a, b) = try #require(try Node.pair())
        for bytes in [1 << 20, 2 << 20] {
            let prepared = try snapshot(a, b, bytes: bytes)
            let before = b.snapshots.count
            prepared.send(from: a)
            #expect(Node.run(a, b) { b.snapshots.count == before + 1 && a.sent.count == before + 1 })
        }
        #expect(try b.snapshots.map { try Files.read($0.transfer.path).count } == [1 << 20, 2 << 20])
        b.snapshots.removeAll()
        #expect(Node.run(b) { (try? Files.list(b.directory.path)) == [] })
    }

    /// It had no place any more, so that any number of databases could be checked at the same time.
    @Test func `when the sender goes away while its database is being checked, the check holds its place until it ends, and no file stays`() throws {
        let node = try Node(1) { $0.snapshotsReceivedMax = 1 }
        node.transport.update(PeerList(members: [PeerList.Peer(id: MemberID(2), peerURLs: ["http://127.0.0.1:1"])]))
        let (begun, mayEnd) = (Mailbox<Bool>(waker: node.loop.waker), Inbox<Bool>())
        node.databaseCheck = { _, transfer in
            let isWritten = (try? FileDescriptor(transfer.store, [.write, .create])) != nil
            begun.post(isWritten)
            mayEnd.wait(until: Clock.now + .seconds(60))
            begun.post(transfer.obstacle(toWriting: 0) == "its sender has gone")
            return nil
        }
        let socket = try HostilePeerTests.upload("hello", to: node, isWhole: true)
        var answers: [Bool] = []
        #expect(
            Node.run([node], also: socket.pump) {
                begun.drain(into: &answers)
                return answers == [true]
            })
        #expect(try Files.list(node.directory.path).count == 2)
        socket.close()
        #expect(Node.run(node) { node.metric("etcd_network_snapshot_receive_failures{From=\"2\"}") == 1 })
        let second = try HostilePeerTests.upload("hello", to: node, isWhole: true)
        #expect(Node.run([node], also: second.pump) { second.text.hasPrefix("HTTP/1.1 500") })
        mayEnd.post(true)
        #expect(Node.run(node) { (try? Files.list(node.directory.path)) == [] })
        begun.drain(into: &answers)
        #expect(answers.last == true && node.snapshots.isEmpty)
    }

    /// One byte in half a minute was enough to hold a place, and four such uploads kept out every member that needed a database.
    @Test func `an upload without progress gives way to another one`() throws {
        let node = try Node(1) { $0.snapshotsReceivedMax = 1 }
        node.transport.update(PeerList(members: [PeerList.Peer(id: MemberID(2), peerURLs: ["http://127.0.0.1:1"])]))
        let slow = try HostilePeerTests.upload("hello", to: node, isWhole: false)
        #expect(Node.run([node], also: slow.pump) { (try? Files.list(node.directory.path))?.count == 1 })
        let other = try HostilePeerTests.upload("whole", to: node, isWhole: true)
        func pump() {
            slow.pump()
            other.pump()
        }
        #expect(Node.run([node], also: pump) { other.text.hasPrefix("HTTP/1.1 204") && slow.text.hasPrefix("HTTP/1.1 500") })
        #expect(node.snapshots.count == 1)
    }

    @Test func `a database is given up when its leader's term is over`() throws {
        let node = try Node(1) { $0.readTimeout = .milliseconds(300) }
        node.transport.update(PeerList(members: [PeerList.Peer(id: MemberID(2), peerURLs: ["http://127.0.0.1:1"])]))
        let socket = try HostilePeerTests.upload("hello", to: node, isWhole: false)
        #expect(Node.run([node], also: socket.pump) { (try? Files.list(node.directory.path))?.count == 1 })
        node.term = Term(2)
        #expect(Node.run([node], also: socket.pump) { socket.text.hasPrefix("HTTP/1.1 500") })
        #expect(Node.run(node) { (try? Files.list(node.directory.path)) == [] })
    }

    /// The receiver also imports and reads it.
    @Test func `the answer to a larger database may take longer`() throws {
        let (a, b) = try #require(
            try Node.pair {
                $0.snapshotAnswerTimeout = .milliseconds(50)
                $0.snapshotCheckBytes = 1000
            })
        let never = Inbox<Bool>()
        b.databaseCheck = { _, _ in
            never.wait(until: Clock.now + .milliseconds(300))
            return nil
        }
        let prepared = try snapshot(a, b, bytes: 1 << 20)
        prepared.send(from: a)
        #expect(Node.run(a, b) { a.sent.count == 1 })
        #expect(a.sent.first?.succeeded == true && b.snapshots.first?.message == prepared.outgoing.message)
    }

    @Test func `a snapshot for somebody else is refused and leaves nothing behind`() throws {
        let (a, b) = try #require(try Node.pair())
        let prepared = try snapshot(a, b, bytes: 1 << 20)
        prepared.outgoing.message.to = MemberID(9)
        prepared.send(from: a)
        #expect(Node.run(a, b) { a.sent.count == 1 })
        #expect(a.sent.first?.succeeded == false && b.snapshots.isEmpty)
        #expect(Node.run(a, b) { (try? Files.list(b.directory.path)) == [] })
    }

    @Test func `a file that is shorter than it was said to be is a failure on both sides`() throws {
        let (a, b) = try #require(try Node.pair())
        let prepared = try snapshot(a, b, bytes: 1 << 20)
        prepared.outgoing.file.bytes = 3 << 20
        prepared.send(from: a)
        #expect(Node.run(a, b) { a.sent.count == 1 && (try? Files.list(b.directory.path)) == [] })
        #expect(a.sent.first?.succeeded == false && b.snapshots.isEmpty)
        // And the next one is taken.
        prepared.outgoing.file.bytes = 1 << 20
        prepared.send(from: a)
        #expect(Node.run(a, b) { a.sent.count == 2 && b.snapshots.count == 1 })
    }

    @Test func `a snapshot for a member that is not there fails at once, one that goes away fails in time`() throws {
        let a = try Node(1)
        let prepared = try snapshot(a, a, bytes: 1000)
        prepared.send(from: a)
        #expect(a.sent.count == 1 && a.sent.first?.succeeded == false)
        let dead = PeerList.Peer(id: MemberID(5), peerURLs: ["http://\(try Listener(.loopback(port: 0)).address)"])
        a.transport.update(PeerList(members: [dead]))
        prepared.outgoing.to = MemberID(5)
        prepared.send(from: a)
        #expect(Node.run(a) { a.sent.count == 2 })
        #expect(a.sent.last?.succeeded == false)
    }
}
