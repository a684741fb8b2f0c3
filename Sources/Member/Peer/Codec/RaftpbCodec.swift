import EtcdBase
import EtcdWire
import Raft

/// raftpb.Message as bytes. Encodes in the dialect up to 3.6, in which every scalar is written, zero or not; decodes that and
/// the later one. Pure functions; any thread.
package enum RaftpbCodec {
    // MARK: Encoding

    package static func encode(_ message: borrowing Message, into out: inout ByteBuffer) {
        let fields = SharedFields(message)
        out.field(0x08, always: UInt64(message.kind.rawValue))
        out.field(0x10, always: message.to.rawValue)
        out.field(0x18, always: message.from.rawValue)
        out.field(0x20, always: message.term.rawValue)
        out.field(0x28, always: fields.logTerm)
        out.field(0x30, always: fields.index)
        for index in message.entries.indices {
            out.append(0x3A)
            out.append(varint: UInt64(size(message.entries[index])))
            encode(message.entries[index], into: &out)
        }
        out.field(0x40, always: fields.commit)
        if let snapshot = message.snapshot {
            out.append(0x4A)
            out.append(varint: UInt64(size(snapshot)))
            out.field(0x0A, span: snapshot.data.span)
            out.field(0x12, always: wire(snapshot.metadata))
        }
        out.field(0x50, always: fields.reject ? 1 : 0)
        out.field(0x58, always: fields.rejectHint)
        if !message.context.isEmpty { out.field(0x62, always: message.context.span) }
    }

    package static func encode(_ message: borrowing Message) -> Bytes {
        var out = ByteBuffer(capacity: sizeEstimate(message))
        encode(message, into: &out)
        return Bytes(out.freeze())
    }

    /// No less than the encoded size.
    static func sizeEstimate(_ message: borrowing Message) -> Int {
        var size = 112 + message.context.count
        for index in message.entries.indices { size += message.entries[index].data.count + 48 }
        if let snapshot = message.snapshot { size += self.size(snapshot) + 8 }
        return size
    }

    @inline(__always)
    static func size(_ entry: borrowing Entry) -> Int {
        let scalars = 4 &+ varintSize(entry.term.rawValue) &+ varintSize(entry.index.rawValue)
        guard !entry.data.isEmpty else { return scalars }
        return scalars &+ 1 &+ varintSize(UInt64(entry.data.count)) &+ entry.data.count
    }

    @inline(__always)
    static func encode(_ entry: borrowing Entry, into out: inout ByteBuffer) {
        out.append(0x08)
        out.append(entry.kind.rawValue)
        out.append(0x10)
        out.append(varint: entry.term.rawValue)
        out.append(0x18)
        out.append(varint: entry.index.rawValue)
        guard !entry.data.isEmpty else { return }
        out.append(0x22)
        out.append(varint: UInt64(entry.data.count))
        out.append(entry.data.span)
    }

    private static func size(_ snapshot: Snapshot) -> Int {
        (snapshot.data.isEmpty ? 0 : FieldSize.of(0x0A, byteCount: snapshot.data.count)) + FieldSize.of(0x12, always: wire(snapshot.metadata))
    }

    private static func wire(_ metadata: SnapshotMetadata) -> Raftpb.SnapshotMetadata {
        .with { ($0.confState, $0.index, $0.term) = (metadata.confState.wire, metadata.index.rawValue, metadata.term.rawValue) }
    }
}
