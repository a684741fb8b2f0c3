import EtcdBase

/// Translates JSON to encoded messages. The fields keep the order of the text.
extension JSONReader {
    /// Reads the next object, and appends its encoding.
    package mutating func message(_ type: any WireMessage.Type, into out: inout ByteBuffer) throws(JSONError) {
        guard try peek() == UInt8(ascii: "{") else { throw mismatch("an object") }
        try open()
        let schema: MessageSchema = type.schema
        var (seen, hasOneof): (UInt64, Bool) = (0, false)
        while let place = try next(schema.spellings, &seen) {
            let field: MessageSchema.Field = schema.fields[place]
            if field.presence == .oneof, hasOneof, upcoming() != UInt8(ascii: "n") { throw duplicate() }
            guard field.isList else {
                if try value(of: field, into: &out), field.presence == .oneof { hasOneof = true }
                continue
            }
            guard try beginList() else { continue }
            let start: Int = out.count
            while try nextElement() {
                if case .enumeration = field.kind {
                    guard try peek() != UInt8(ascii: "n") else { throw mismatch("an enumeration value") }
                    _ = try value(of: field, into: &out)
                } else if try !value(of: field, into: &out) {
                    throw missingElement()
                }
            }
            if field.presence == .packed, out.count > start { Self.frame(field, from: start, &out) }
        }
    }

    /// False for null.
    private mutating func value(of field: MessageSchema.Field, into out: inout ByteBuffer) throws(JSONError) -> Bool {
        var (number, text): (UInt64?, [UInt8]?)
        switch field.kind {
        case .int64: number = try int64().map { UInt64(bitPattern: $0) }
        case .uint64: number = try uint64()
        case .uint32: number = try uint32().map { UInt64($0) }
        case .bool: number = try bool().map { $0 ? 1 : 0 }
        case .enumeration(let names): number = try enumeration(NameTable(names)).map { UInt64(bitPattern: Int64($0)) }
        case .string: text = try string().map { Array($0.utf8) }
        case .bytes: text = try bytes()
        case .message(let type):
            guard try !null() else { return false }
            let start: Int = out.count
            try message(type, into: &out)
            Self.frame(field, from: start, &out)
            return true
        }
        if let text, !text.isEmpty || field.presence != .implicit { out.field(field.number << 3 | 2, always: text) }
        if let number, number != 0 || field.presence != .implicit {
            if field.presence == .packed { out.append(varint: number) } else { out.field(field.number << 3, always: number) }
        }
        return number != nil || text != nil
    }

    /// Puts the tag and the length before the bytes from `start` on.
    private static func frame(_ field: MessageSchema.Field, from start: Int, _ out: inout ByteBuffer) {
        out.insert(varint: UInt64(out.count - start), at: start)
        out.insert(varint: UInt64(field.number << 3 | 2), at: start)
    }
}
