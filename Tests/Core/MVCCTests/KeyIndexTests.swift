import EtcdBase
import TestSupport
import Testing

@testable import MVCC

/// Compares the index with a sorted array, with enough keys for a tree of several levels.
@Suite struct KeyIndexTests {
    enum Shape: CaseIterable { case random, ascending, descending, sharedPrefix, binary, nested }

    private func key(_ shape: Shape, _ number: Int, _ random: inout RandomSource) -> [UInt8] {
        let digits = Array(String(number).utf8)
        let padded = [UInt8](repeating: 48, count: 8 - digits.count) + digits
        switch shape {
        case .random: return (0..<Int.random(in: 1...12, using: &random)).map { _ in UInt8.random(in: 97...122, using: &random) }
        case .ascending: return padded
        case .descending: return padded.map { 105 - $0 }
        case .sharedPrefix: return Array("/registry/pods/namespace-\(number % 7)/".utf8) + padded.reversed()
        case .binary: return (0..<Int.random(in: 1...6, using: &random)).map { _ in UInt8.random(in: 0...2, using: &random) }
        case .nested: return [UInt8](repeating: 97, count: 1 + number % 300)
        }
    }

    @Test(arguments: Repetitions.of(Shape.allCases))
    func `keys stay in order through insertions, deletions and compactions`(shape: Shape) {
        var random = RandomSource(seed: 11)
        var index = KeyIndex(hashSeed: 3)
        var alive: [[UInt8]: Int64] = [:]
        var revision: Int64 = 1
        for round in 0..<4 {
            for number in 0..<1000 {
                let name = key(shape, round * 1000 + number, &random)
                revision += 1
                put(&index, name, revision)
                alive[name] = revision
            }
            check(index, alive, &random)
            // Every second round deletes nearly all keys.
            for name in alive.keys.sorted(by: { $0.lexicographicallyPrecedes($1) })
            where Int.random(in: 0..<10, using: &random) < (round % 2 == 0 ? 3 : 9) {
                revision += 1
                delete(&index, name, revision)
                alive[name] = nil
            }
            check(index, alive, &random)
            var walk = index.startCompaction(to: revision, previous: -1, remembersHash: false)
            while !index.advance(&walk, budget: 100) {}
            let keyCount = index.keyCount
            // The last tombstone is at the compacted revision.
            #expect(keyCount == alive.count || keyCount == alive.count + 1)
            check(index, alive, &random)
        }
    }

    @Test(arguments: Repetitions.of(Shape.allCases))
    func `a restored index has each key once and in order, with its latest revision`(shape: Shape) {
        var random = RandomSource(seed: 5)
        var index = KeyIndex(hashSeed: 3)
        var alive: [[UInt8]: Int64] = [:]
        index.beginRestore(rowCount: 8000)
        var rows = RestoredRows()
        var leases: [UInt: Int64] = [:]
        for revision: Int64 in 2..<8000 {
            let name = key(shape, Int.random(in: 0..<4000, using: &random), &random)
            let isTombstone = alive[name] != nil && Int.random(in: 0..<3, using: &random) == 0
            alive[name] = isTombstone ? nil : revision
            let bytes = Bytes(name)
            rows.append(
                bytes.span, hash: index.hash(bytes.span), Revision(main: revision, sub: 0), isTombstone: isTombstone, create: revision, version: 1,
                lease: 0, valueBytes: 0)
            guard rows.rows.count == 100 || revision == 7999 else { continue }
            index.restore(rows, leases: &leases)
            rows.removeAll()
        }
        index.finishRestore()
        check(index, alive, &random)
        // It grows out of the memory that the restore has reserved, and then drops nearly all of it.
        var revision: Int64 = 8000
        for number in 4000..<16000 {
            let name = key(shape, number, &random)
            put(&index, name, revision)
            alive[name] = revision
            revision += 1
        }
        check(index, alive, &random)
        for name in Array(alive.keys).dropFirst(3) {
            delete(&index, name, revision)
            alive[name] = nil
            revision += 1
        }
        var walk = index.startCompaction(to: revision, previous: -1, remembersHash: false)
        while !index.advance(&walk, budget: 100) {}
        let keyCount = index.keyCount
        #expect(keyCount == 3)
        check(index, alive, &random)
    }

