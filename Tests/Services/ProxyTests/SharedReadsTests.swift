import EtcdBase
import Testing

@testable import Proxy

@Suite struct SharedReadsTests {
    private func key(_ text: String, caller: UInt64 = 1) -> ReadKey { ReadKey(caller: caller, request: Bytes(text)) }
    private func reader(_ stream: UInt64) -> SharedReads.Reader { SharedReads.Reader(stream: stream, host: 1) }
    private func at(_ milliseconds: Int64) -> Instant { Instant(nanoseconds: 0) + .milliseconds(milliseconds) }

    private func add(_ reads: inout SharedReads, _ stream: UInt64, _ key: ReadKey, _ milliseconds: Int64 = 0) -> (read: Int, begins: Bool) {
        reads.add(reader(stream), key, deadline: .distantFuture, now: at(milliseconds))
    }

    @Test func `a reader never shares a read that began before it came`() {
        var reads = SharedReads()
        let first = add(&reads, 1, key("a"))
        let second = add(&reads, 2, key("a"))
        let third = add(&reads, 3, key("a"))
        #expect(first.begins && !second.begins && !third.begins)
        #expect(second.read != first.read && second.read == third.read)
        #expect(reads[first.read]?.readers == [reader(1)])
        #expect(reads.end(first.read, now: at(1)) == second.read)
        // Now the second has begun: the fourth reader is too late for it.
        let fourth = add(&reads, 4, key("a"), 2)
        #expect(!fourth.begins && fourth.read != second.read)
        #expect(reads[second.read]?.readers == [reader(2), reader(3)])
        #expect(reads.end(second.read, now: at(3)) == fourth.read)
        #expect(reads.end(fourth.read, now: at(4)) == nil && reads.isEmpty)
    }

    @Test func `callers and requests that differ share nothing`() {
        var reads = SharedReads()
        let all = [add(&reads, 1, key("a")), add(&reads, 2, key("a", caller: 2)), add(&reads, 3, key("b"))]
        #expect(all.allSatisfy(\.begins) && Set(all.map(\.read)).count == 3)
    }

    @Test func `a read that hangs holds others up only for a moment, and its end begins nothing twice`() {
        var reads = SharedReads(patience: .milliseconds(100))
        let hanging = add(&reads, 1, key("a"), 0)
        let next = add(&reads, 2, key("a"), 10)
        #expect(reads.takeOverdue(now: at(109)).isEmpty)
        #expect(reads.takeOverdue(now: at(110)) == [next.read] && reads.waitingCount == 0)
        #expect(reads.end(next.read, now: at(120)) == nil)
        // Another read takes the place of the one that has ended; the first must not begin it again.
        let other = add(&reads, 3, key("b"), 130)
        #expect(other.read == next.read && other.begins)
        #expect(reads.end(hanging.read, now: at(140)) == nil)
        #expect(reads[other.read]?.readers == [reader(3)])
    }

    @Test func `a read is given up when all its readers have left, and not before`() {
        var reads = SharedReads()
        let first = add(&reads, 1, key("a"))
        let second = add(&reads, 2, key("a"))
        _ = add(&reads, 3, key("a"))
        // It has not been sent: there is nothing to end.
        #expect(reads.remove(stream: 2, from: second.read) == false)
        #expect(reads.remove(stream: 1, from: first.read) == true)
        #expect(reads.end(first.read, now: at(1)) == second.read)
        #expect(reads.remove(stream: 3, from: second.read) == true)
        #expect(reads.end(second.read, now: at(2)) == nil && reads.isEmpty)
    }

    @Test func `a read whose readers have left while it waited is not sent`() {
        var reads = SharedReads()
        let first = add(&reads, 1, key("a"))
        let second = add(&reads, 2, key("a"))
        _ = reads.remove(stream: 2, from: second.read)
        #expect(reads.end(first.read, now: at(1)) == nil)
        #expect(reads.isEmpty && reads.waitingCount == 0)
        #expect(add(&reads, 3, key("a")).begins)
    }

    /// Whatever happens in which order: each reader gets one answer, of a read that began after it had come.
    @Test(arguments: [1, 2, 3, 4, 5] as [UInt64]) func `random orders keep the rule`(seed: UInt64) {
        var random = RandomSource(seed: seed)
        var reads = SharedReads(patience: .milliseconds(5))
        var arrivedAt: [UInt64: Int64] = [:]
        var begun: [Int] = []
        var answered: Set<UInt64> = []
        var time: Int64 = 0
        func end(_ position: Int) {
            let read = begun.remove(at: position)
            let ended = reads[read]!
            for reader in ended.readers {
                #expect(answered.insert(reader.stream).inserted, "seed \(seed)")
                #expect(ended.begunAt! >= at(arrivedAt[reader.stream]!), "seed \(seed)")
            }
            if let next = reads.end(read, now: at(time)) { begun.append(next) }
        }
        for stream in 1...3000 as ClosedRange<UInt64> {
            time += Int64.random(in: 0..<3, using: &random)
            let place = add(&reads, stream, key("\(Int.random(in: 0..<4, using: &random))"), time)
            arrivedAt[stream] = time
            if place.begins { begun.append(place.read) }
            begun += reads.takeOverdue(now: at(time))
            if !begun.isEmpty, Bool.random(using: &random) { end(Int.random(in: begun.indices, using: &random)) }
        }
        while !begun.isEmpty { end(0) }
        #expect(answered.count == 3000 && reads.isEmpty, "seed \(seed)")
    }
}
