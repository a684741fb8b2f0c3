import EtcdBase
import EtcdHTTP
import EtcdWire

/// The JSON of a long answer, piece by piece.
///
/// Relies on the order in which members encode the fields of their answers, that of their numbers.
final class LongAnswerText {
    private var json: JSONWriter
    /// The messages of which not all fields are written, from the outermost on, each with its end in the present part.
    private var levels: [(message: JSONWriter.OpenMessage, end: Int)]
    /// Answers other than a range's come in parts that do not hold whole fields.
    let takesParts: Bool

    init(_ method: GRPCMethod, _ writer: consuming JSONWriter) {
        levels = [(writer.open(method.messages.response), 0)]
        takesParts = method == .range
        json = writer
    }

    /// The text of the next fields of `part`, about `bytesMax` bytes of them. Moves `position`, to the part's end at last.
    func text(of part: Bytes, from position: inout Int, bytesMax: Int, isLast: Bool) throws(GRPCStatus) -> Bytes {
        levels[0].end = part.count
        let stop: Int = min(position + bytesMax, part.count)
        do throws(WireError) {
            while position < stop {
                try writeField(part.span, from: &position, bytesMax: bytesMax)
                while levels.count > 1, position == levels[levels.count - 1].end { json.close(levels.removeLast().message) }
            }
        } catch {
            throw GRPCStatus(code: GRPCCode.internal, message: "\(error)")
        }
        if isLast, position == part.count { json.close(levels.removeLast().message) }
        return json.takePart()
    }

    /// Writes one field of the innermost message, or enters it if it is a long message.
    private func writeField(_ span: RawSpan, from position: inout Int, bytesMax: Int) throws(WireError) {
        let last: Int = levels.count - 1
        var cursor: FieldCursor = try FieldCursor(span).nested(ByteRange(offset: position, count: levels[last].end - position))
        let inner: (type: any WireMessage.Type, range: ByteRange)? = try json.field(of: &levels[last].message, &cursor, span)
        position = cursor.position
        guard let inner else { return }
        guard inner.range.count > bytesMax else { return try json.value(encoded: span.subscripted(inner.range), as: inner.type) }
        levels.append((json.open(inner.type), position))
        position = Int(inner.range.offset)
    }
}
