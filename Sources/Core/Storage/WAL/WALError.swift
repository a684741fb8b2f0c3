import EtcdBase

/// Why a log cannot be used: what is wrong, in which file, at which offset.
package struct WALError: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Problem: Hashable, Sendable {
        /// The directory holds no segment.
        case noSegments
        /// Segment numbers are not consecutive: the segment after `after` is `next`.
        case segmentMissing(after: WALSegmentName, next: WALSegmentName)
        /// No segment begins at or below the snapshot's index.
        case startMissing(snapshot: LogIndex, first: WALSegmentName)
        /// The log holds no valid record of this snapshot; an older snapshot may have one.
        case snapshotNotFound(WALSnapshot)
        /// The log's record of this snapshot's index has another term; another snapshot may match.
        case snapshotMismatch(WALSnapshot, recordedTerm: Term)
        /// The damage is in a record.
        case damaged(Damage)
        /// An earlier segment ends in the middle of a record.
        case tornInside(Tear)
        case conflictingMetadata
        /// The log's record of this snapshot names other members than its `.snap` file.
        case snapshotOfOthers(SnapName)
        case entryGap(expectedAtMost: LogIndex, found: LogIndex)
        /// The commit index of the last state lies beyond the last entry.
        case committedEntriesMissing(commit: LogIndex, last: LogIndex)
        /// The log ends before this place, up to which it had been synced.
        case syncedRecordsMissing(sequence: UInt64, offset: Int)
    }

    /// Damage that an interrupted write can't have caused.
    package enum Damage: Error, Hashable, Sendable {
        case checksum(stored: UInt32, computed: UInt32)
        case segmentChecksum(stored: UInt32, computed: UInt32)
        case notARecord
        case unknownType(UInt64)
        case badContent(WALRecordType)
        case lengthField(UInt64)
        case recordTooLong(Int)
        case zeroLengthBeforeData
        case headerMissing(WALRecordType)
        case termDecreased(from: Term, to: Term, index: LogIndex)
        case committedEntryReplaced(index: LogIndex, commit: LogIndex)
    }

    /// The signs of an interrupted write.
    package enum Tear: Hashable, Sendable {
        /// The file ends inside a length field.
        case lengthField
        /// The file ends inside a record of this many bytes.
        case record(Int)
        /// A 512-byte piece of the record is zero.
        case zeroSector
    }

    package var problem: Problem
    package var segment: WALSegmentName?
    /// Where the bad record begins in the segment file.
    package var offset: Int?

    package init(_ problem: Problem, segment: WALSegmentName? = nil, offset: Int? = nil) {
        self.problem = problem
        self.segment = segment
        self.offset = offset
    }

    /// True if the log is sound but has no valid record of the requested snapshot: reading from another one may succeed.
    package var isAboutSnapshot: Bool {
        switch problem {
        case .snapshotNotFound, .snapshotMismatch: return true
        case .noSegments, .segmentMissing, .startMissing, .damaged, .tornInside, .conflictingMetadata, .snapshotOfOthers, .entryGap,
            .committedEntriesMissing, .syncedRecordsMissing:
            return false
        }
    }

    package var description: String {
        var place = ""
        if let segment { place = "log segment \(segment)" }
        if let offset { place += ", offset \(offset)" }
        return (place.isEmpty ? "" : place + ": ") + problem.description
    }
}

extension WALError.Problem: CustomStringConvertible {
    private static let advice = "The log is damaged and was left as it is. \(Advice.replaceMember)."

    package var description: String {
        switch self {
        case .noSegments:
            return "wal: file not found: the log directory holds no segment. Check --wal-dir, or put the segments back. \(Advice.replaceMember)."
        case .segmentMissing(let after, let next):
            return "wal: file not found: between \(after) and \(next) at least one segment is missing. Put the missing files back. "
                + Self.advice
        case .startMissing(let snapshot, let first):
            return "wal: file not found: the log must be read from index \(snapshot) on, but its first segment is \(first). "
                + "A .snap file or earlier segments are missing; put them back. " + Self.advice
        case .snapshotNotFound(let snapshot):
            return "wal: snapshot not found: no valid record of the snapshot at index \(snapshot.index), term \(snapshot.term)."
        case .snapshotMismatch(let snapshot, let recorded):
            return "wal: snapshot mismatch: the log records term \(recorded) for the snapshot at index \(snapshot.index), "
                + "not \(snapshot.term)."
        case .damaged(let damage): return damage.description + " " + Self.advice
        case .tornInside(let tear): return "\(tear), though another segment follows. " + Self.advice
        case .conflictingMetadata:
            return "wal: conflicting metadata found: segments of different members or clusters are mixed. " + Self.advice
        case .snapshotOfOthers(let name):
            return
                "the file \(name) names other members than the log does: they belong to different clusters. Check --data-dir and --wal-dir, or put "
                + "the files back that belong together; nothing was changed."
        case .entryGap(let expected, let found):
            return "wal: slice bounds out of range: entry \(found) follows, but the next can be at most \(expected); entries are missing "
                + "(perhaps a newer .snap file that was damaged or removed held them). " + Self.advice
        case .committedEntriesMissing(let commit, let last):
            return "entries up to \(commit) are committed, but the log ends at \(last). " + Self.advice
        case .syncedRecordsMissing(let sequence, let offset):
            return "the log ends here, but it had been synced up to offset \(offset) of segment \(sequence): acknowledged entries are missing from "
                + "the log. " + Self.advice
        }
    }
}

extension WALError.Damage: CustomStringConvertible {
    package var description: String {
        switch self {
        case .checksum(let stored, let computed):
            return "walpb: crc mismatch: the record says \(stored), its bytes give \(computed)."
        case .segmentChecksum(let stored, let computed):
            return "wal: crc mismatch: the segment continues from \(stored), the one before it ends with \(computed)."
        case .notARecord: return "the record cannot be decoded."
        case .unknownType(let type): return "unexpected block type \(type)."
        case .badContent(let type): return "the content of a record of type \(type.rawValue) (\(type)) is not valid for this type."
        case .lengthField(let value): return "the length field 0x\(String(value, radix: 16)) does not fit the record that follows it."
        case .recordTooLong(let length): return "a record of \(length) bytes is longer than any valid one."
        case .zeroLengthBeforeData: return "a length field of zero is followed by data in the same disk sector."
        case .headerMissing(let type): return "the segment does not begin with a record of type \(type.rawValue) (\(type))."
        case .termDecreased(let from, let to, let index):
            return "entry \(index) has term \(to), less than the term \(from) before it."
        case .committedEntryReplaced(let index, let commit):
            return "entry \(index) replaces a committed entry (the commit index is \(commit))."
        }
    }
}

extension WALError.Tear: CustomStringConvertible {
    package var description: String {
        switch self {
        case .lengthField: return "unexpected EOF: the file ends inside a length field"
        case .record(let size): return "unexpected EOF: the file ends inside a record of \(size) bytes"
        case .zeroSector: return "unexpected EOF: a disk sector of the record was never written"
        }
    }
}
