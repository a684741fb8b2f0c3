import EtcdBase
import Testing

@testable import MVCC

@Suite struct DroppedRevisionsTests {
    @Test(arguments: [0, 1, 2, 2048, 2049, 11_000])
    func `revisions come back in order, however they were found`(count: Int) {
        var random = RandomSource(seed: UInt64(count))
        var (dropped, all) = (DroppedRevisions(), [Revision]())
        for _ in 0..<count {
            let main = Int64(random.next() >> [1, 30, 52, 60][Int(random.next() % 4)])
            all.append(Revision(main: main, sub: Int64(random.next() >> [34, 56, 63][Int(random.next() % 3)])))
            dropped.append(all[all.count - 1])
        }
        #expect(Array(dropped.sorted()) == all.sorted() && dropped.count == count)
    }

    @Test func `reading can begin at any revision`() {
        var packed = PackedRevisions([Revision(main: 2, sub: 0), Revision(main: 2, sub: 5), Revision(main: 900, sub: 1)])
        packed.remove(before: Revision(main: 2, sub: 5))
        #expect(packed.first == Revision(main: 2, sub: 5))
        packed.remove(before: Revision(main: 900, sub: 2))
        #expect(packed.first == nil)
    }
}
