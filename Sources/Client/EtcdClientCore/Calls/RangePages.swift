import EtcdWire

/// Reads a range page by page, in the order of the keys. Decides what to ask for next; the caller sends the requests, and waits in its own way.
package struct RangePages: Sendable {
    /// For the next page. Its `limit` is the size of that page.
    package var request: Etcdserverpb.RangeRequest
    package private(set) var hasMore = true
    private let pinsRevision: Bool

    /// If the request names no revision, all pages are read at that of the first. Without `pinsRevision` each is read at the newest one, which
    /// no compaction can interrupt.
    package init(_ request: Etcdserverpb.RangeRequest, pinsRevision: Bool = true) {
        self.request = request
        self.pinsRevision = pinsRevision
    }

    /// `page` is the answer to `request`.
    package mutating func advance(past page: Etcdserverpb.RangeResponse) {
        if pinsRevision, request.revision <= 0 { request.revision = page.header?.revision ?? 0 }
        hasMore = page.more && !page.kvs.isEmpty
        if let last = page.kvs.last { request.key = last.key + [0] }
    }

    /// Goes on with another range, at the same revision.
    package mutating func move(to range: RawKeyRange) { (request.key, request.rangeEnd, hasMore) = (range.key, range.end, true) }

    /// Lets the next page have about `bytes` if its values are like those of `page`. It grows in steps, because later values may be larger.
    package mutating func fitLimit(to page: Etcdserverpb.RangeResponse, bytes: Int, keysMax: Int) {
        guard page.more else { return }
        let keyBytes = page.encodedSize / max(1, page.kvs.count) + 1
        request.limit = max(1, min(Int64(bytes / keyBytes), 4 * request.limit, Int64(keysMax)))
    }

    /// After a page that was too large. False if it had only one key.
    package mutating func reduceLimit() -> Bool {
        guard request.limit > 1 else { return false }
        request.limit = max(1, request.limit / 8)
        return true
    }
}
