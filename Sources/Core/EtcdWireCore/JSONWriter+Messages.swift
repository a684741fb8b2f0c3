import EtcdBase

/// Translates encoded messages to JSON, without decoding them.
extension JSONWriter {
    /// The object of a message whose fields are being written. They must come as `encode` writes them: once, and in ascending order.
    package struct OpenMessage {
        fileprivate let schema: MessageSchema
        /// The fields before this one are written.
        fileprivate var place: Int = 0
        /// The list of the field at `place` is open.
        fileprivate var isInList: Bool = false
        fileprivate var hasOneof: Bool = false
    }

    package mutating func value(_ message: some WireMessage) {
        // Only a message that is nested deeper than any decoder allows can fail.
        if (try? value(encoded: message.encoded().span, as: type(of: message))) == nil { literal("null") }
    }

    package mutating func value(encoded span: RawSpan, as type: any WireMessage.Type) throws(WireError) {
        let start: Mark = mark
        do throws(WireError) { try write(try FieldCursor(span), span, as: type) } catch {
            // Decoding merges and orders the fields, or finds the real error.
            rewind(to: start)
            let ordered: Bytes = try type.init(decoding: span).encoded()
            try write(try FieldCursor(ordered.span), ordered.span, as: type)
        }
    }

    private mutating func write(_ start: FieldCursor, _ span: RawSpan, as type: any WireMessage.Type) throws(WireError) {
        var (cursor, message): (FieldCursor, OpenMessage) = (start, open(type))
        while !cursor.isAtEnd {
            if let inner = try field(of: &message, &cursor, span) { try write(try cursor.nested(inner.range), span, as: inner.type) }
        }
        close(message)
    }

    package mutating func open(_ type: any WireMessage.Type) -> OpenMessage {
        open()
        return OpenMessage(schema: type.schema)
    }

    package mutating func close(_ message: OpenMessage) {
        if message.isInList { closeList() }
        close()
    }

    /// Writes the next field. Of a sub-message it writes only the name, and returns it for the caller to write.
    package mutating func field(of message: inout OpenMessage, _ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError)
        -> (type: any WireMessage.Type, range: ByteRange)?
    {
        let tag: FieldTag = try cursor.tag(span)
        guard let place = message.schema.fields[message.place...].firstIndex(where: { $0.number == tag.number }) else {
            guard !message.schema.fields.contains(where: { $0.number == tag.number }) else { throw .badTag(at: cursor.position) }
            try cursor.skip(span, tag)
            return nil
        }
        if message.isInList, place != message.place {
            closeList()
            message.isInList = false
        }
        let field: MessageSchema.Field = message.schema.fields[place]
        if field.presence == .oneof, exchange(&message.hasOneof, with: true) { throw .badTag(at: cursor.position) }
        message.place = field.isList ? place : place + 1
        switch field.kind {
        case .message(let type):
            _ = begin(place, of: &message, isZero: false)
            return (type, try cursor.range(span, tag))
        case .string:
            let text: String = try cursor.string(span, tag)
            if begin(place, of: &message, isZero: text.isEmpty) { value(text) }
        case .bytes:
            let range: ByteRange = try cursor.range(span, tag)
            if begin(place, of: &message, isZero: range.isEmpty) { value(span.subscripted(range)) }
        case .int64, .uint64, .uint32, .bool, .enumeration:
            guard field.isList else {
                write(try cursor.number(span, tag), at: place, of: &message)
                break
            }
            try cursor.numbers(span, tag) { write($0, at: place, of: &message) }
        }
        return nil
    }

    private mutating func write(_ number: UInt64, at place: Int, of message: inout OpenMessage) {
        guard begin(place, of: &message, isZero: number == 0) else { return }
        switch message.schema.fields[place].kind {
        case .int64: value(Int64(bitPattern: number))
        case .uint32: value(UInt32(truncatingIfNeeded: number))
        case .bool: value(number != 0)
        case .enumeration(let names): value(Int32(truncatingIfNeeded: number), of: NameTable(names))
        default: value(number)
        }
    }

    /// Writes what precedes a value. False: the value is left out.
    private mutating func begin(_ place: Int, of message: inout OpenMessage, isZero: Bool) -> Bool {
        guard !isZero || message.schema.fields[place].presence != .implicit else { return false }
        guard !message.isInList else { return true }
        name(message.schema.names[place])
        message.isInList = message.schema.fields[place].isList
        if message.isInList { openList() }
        return true
    }
}
