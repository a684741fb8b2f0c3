import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdWire

/// The keys of a range as of one revision, in their order, with one page in memory. Decides the size of the pages.
package final class KeyPages {
    private static let pageBytes = 4 << 20
    /// A Go member counts the rest of the range for each page, so small pages are slow. Large ones may meet large values.
    private static let limitMax = 4096

    private let cluster: PatientClient
    private var pages: RangePages
    private var page: [Mvccpb.KeyValue] = []
    private var position = 0
    /// The user may not read the whole range.
    private var readsSingleKeys = false
    /// The keys of the range; known after the first page.
    package private(set) var total = 0

    package init(_ cluster: PatientClient, _ range: RawKeyRange, at revision: Int64) {
        self.cluster = cluster
        pages = RangePages(.with { ($0.key, $0.rangeEnd, $0.revision, $0.limit) = (range.key, range.end, revision, 16) }, pinsRevision: false)
    }

    /// The next key, unless it is greater than `last`.
    package func next(through last: [UInt8]? = nil) throws(ClientError) -> Mvccpb.KeyValue? {
        while position == page.count {
            guard pages.hasMore else { return nil }
            try load()
        }
        if let last, page[position].key.compare(last.rawSpan) > 0 { return nil }
        position += 1
        return page[position - 1]
    }

    /// Passes over the keys before `key`, without reading pages that have only such keys.
    package func find(_ key: [UInt8]) throws(ClientError) -> Mvccpb.KeyValue? {
        if readsSingleKeys { return try cluster.read(key, at: pages.request.revision) }
        while position < page.count, page[position].key.compare(key.rawSpan) < 0 { position += 1 }
        if position == page.count { pages.request.key = key }
        do throws(ClientError) { return try next(through: key) } catch {
            guard error.known == .permissionDenied else { throw error }
            readsSingleKeys = true
            return try find(key)
        }
    }

    private func load() throws(ClientError) {
        (page, position) = ([], 0)
        let answer = try cluster.ask { client throws(ClientError) in try read(client) }
        page = answer.kvs
        total = max(total, Int(answer.count))
        pages.advance(past: answer)
        pages.fitLimit(to: answer, bytes: Self.pageBytes, keysMax: Self.limitMax)
    }

    private func read(_ client: BlockingClient) throws(ClientError) -> Etcdserverpb.RangeResponse {
        while true {
            do throws(ClientError) { return try client.call(.range, pages.request) } catch {
                guard error.isTimeout || error.code == GRPCCode.resourceExhausted, pages.reduceLimit() else { throw error }
                if error.isTimeout { throw error }
            }
        }
    }
}
