import EtcdBase
import EtcdWire
import MVCC
import Testing

/// Previous values can make the events of a few short requests larger than the memory.
@Suite struct WatchMemoryTests {
    private static let value = String(repeating: "v", count: 1000)

    private static func filled() throws -> WatchFixture {
        var limits = WatchLimits()
        limits.eventBytesPerCall = 2500
        limits.freeMemory.fitsResponse = { $0 <= 4000 }
        var fixture = try WatchFixture(limits)
        for number in 10..<50 { try fixture.put("k\(number)", value) }
        return fixture
    }

    @Test(arguments: 1...5, [false, true])
    func `events that do not fit are split between revisions`(keysPerRevision: Int, isLive: Bool) throws {
        var fixture = try Self.filled()
        let start = fixture.store.currentRevision + 1
        if isLive { fixture.create(1, "k", to: "l") { $0.prevKv = true } }
        for first in stride(from: 10, to: 50, by: keysPerRevision) { try fixture.write(delete: "k\(first)", to: "k\(first + keysPerRevision)") }
        fixture.publish()
        if !isLive { fixture.create(1, "k", to: "l") { ($0.prevKv, $0.startRevision) = (true, start) } }
        fixture.create(2, "k", to: "l") { ($0.prevKv, $0.startRevision) = (true, start + 3) }
        fixture.catchUp()
        for (stream, first) in [(UInt64(1), 10), (2, 10 + 3 * keysPerRevision)] {
            let responses = fixture.take(stream).map(\.events)
            #expect(responses.joined().map { $0.prevKv?.key } == (first..<50).map { Array("k\($0)".utf8) })
            #expect(responses.allSatisfy { $0.count <= 7 })
            let revisions = responses.flatMap { Set($0.map { $0.kv?.modRevision }) }
            #expect(Set(revisions).count == revisions.count)
        }
    }

    @Test func `a revision that does not fit cancels only the watchers that need all of it`() throws {
        var fixture = try Self.filled()
        fixture.create(1, "k", to: "l") { $0.prevKv = true }
        fixture.create(2, "k", to: "l")
        try fixture.write(put: "k0", "before")
        try fixture.write(delete: "k1", to: "l")
        let deletion = fixture.store.currentRevision
        try fixture.write(put: "k0", "after")
        fixture.publish()
        fixture.create(3, "k", to: "l") { ($0.prevKv, $0.startRevision) = (true, deletion + 1) }
        fixture.catchUp()
        let cancelled = fixture.take(1)
        #expect(cancelled.flatMap(\.events).map { $0.kv?.modRevision } == [deletion - 1])
        #expect(cancelled.last?.compactRevision == deletion + 1)
        let counts = [fixture.take(2), fixture.take(3)].map { $0.flatMap(\.events).count }
        #expect(counts == [42, 1])
        let oversized = fixture.hub.oversizedRevision
        #expect(oversized == deletion)
    }
}
