import EtcdBase
import EtcdWire
import MVCC

/// A call of usagepb.Usage that is under way. It is one of the `LongAnswers`, and works in slices. Replica's thread.
protocol UsageScan: AnyObject {
    /// The revision that the index has to keep for it.
    var revision: Int64 { get }
    /// It has left its last turn to other clients.
    var hasYielded: Bool { get set }

    /// Works for about `effort` (`UsageCursor`). True: it is done, and has appended its response, which has no header.
    func advance(in store: borrowing Store, effort: Int, into out: inout ByteBuffer) throws(StoreError) -> Bool
}

/// Children: one pass over the whole prefix for each page.
final class ChildrenScan: UsageScan {
    private var cursor: UsageCursor
    private var tally: ChildTally
    private let isPartial: Bool
    var hasYielded = false

    init(_ cursor: UsageCursor, _ tally: consuming ChildTally, isPartial: Bool) {
        self.cursor = cursor
        self.tally = tally
        self.isPartial = isPartial
    }

    var revision: Int64 { cursor.revision }

    func advance(in store: borrowing Store, effort: Int, into out: inout ByteBuffer) throws(StoreError) -> Bool {
        try store.advance(&cursor, effort: effort, into: &tally)
        guard cursor.isAtEnd else { return false }
        var response = tally.finish()
        (response.revision, response.partial) = (revision, isPartial)
        response.encode(into: &out)
        return true
    }
}

/// Search: each call goes on where the last one has ended.
final class SearchScan: UsageScan {
    private var cursor: UsageCursor
    private var search: KeySearch
    private let isPartial: Bool
    var hasYielded = false

    /// About a tenth of a second. So a client can show progress, and needs no longer timeout for a larger store.
    private static let effortMax = 4 << 20

    init(_ cursor: UsageCursor, _ search: consuming KeySearch, isPartial: Bool) {
        self.cursor = cursor
        self.search = search
        self.isPartial = isPartial
    }

    var revision: Int64 { cursor.revision }

    func advance(in store: borrowing Store, effort: Int, into out: inout ByteBuffer) throws(StoreError) -> Bool {
        try store.advance(&cursor, effort: effort, into: &search)
        guard cursor.isAtEnd || search.isFull || cursor.effort >= Self.effortMax else { return false }
        var response = search.response
        (response.next, response.remaining) = (cursor.next, Int64(store.keyCount(leftTo: cursor)))
        (response.revision, response.partial) = (revision, isPartial)
        response.encode(into: &out)
        return true
    }
}
