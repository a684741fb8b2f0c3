import EtcdClientCore
import EtcdWire
import Testing

@Suite struct RangePagesTests {
    private func page(_ keys: [UInt8], valueBytes: Int = 0, revision: Int64 = 7, more: Bool = true) -> Etcdserverpb.RangeResponse {
        .with { page in
            (page.header, page.more) = (.with { $0.revision = revision }, more)
            page.kvs = keys.map { key in .with { ($0.key, $0.value) = ([key], [UInt8](repeating: 1, count: valueBytes)) } }
        }
    }

    @Test(arguments: [(Int64(0), true, Int64(7)), (3, true, 3), (0, false, 0)])
    func `a page begins behind the last key, at the revision of the first page`(asked: Int64, pins: Bool, expected: Int64) {
        var pages = RangePages(.with { ($0.key, $0.rangeEnd, $0.revision) = ([1], [9], asked) }, pinsRevision: pins)
        pages.advance(past: page([1, 2]))
        pages.advance(past: page([3, 4], revision: 8))
        #expect(pages.hasMore && pages.request.key == [4, 0] && pages.request.rangeEnd == [9] && pages.request.revision == expected)
        pages.advance(past: page([5], more: false))
        #expect(!pages.hasMore)
    }

    @Test func `an empty page is the last one, whatever it says`() {
        var pages = RangePages(.init())
        pages.advance(past: page([]))
        #expect(!pages.hasMore)
    }

    @Test func `the size of pages follows the size of the values`() {
        var pages = RangePages(.with { $0.limit = 2 })
        var limits: [Int64] = []
        for valueBytes in [1, 1, 1, 3000, 20_000] {
            pages.fitLimit(to: page([1, 2], valueBytes: valueBytes), bytes: 10_000, keysMax: 100)
            limits.append(pages.request.limit)
        }
        #expect(limits == [8, 32, 100, 3, 1])
    }

    @Test func `a page that is too large shrinks down to one key`() {
        var pages = RangePages(.with { $0.limit = 100 })
        var limits: [Int64] = []
        while pages.reduceLimit() { limits.append(pages.request.limit) }
        #expect(limits == [12, 1])
    }
}