    @Test(arguments: Shape.allCases) func `two threads can sort one half of the keys each`(shape: Shape) {
        var random = RandomSource(seed: 9)
        var index = KeyIndex(hashSeed: 3)
        let names = Set((0..<5000).map { key(shape, $0, &random) })
        var items = names.map { KeySorter.Item(index.make(Bytes($0).span)) }
        let halves = KeySorter.halve(&items)
        #expect(abs(halves.middle - items.count / 2) <= max(items.count / 8, 32))
        unsafe items.withUnsafeMutableBufferPointer { items in
            unsafe _ = KeySorter.sort(items.extracting(..<halves.middle), halves.first)
            unsafe _ = KeySorter.sort(items.extracting(halves.middle...), halves.second)
        }
        #expect(items.map { $0.ref.key.array } == names.sorted { $0.lexicographicallyPrecedes($1) })
        // The keys live as long as the index.
        let keyCount = index.keyCount
        #expect(keyCount == 0)
    }

    private func put(_ index: inout KeyIndex, _ name: [UInt8], _ revision: Int64) {
        let bytes = Bytes(name)
        let hash = index.hash(bytes.span)
        index.put(index.find(bytes.span, hash), bytes.span, hash, Revision(main: revision, sub: 0), hasLease: false, valueBytes: 0)
    }

    private func delete(_ index: inout KeyIndex, _ name: [UInt8], _ revision: Int64) {
        guard let ref = index.find(Bytes(name).span) else { return #expect(Bool(false), "a live key is missing") }
        index.deleteUncounted(ref, Revision(main: revision, sub: 0))
        index.countDeleted(1, beside: ref)
    }

    private func check(_ index: borrowing KeyIndex, _ alive: [[UInt8]: Int64], _ random: inout RandomSource) {
        let sorted = alive.keys.sorted { $0.lexicographicallyPrecedes($1) }
        var seen: [[UInt8]] = []
        var walk = index.walkAll()
        while let ref = walk.next() { if ref.isAlive { seen.append(ref.key.array) } }
        #expect(seen == sorted)
        let total = index.liveCount
        #expect(total == sorted.count)
        for (name, revision) in alive where Int.random(in: 0..<10, using: &random) == 0 {
            let found = index.revision(of: Bytes(name).span, at: .max)
            #expect(found == Revision(main: revision, sub: 0))
        }
        for _ in 0..<8 {
            let start = sorted.randomElement(using: &random) ?? [97]
            let end = (sorted.randomElement(using: &random) ?? [98]) + (Bool.random(using: &random) ? [0] : [])
            // One zero byte is the end of the key space.
            if end == [0] { continue }
            let wanted = sorted.filter { !$0.lexicographicallyPrecedes(start) && $0.lexicographicallyPrecedes(end) }
            let (startBytes, endBytes) = (Bytes(start), Bytes(end))
            let range = BorrowedKeyRange(startBytes.span, endBytes.span)
            let count = index.liveCount(range)
            #expect(count == wanted.count)
            var walk = index.walk(range)
            var inRange: [[UInt8]] = []
            while let ref = walk.next() { if ref.isAlive { inRange.append(ref.key.array) } }
            #expect(inRange == wanted)
        }
    }

    @Test func `a key is found at each of its many revisions, which take little memory`() {
        var index = KeyIndex(hashSeed: 0)
        let count: Int64 = 20_000
        for revision in 2..<(2 + count) { put(&index, [107], revision) }
        for revision: Int64 in stride(from: 2, to: 2 + count, by: 97) {
            let found = index.revision(of: Bytes([107]).span, at: revision)
            #expect(found?.main == revision)
        }
        var walk = index.startCompaction(to: count / 2, previous: -1, remembersHash: false)
        var longest = 0
        var isDone = false
        while !isDone {
            let before = walk.dropped.count
            isDone = index.advance(&walk, budget: 1)
            longest = max(longest, walk.dropped.count - before)
        }
        #expect(longest <= 16, "a slice drops only a part of a long history")
        #expect(walk.dropped.count == Int(count / 2) - 2)
        let kept = index.revision(of: Bytes([107]).span, at: count / 2)
        let gone = index.revision(of: Bytes([107]).span, at: count / 2 - 1)
        #expect(kept?.main == count / 2 && gone == nil)
    }

    @Test func `a slice of a compaction looks at few keys, also when all are newer`() {
        var index = KeyIndex(hashSeed: 0)
        var random = RandomSource(seed: 1)
        for number in 0..<1000 { put(&index, key(.ascending, number, &random), Int64(number) + 10) }
        var walk = index.startCompaction(to: 5, previous: -1, remembersHash: false)
        var slices = 1
        while !index.advance(&walk, budget: 10) { slices += 1 }
        #expect(slices > 99 && walk.keepsNothing)
        walk = index.startCompaction(to: 10, previous: 5, remembersHash: false)
        while !index.advance(&walk, budget: 10) {}
        #expect(!walk.keepsNothing)
    }
}
