import EtcdBase
import EtcdHTTP
import EtcdWire

/// The JSON of a long answer, piece by piece: of a range, a deletion, or a transaction with such in it. Only one piece of it is decoded at a time.
///
/// Relies on the order in which members encode the fields of their answers, that of their numbers.
final class LongAnswerText {
    enum Kind { case range, deletion, transaction, operation }

    /// A message of which not all fields are written.
    private struct Level {
        var kind: Kind
        /// Its end in the present part.
        var end: Int
        /// The last value was an element of its list.
        var isInList = false
    }

    private var json: JSONWriter
    /// From the outermost message to the innermost.
    private var levels: [Level]

    init(_ kind: Kind, _ writer: consuming JSONWriter) {
        json = writer
        levels = [Level(kind: kind, end: 0)]
        json.open()
    }

    /// Other answers come in parts that do not hold whole fields.
    var takesParts: Bool { levels[0].kind == .range }

    /// The text of the next fields of `part`, about `bytesMax` bytes of them. Moves `position`, to the part's end at last.
    func text(of part: Bytes, from position: inout Int, bytesMax: Int, isLast: Bool) throws(GRPCStatus) -> Bytes {
        levels[0].end = part.count
        let stop = min(position + bytesMax, part.count)
        do throws(WireError) {
            while position < stop {
                try write(part.span, from: &position, to: stop)
                while levels.count > 1, position == levels[levels.count - 1].end { endMessage() }
            }
        } catch {
            throw GRPCStatus(code: GRPCCode.internal, message: "\(error)")
        }
        if isLast, position == part.count { endMessage() }
        return json.takePart()
    }

    /// Writes some fields of the innermost message.
    private func write(_ span: RawSpan, from position: inout Int, to stop: Int) throws(WireError) {
        let level = levels[levels.count - 1]
        switch level.kind {
        case .range:
            let piece = try Etcdserverpb.RangeResponse(decoding: span, fields(span, from: &position, to: stop, end: level.end))
            json.field("header", message: piece.header)
            writeRows("kvs", piece.kvs)
            if piece.more || piece.count != 0 { endList() }
            json.field("more", bool: piece.more)
            json.field("count", int64: piece.count)
        case .deletion:
            let piece = try Etcdserverpb.DeleteRangeResponse(decoding: span, fields(span, from: &position, to: stop, end: level.end))
            json.field("header", message: piece.header)
            json.field("deleted", int64: piece.deleted)
            writeRows("prev_kvs", piece.prevKvs)
        case .transaction, .operation:
            var cursor = try cursor(span, at: position, end: level.end)
            let tag = try cursor.tag(span)
            switch (level.kind, tag.number) {
            case (.transaction, 3):
                beginList("responses")
                position = begin(.operation, try cursor.range(span, tag))
            case (.transaction, _):
                let piece = try Etcdserverpb.TxnResponse(decoding: span, fields(span, from: &position, to: position, end: level.end))
                json.field("header", message: piece.header)
                json.field("succeeded", bool: piece.succeeded)
            case (_, 1): position = begin(.range, try cursor.range(span, tag), "response_range")
            case (_, 3): position = begin(.deletion, try cursor.range(span, tag), "response_delete_range")
            case (_, 4): position = begin(.transaction, try cursor.range(span, tag), "response_txn")
            default:
                json.field("response_put", always: try Etcdserverpb.PutResponse(decoding: span, cursor.range(span, tag)))
                position = cursor.position
            }
        }
    }

    private func cursor(_ span: RawSpan, at position: Int, end: Int) throws(WireError) -> FieldCursor {
        try FieldCursor(span).nested(ByteRange(offset: position, count: end - position))
    }

    /// Whole fields from `position` on, up to `stop` or a little further, and one at least.
    private func fields(_ span: RawSpan, from position: inout Int, to stop: Int, end: Int) throws(WireError) -> ByteRange {
        let start = position
        var cursor = try cursor(span, at: start, end: end)
        repeat {
            let tag = try cursor.tag(span)
            try cursor.skip(span, tag)
        } while cursor.position < min(stop, end)
        position = cursor.position
        return ByteRange(offset: start, count: position - start)
    }

    // MARK: Structure

    /// Returns where the message's fields begin.
    private func begin(_ kind: Kind, _ content: ByteRange, _ name: String? = nil) -> Int {
        if let name { json.name(name) }
        json.open()
        let start = Int(content.offset)
        levels.append(Level(kind: kind, end: start + content.count))
        return start
    }

    private func endMessage() {
        endList()
        json.close()
        levels.removeLast()
    }

    private func beginList(_ name: String) {
        guard !levels[levels.count - 1].isInList else { return }
        levels[levels.count - 1].isInList = true
        json.name(name)
        json.openList()
    }

    private func endList() {
        guard levels[levels.count - 1].isInList else { return }
        levels[levels.count - 1].isInList = false
        json.closeList()
    }

    private func writeRows(_ name: String, _ rows: [Mvccpb.KeyValue]) {
        if !rows.isEmpty { beginList(name) }
        for row in rows { json.value(row) }
    }
}
