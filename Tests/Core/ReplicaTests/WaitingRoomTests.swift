import EtcdBase
import EtcdWire
import Testing

@testable import Replica

@Suite struct WaitingRoomTests {
    private static let start = Instant(nanoseconds: 1000)

    @Test func `a request that waits again keeps its time, and remembers every wait`() {
        var record = WaitRecord()
        record.begin(.barrier, now: Self.start)
        record.begin(.space, now: Self.start + .seconds(1))
        record.begin(.space, now: Self.start + .seconds(5))
        #expect(record.since == Self.start + .seconds(1) && record.last == .space)
        #expect(WaitReason.allCases.filter(record.contains) == [.space, .barrier])
    }

    @Test func `each reason has its own order and its own memory`() throws {
        let bench = try PartBench()
        var room = WaitingRoom(bytesMax: 500)
        for (ticket, reason) in [(1, WaitReason.space), (2, .hashing), (3, .space)] {
            let batch = bench.batch(.put, PartBench.put("k", "v"), ticket: UInt64(ticket))
            room.add((WaitingRequest(batch.requests[0], of: batch, for: reason, now: Self.start + .seconds(Int64(ticket))), nil))
        }
        #expect(!room.hasRoom(.space) && room.hasRoom(.hashing) && room.oldest(.space) == Self.start + .seconds(1))
        let tickets = (0..<3).map { _ in room.takeFirst(.space)?.waiting.request.ticket }
        #expect(tickets == [1, 3, nil] && room.hasRoom(.space) && room.count(.hashing) == 1)
    }
}
