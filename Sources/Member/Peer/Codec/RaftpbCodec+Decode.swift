import EtcdBase
import EtcdWire
import Raft

/// Decodes raftpb.Message. Malformed bytes and messages that members never send each other are errors; nothing traps.
extension RaftpbCodec {
    /// The parts of the message that are bytes (entries' data, context, snapshot) point into `bytes`' block.
    package static func decode(_ bytes: Bytes, limits: PeerCodecLimits = PeerCodecLimits()) throws(PeerCodecError) -> Message {
        var decoder = Decoder(bytes: bytes, limits: limits)
        do throws(WireError) { try decoder.readMessage() } catch { throw .wire(error) }
        return try decoder.concluded()
    }

    /// The entry in the `count` bytes from `start` on. Its data points into `bytes`' block.
    static func decodeEntry(_ bytes: Bytes, at start: Int, count: Int) throws(PeerCodecError) -> Entry {
        var problem: PeerCodecError?
        let entry: Entry
        do throws(WireError) {
            let whole = try FieldCursor(bytes.span)
            entry = try decodeEntry(bytes, try whole.nested(ByteRange(offset: start, count: count)), &problem)
        } catch { throw .wire(error) }
        if let problem { throw problem }
        return entry
    }

    private static func decodeEntry(
        _ bytes: Bytes, _ start: FieldCursor, _ problem: inout PeerCodecError?
    ) throws(WireError) -> Entry {
        let span = bytes.span
        var cursor = start
        var kind: UInt64 = 0
        var term: UInt64 = 0
        var index: UInt64 = 0
        var data = ByteRange()
        while !cursor.isAtEnd {
            let tag = try cursor.tag(span)
            switch tag.number {
            case 1: kind = try cursor.number(span, tag)
            case 2: term = try cursor.number(span, tag)
            case 3: index = try cursor.number(span, tag)
            case 4: data = try cursor.range(span, tag)
            default: try cursor.skip(span, tag)
            }
        }
        guard kind <= 2, let known = EntryKind(rawValue: UInt8(kind)) else {
            problem = problem ?? .unknownEntryKind(kind)
            return Entry(term: .zero, index: .zero, data: Bytes())
        }
        let content = data.isEmpty ? Bytes() : bytes.slice(Int(data.offset), count: data.count)
        return Entry(term: Term(term), index: LogIndex(index), kind: known, data: content)
    }

    /// One pass over one message.
    private struct Decoder {
        let bytes: Bytes
        let limits: PeerCodecLimits
        var message = Message(.heartbeat, to: .zero)
        var kind: UInt64 = 0
        var fields = SharedFields()
        /// The first part that is well-formed but not allowed.
        var problem: PeerCodecError?

        init(bytes: Bytes, limits: PeerCodecLimits) {
            self.bytes = bytes
            self.limits = limits
        }

        mutating func readMessage() throws(WireError) {
            let bytes = self.bytes
            let span = bytes.span
            var cursor = try FieldCursor(span)
            while !cursor.isAtEnd, problem == nil {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: kind = try cursor.number(span, tag)
                case 2: message.to = MemberID(try cursor.number(span, tag))
                case 3: message.from = MemberID(try cursor.number(span, tag))
                case 4: message.term = Term(try cursor.number(span, tag))
                case 5: fields.logTerm = try cursor.number(span, tag)
                case 6: fields.index = try cursor.number(span, tag)
                case 7:
                    guard message.entries.count < limits.entriesMax else {
                        problem = .tooManyEntries(UInt64(message.entries.count) + 1, max: limits.entriesMax)
                        return
                    }
                    message.entries.append(try RaftpbCodec.decodeEntry(bytes, try cursor.nested(try cursor.range(span, tag)), &problem))
                case 8: fields.commit = try cursor.number(span, tag)
                case 9: message.snapshot = try snapshot(try cursor.nested(try cursor.range(span, tag)))
                case 10: fields.reject = try cursor.number(span, tag) != 0
                case 11: fields.rejectHint = try cursor.number(span, tag)
                case 12: message.context = slice(try cursor.range(span, tag))
                default: try cursor.skip(span, tag)
                }
            }
        }

        func concluded() throws(PeerCodecError) -> Message {
            if let problem { throw problem }
            guard kind <= UInt64(UInt8.max), let known = MessageKind(rawValue: UInt8(kind)) else { throw .unknownKind(kind) }
            var message = message
            message.kind = known
            // Up to 3.5 every message carries an empty snapshot.
            if known != .snapshot { message.snapshot = nil } else if message.snapshot == nil { throw .snapshotMissing }
            fields.fill(&message)
            return message
        }

        private func slice(_ range: ByteRange) -> Bytes {
            range.isEmpty ? Bytes() : bytes.slice(Int(range.offset), count: range.count)
        }

        private func snapshot(_ start: FieldCursor) throws(WireError) -> Snapshot {
            let span = bytes.span
            var cursor = start
            var snapshot = Snapshot(metadata: SnapshotMetadata())
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: snapshot.data = slice(try cursor.range(span, tag))
                case 2:
                    let wire: Raftpb.SnapshotMetadata = try .init(decoding: span, try cursor.range(span, tag))
                    snapshot.metadata = SnapshotMetadata(index: LogIndex(wire.index), term: Term(wire.term), confState: ConfState(wire.confState))
                default: try cursor.skip(span, tag)
                }
            }
            return snapshot
        }
    }
}
