import EtcdBase
import EtcdWire

extension LMDBSalvage {
    struct Change {
        var key: [UInt8]
        var created: Int64
        var version: Int64
        var lease: Int64
    }

    func change(at place: LMDBStructure.KeyPlace) -> Change? {
        let bytes: RawSpan = file._extracting(unchecked: place.place, count: place.count)
        guard let pair = try? Mvccpb.KeyValue.View(decoding: bytes) else { return nil }
        return Change(key: bytes.subscripted(pair.key).array, created: pair.createRevision, version: pair.version, lease: pair.lease)
    }

    /// For each damaged row, the revision of an intact change that has replaced it. Nil unless that is certain.
    ///
    /// The damage may have hit the key of a short row. So that key counts only if its intact changes lack exactly this version, and no
    /// compaction has removed it.
    func successors() -> [Int64?] {
        var lost: [Change?] = []
        for row in damaged { lost.append(change(at: row.value)) }
        let keys: Set<[UInt8]> = Set(lost.compactMap { $0?.key })
        var histories: [[UInt8]: [(revision: Revision, change: Change)]] = [:]
        for row in keys.isEmpty ? [] : rows {
            if let intact = change(at: row.value), keys.contains(intact.key) { histories[intact.key, default: []].append((row.revision, intact)) }
        }
        let compacted: Int64 = compactedRevision
        return zip(damaged, lost).map { row, change in
            guard let change, let revision = RevisionKey.decode(row.key.rawSpan)?.revision, let history = histories[change.key],
                let next = history.first(where: { $0.revision > revision })
            else { return nil }
            let versions: [Int64] = history.filter { $0.change.created == change.created }.map(\.change.version)
            let fillsGap: Bool =
                next.change.created == change.created && next.change.version - 1 == change.version && !versions.contains(change.version)
            return row.isOutline || fillsGap && next.revision.main > compacted ? next.revision.main : nil
        }
    }
}
