import EtcdBase

/// Gets the rows of bucket `key` while a store's file is checked, so that a start reads the file once and not twice.
///
/// The rows come in the order of the file, which is not that of their revisions. They end early at the first one that is damaged, without an error:
/// a receiver that has fewer than the store is of no use, and a scan then finds the reason.
package protocol RowReceiver: AnyObject, Sendable {
    /// Of a `LongRow` it gets the outline. False: no more rows are wanted.
    typealias Take = (Revision, _ isTombstone: Bool, _ row: RawSpan, LongRow?) -> Bool

    /// Called first. In a damaged file the number may be wrong.
    func expect(rowCount: Int)

    /// Calls `produce` once. Several threads call this at the same time, each with a part of the rows.
    func receive(_ produce: (Take) -> Void)
}
