/// All limits of the log on disk, so that tests and the simulator can lower them.
package struct WALLimits: Hashable, Sendable {
    /// A segment is preallocated to this size. The save that reaches it is the segment's last (formats.md §2.3).
    package var segmentBytes = 64_000_000
    /// How far the writer fills a segment with zeros ahead of small writes.
    package var zerosAheadBytes = 64 << 10
    /// How much of a segment is read at once; a longer record gets its own, longer window.
    package var readWindowBytes = 1 << 20
    /// A record longer than this is treated as damage: the request limit keeps entries far smaller.
    package var recordBytesMax = 1 << 30
    /// Segments and .snap files kept by the purge; 0 keeps all.
    package var segmentsKept = 5
    package var snapshotsKept = 5

    package init() {}
}
