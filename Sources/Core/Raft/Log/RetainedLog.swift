import EtcdBase

/// The log of a member whose store is lost. It is on disk, and of no use without the state at one of its entries, which a snapshot brings.
///
/// The member has acknowledged these entries, and others may have counted on that to commit them. So it votes only for members whose logs are up to
/// date with this one, and takes no snapshot after which entries would be missing.
package struct RetainedLog: Sendable {
    package var base: LogPosition
    /// Those after `base`, without a gap.
    package var entries: [Entry]

    package init(base: LogPosition, entries: [Entry]) {
        self.base = base
        self.entries = entries
    }

    package var last: LogPosition { entries.last.map { LogPosition(index: $0.index, term: $0.term) } ?? base }

    /// The entries that continue a snapshot at `position`. Nil: it is too old.
    func suffix(after position: LogPosition) -> ArraySlice<Entry>? {
        guard position.index >= base.index else { return nil }
        let offset = position.index.rawValue - base.index.rawValue
        if offset <= UInt64(entries.count) {
            let term = offset == 0 ? base.term : entries[Int(offset) - 1].term
            if term == position.term { return entries[Int(offset)...] }
        }
        return position.isUpToDate(with: last) ? [] : nil
    }
}
