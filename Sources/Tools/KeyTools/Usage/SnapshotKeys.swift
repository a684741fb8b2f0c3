import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import MVCC
import Offline

/// Answers ranges, children and searches from a file, as a member with its data would answer root. The responses have no header.
package struct SnapshotKeys {
    package let index: IndexedKeys

    package init(index: IndexedKeys) {
        self.index = index
    }

    private static let answerBytesMax = 128 << 20

    package func range(_ request: Etcdserverpb.RangeRequest) throws -> Etcdserverpb.RangeResponse {
        guard !request.key.isEmpty else { throw ClientError(.emptyKey) }
        guard (0...2).contains(request.sortOrder.rawValue), (0...4).contains(request.sortTarget.rawValue) else {
            throw ClientError(.invalidSortOption)
        }
        let (revision, limit) = (try kept(request.revision), request.limit > 0 ? Int(request.limit) : .max)
        let isAscending = request.sortTarget == .key && request.sortOrder != .descend
        var response = Etcdserverpb.RangeResponse()
        var found: [Int] = []
        for position in index.positions(of: KeySelection(key: request.key, end: request.rangeEnd)) {
            guard let change = index.change(at: position, revision: revision) else { continue }
            response.count += 1
            if !request.countOnly, !isAscending || found.count <= limit, Self.passes(change, request) { found.append(position) }
        }
        if !isAscending { found = try sorted(found, request, revision) }
        response.more = found.count > limit
        var bytes = 0
        for position in found.prefix(limit) {
            guard let change = index.change(at: position, revision: revision) else { continue }
            var pair = Mvccpb.KeyValue()
            (pair.key, pair.value) = (index.key(at: position), request.keysOnly ? [] : try index.file.value(of: change))
            (pair.createRevision, pair.modRevision, pair.version, pair.lease) = (change.createRevision, change.revision, change.version, change.lease)
            bytes += pair.key.count + pair.value.count + 64
            guard bytes <= Self.answerBytesMax else { throw Self.tooLarge }
            response.kvs.append(pair)
        }
        return response
    }

    private static let tooLarge = ClientError(
        code: GRPCCode.resourceExhausted, message: "the range has more than \(answerBytesMax >> 20) MiB; ask for fewer keys")

    private static func passes(_ change: StoredKeys.Change, _ request: Etcdserverpb.RangeRequest) -> Bool {
        change.revision >= request.minModRevision && change.createRevision >= request.minCreateRevision
            && (request.maxModRevision == 0 || change.revision <= request.maxModRevision)
            && (request.maxCreateRevision == 0 || change.createRevision <= request.maxCreateRevision)
    }

    private func sorted(_ positions: [Int], _ request: Etcdserverpb.RangeRequest, _ revision: Int64) throws -> [Int] {
        guard request.sortTarget != .key else { return positions.reversed() }
        var items: [(number: Int64, value: [UInt8], position: Int)] = []
        var bytes = 0
        for position in positions {
            guard let change = index.change(at: position, revision: revision) else { continue }
            guard request.sortTarget == .value else {
                let number = request.sortTarget == .version ? change.version : request.sortTarget == .create ? change.createRevision : change.revision
                items.append((number, [], position))
                continue
            }
            bytes += change.valueBytes
            guard bytes <= Self.answerBytesMax else { throw Self.tooLarge }
            items.append((0, try index.file.value(of: change), position))
        }
        let sign = request.sortOrder == .descend ? -1 : 1
        items.sort { sign * ($0.number == $1.number ? $0.value.compare($1.value.rawSpan) : $0.number < $1.number ? -1 : 1) < 0 }
        return items.map(\.position)
    }

    package func children(_ request: Usagepb.ChildrenRequest) throws -> Usagepb.ChildrenResponse {
        try ClientError.refuse(namespace: request.namespace)
        let revision = try kept(request.revision)
        guard request.order != .history else { throw ClientError(code: GRPCCode.unimplemented, message: "the history of a file is not summed") }
        var tally = try ChildTally(request)
        for position in index.positions(of: KeySelection(prefix: request.prefix)) {
            guard let change = index.change(at: position, revision: revision) else { continue }
            index.withKey(at: position) { _ = tally.add($0, valueBytes: change.valueBytes) }
        }
        var response = tally.finish()
        response.revision = revision
        return response
    }

    /// One part, of a tenth of a second: other requests wait for it.
    package func search(_ request: Usagepb.SearchRequest) throws -> Usagepb.SearchResponse {
        try ClientError.refuse(namespace: request.namespace)
        let (revision, end) = (try kept(request.revision), Clock.now + .milliseconds(100))
        var search = try KeySearch(request)
        var unread = index.positions(of: KeySelection(prefix: request.prefix), from: request.start)
        while !search.isFull, let position = unread.popFirst() {
            if let change = index.change(at: position, revision: revision) {
                let value = search.readsValues ? try index.file.value(of: change) : []
                index.withKey(at: position) { search.add($0, value.rawSpan, modRevision: change.revision) }
            }
            if position % 64 == 0, Clock.now >= end { break }
        }
        var response = search.response
        (response.next, response.remaining, response.revision) = (unread.first.map(index.key) ?? [], Int64(unread.count), revision)
        return response
    }

    private func kept(_ wanted: Int64) throws(ClientError) -> Int64 {
        guard wanted > 0 else { return index.file.revision }
        guard wanted <= index.file.revision else { throw ClientError(.futureRev) }
        guard wanted >= index.file.compactRevision else { throw ClientError(.compacted) }
        return wanted
    }
}
