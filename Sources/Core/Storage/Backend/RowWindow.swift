import EtcdBase

/// A range of rows as an export has to see them: those in the database, and among them those that compactions have deleted since it began.
struct RowWindow {
    let range: Range<Revision>
    /// Ascending. After a slice of a compaction has failed, a row may be here twice, and in the database too.
    var compacted: [CompactedRows.Row] = []

    /// Until `body` returns false.
    func readRows(_ writer: BackendWriter, _ body: (Revision, _ tombstone: Bool, RawSpan) -> Bool) throws(BackendError) {
        guard !compacted.isEmpty else {
            _ = try writer.readRows(from: range.lowerBound, before: range.upperBound, body)
            return
        }
        var (place, goesOn) = (0, true)
        _ = try writer.readRows(from: range.lowerBound, before: range.upperBound) { row, isTombstone, value in
            while goesOn, let kept = take(&place, before: row) { goesOn = body(kept.revision, kept.isTombstone, kept.value.span) }
            if goesOn { goesOn = body(row, isTombstone, value) }
            return goesOn
        }
        while goesOn, let kept = take(&place, before: .greatest) { goesOn = body(kept.revision, kept.isTombstone, kept.value.span) }
    }

    /// The same with the lengths alone.
    func readRowLengths(_ writer: BackendWriter, _ body: (Revision, _ tombstone: Bool, _ length: Int) -> Bool) throws(BackendError) {
        guard !compacted.isEmpty else { return try writer.readRowLengths(from: range.lowerBound, before: range.upperBound, body) }
        var (place, goesOn) = (0, true)
        try writer.readRowLengths(from: range.lowerBound, before: range.upperBound) { row, isTombstone, length in
            while goesOn, let kept = take(&place, before: row) { goesOn = body(kept.revision, kept.isTombstone, kept.value.count) }
            if goesOn { goesOn = body(row, isTombstone, length) }
            return goesOn
        }
        while goesOn, let kept = take(&place, before: .greatest) { goesOn = body(kept.revision, kept.isTombstone, kept.value.count) }
    }

    /// The deleted row at `place`, if it comes before this row of the database. Moves `place` past all copies of either.
    private func take(_ place: inout Int, before row: Revision) -> CompactedRows.Row? {
        guard place < compacted.count, compacted[place].revision <= row else { return nil }
        let found = compacted[place]
        while place < compacted.count, compacted[place].revision == found.revision { place += 1 }
        return found.revision < row ? found : nil
    }
}
