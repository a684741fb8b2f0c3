import EtcdBase
import EtcdWire

/// A raft snapshot, as a .snap file holds it: the v2 store's JSON, and the membership at one index.
package struct RaftSnapshot: Hashable, Sendable {
    package var index: LogIndex
    package var term: Term
    package var configuration: ConfState
    package var data: Bytes

    package init(index: LogIndex, term: Term, configuration: ConfState, data: Bytes) {
        self.index = index
        self.term = term
        self.configuration = configuration
        self.data = data
    }

    package var name: SnapName { SnapName(term: term, index: index) }
    /// The log's record of the snapshot.
    package var record: WALSnapshot { WALSnapshot(index: index, term: term, configuration: configuration) }
}

/// Reads and writes .snap files: snappb.snapshot around raftpb.Snapshot (formats.md §3).
package enum SnapCodec {
    package enum Failure: Error, Hashable, Sendable, CustomStringConvertible {
        case empty
        case notASnapshot
        case checksum(stored: UInt32, computed: UInt32)
        /// The file is named after another index or term.
        case nameMismatch(SnapName)

        package var description: String {
            switch self {
            case .empty: return "snap: empty snapshot: the file or its content is empty"
            case .notASnapshot: return "the file cannot be decoded as a snapshot"
            case .checksum(let stored, let computed):
                return "snap: crc mismatch: the file says \(stored), its bytes give \(computed)"
            case .nameMismatch(let inner): return "the file holds the snapshot of another term or index, \(inner)"
            }
        }
    }

    package static func encode(_ snapshot: RaftSnapshot) -> ByteBlock {
        let metadata: Raftpb.SnapshotMetadata = .with {
            ($0.confState, $0.index, $0.term) = (snapshot.configuration.wire, snapshot.index.rawValue, snapshot.term.rawValue)
        }
        var message = ByteBuffer(capacity: snapshot.data.count + metadata.encodedSize + 16)
        message.field(0x0A, span: snapshot.data.span)
        message.field(0x12, always: metadata)
        var file = ByteBuffer(capacity: message.count + 16)
        file.field(0x08, always: UInt64(CRC32C.checksum(message.span)))
        file.field(0x12, always: message.span)
        return file.freeze()
    }

    /// Decodes the snapshot in `file`, which must have the term and index of `name`.
    package static func decode(_ file: Bytes, named name: SnapName) throws(Failure) -> RaftSnapshot {
        guard !file.isEmpty else { throw .empty }
        var sum: UInt64 = 0
        var content = ByteRange()
        var position = 0
        while position < file.count {
            guard let field = ProtobufField.next(in: file.span, at: &position) else { throw .notASnapshot }
            switch (field.number, field.wire) {
            case (1, .varint): sum = field.value
            case (2, .bytes): content = field.range
            default: throw .notASnapshot
            }
        }
        guard !content.isEmpty, sum != 0 else { throw .empty }
        let message = file.slice(Int(content.offset), count: content.count)
        let computed = CRC32C.checksum(message.span)
        guard UInt64(computed) == sum else { throw .checksum(stored: UInt32(truncatingIfNeeded: sum), computed: computed) }
        guard let snapshot = decode(message) else { throw .notASnapshot }
        guard snapshot.name == name else { throw .nameMismatch(snapshot.name) }
        return snapshot
    }

    private static func decode(_ message: Bytes) -> RaftSnapshot? {
        var snapshot = RaftSnapshot(index: .zero, term: .zero, configuration: ConfState(), data: Bytes())
        var position = 0
        while position < message.count {
            guard let field = ProtobufField.next(in: message.span, at: &position), field.wire == .bytes else { return nil }
            let inner = message.slice(Int(field.range.offset), count: field.range.count)
            switch field.number {
            case 1: snapshot.data = inner
            case 2:
                guard let metadata = try? Raftpb.SnapshotMetadata(decoding: inner) else { return nil }
                (snapshot.index, snapshot.term, snapshot.configuration) = (
                    LogIndex(metadata.index), Term(metadata.term), ConfState(metadata.confState)
                )
            default: return nil
            }
        }
        return snapshot
    }
}
