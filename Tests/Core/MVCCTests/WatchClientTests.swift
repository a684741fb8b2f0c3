import EtcdWire
import MVCC
import Testing

@Suite struct WatchClientTests {
    @Test func `watches are counted for the client that has them, and forgotten with its last stream`() throws {
        var f = try WatchFixture()
        for (stream, host, user) in [(1, "10.0.0.1", "alice"), (2, "10.0.0.1", "bob"), (3, "10.0.0.2", "")] as [(UInt64, String, String)] {
            f.hub.open(WatchFixture.stream(stream), for: WatchClient(host: host, user: user))
        }
        for _ in 0..<3 { f.create(1, "a") }
        f.create(2, "b")
        for _ in 0..<5 { f.create(3, "c") }
        var clients = f.hub.clients
        #expect(clients.map(\.use.watches) == [5, 3, 1] && clients.map(\.client.user) == ["", "alice", "bob"])
        var hosts = f.hub.hosts
        #expect(hosts.map(\.host) == ["10.0.0.2", "10.0.0.1"] && hosts.map(\.use.watches) == [5, 4] && hosts.map(\.use.streams) == [1, 2])
        f.hub.closeStream(WatchFixture.stream(3))
        f.hub.closeStream(WatchFixture.stream(1))
        (clients, hosts) = (f.hub.clients, f.hub.hosts)
        #expect(clients.map(\.client.user) == ["bob"] && hosts.map(\.use.watches) == [1])
    }

    /// 1,500 watches on keys of a megabyte held 1.4 GiB, and nobody knew whose they were.
    @Test func `a stream costs what its watches keep, until they are cancelled`() throws {
        var f = try WatchFixture()
        let stream = WatchFixture.stream(1)
        f.create(1, String(repeating: "k", count: 100_000))
        f.create(1, "a", to: String(repeating: "e", count: 50_000)) { $0.watchID = 7 }
        let both = f.hub.keptBytes(stream)
        f.cancel(1, 7)
        let one = f.hub.keptBytes(stream)
        #expect((150_000...152_000).contains(both) && (100_000...101_000).contains(one))
        f.hub.closeStream(stream)
        let none = f.hub.keptBytes(stream)
        #expect(none == 0)
    }

    /// The replica reports what a stream costs only when a request of its client has changed that.
    @Test func `a watch that a compaction has cancelled costs the same until its client cancels it`() throws {
        var f = try WatchFixture()
        let stream = WatchFixture.stream(1)
        for value in ["1", "2", "3"] { try f.put("a", value) }
        f.create(1, "a") { $0.startRevision = 2 }
        let before = f.hub.keptBytes(stream)
        try f.store.compact(to: 4)
        f.catchUp()
        let (last, after) = (f.take(1).last, f.hub.keptBytes(stream))
        #expect(last?.compactRevision == 4 && after == before)
        f.cancel(1, 0)
        let none = f.hub.keptBytes(stream)
        #expect(none == 0)
    }

    @Test func `events are pending until the client has taken them`() throws {
        var f = try WatchFixture()
        f.hub.open(WatchFixture.stream(1), for: WatchClient(host: "h"))
        f.create(1, "a")
        f.drain(1)
        for _ in 0..<10 { try f.put("a", "v") }
        let (sent, pending, own) = (f.hub.sentEvents, f.hub.pendingEvents, f.hub.clients.first?.use.pendingEvents)
        #expect(sent == 10 && pending == 10 && own == 10)
        f.drain(1, messages: 5)
        let half = f.hub.pendingEvents
        #expect((4...6).contains(half))
        f.drain(1)
        let (rest, total) = (f.hub.pendingEvents, f.hub.sentEvents)
        #expect(rest == 0 && total == 10)
        try f.put("a", "last")
        f.hub.closeStream(WatchFixture.stream(1))
        let left = f.hub.pendingEvents
        #expect(left == 0 && f.hub.clients.isEmpty)
    }
}
