import EtcdBase

/// What a log holds from a snapshot on: everything that Raft needs to continue, and that the writer needs to append.
package struct RecoveredLog: Sendable {
    /// The end of the log: where the next record goes.
    package struct Tail: Hashable, Sendable {
        package var segment: WALSegmentName
        package var offset: Int
        /// The running checksum up to there.
        package var sum: UInt32
    }

    /// The snapshot the log was read from, with the configuration its record holds; index 0 when there is none.
    package var snapshot: WALSnapshot
    package var metadata: WALMetadata
    /// The metadata record as it is on disk; later segments must repeat the same bytes.
    package var metadataBytes: Bytes
    package var state: HardState
    /// Entries from `snapshot.index` + 1 on, without gap.
    package var entries: [Entry]
    package var tail: Tail
    /// Of a log that was read from index 0: whether it has every change of the data since the cluster began. It has not if there was data when it
    /// began, as in a directory that was restored from a backup, or if a leader's snapshot took the place of entries.
    package var hasAllChanges: Bool
    /// The segments read, in order; the last is the tail's.
    package var segments: [WALSegmentName]

    package var lastIndex: LogIndex { entries.last?.index ?? snapshot.index }
}
