import EtcdBase

/// The pages in use of a bbolt file that is to be continued as a checkpoint.
struct CheckpointSurvey {
    private(set) var branches: [CheckpointRows.Branch] = []
    /// Those that `branches` does not have.
    private(set) var otherPages: [BoltExtent] = []
    let lastRow: Revision

    var allPages: [BoltExtent] { otherPages + branches.compactMap(\.extent) + branches.flatMap { $0.leaves.map(\.extent) } }

    /// Nil if the file has another page size, is cut, or has so few rows that they have no page.
    init?(_ reader: BoltReader) throws(BoltError) {
        guard reader.pageBytes == BoltFormat.pageBytes, !reader.isCut,
            let rows = try reader.buckets().first(where: { $0.text == Bucket.key.name }), case .page(let rootOfRows) = rows.contents,
            let lastKey = try reader.lastKey(of: rows), let last = RevisionKey.decode(lastKey.rawSpan)
        else { return nil }
        lastRow = last.revision
        for root in try reader.rootPages() where root != rootOfRows {
            try reader.walk(from: root) { otherPages.append(BoltExtent($0)) }
        }
        guard try addRows(from: rootOfRows, reader) else { return nil }
    }

    /// False unless the leaves have ascending rows.
    private mutating func addRows(from root: UInt64, _ reader: BoltReader) throws(BoltError) -> Bool {
        var isValid: Bool = true
        // A branch is of the lowest level if a leaf follows it.
        var lastBranch: BoltExtent?
        try reader.walk(from: root) { page in
            guard page.isLeaf else {
                if let upper = exchange(&lastBranch, with: BoltExtent(page)) { otherPages.append(upper) }
                return
            }
            let previous: Revision? = branches.last?.leaves.last?.firstRow
            guard let leaf = CheckpointLeaf(page), leaf.firstRow <= lastRow, previous.map({ $0 < leaf.firstRow }) ?? true else {
                isValid = false
                return
            }
            if lastBranch != nil || branches.isEmpty { branches.append(CheckpointRows.Branch(leaves: [], extent: lastBranch.take())) }
            branches[branches.count - 1].leaves.append(leaf)
        }
        return isValid
    }
}
