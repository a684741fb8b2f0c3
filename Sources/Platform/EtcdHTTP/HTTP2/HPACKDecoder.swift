import EtcdBase

/// Reads the header blocks of one client (RFC 7541). All of them, also of requests that are refused: each may change the table.
struct HPACKDecoder: ~Copyable {
    private let known = HPACKStaticTable.shared
    private var table = HPACKTable()
    /// Memory for name and value of a field that is spelt out.
    private var spare = ByteBuffer()

    /// As long as this number stays the same, a block means what it meant before.
    var tableChanges: Int { table.changes }

    /// Adds to `head` what `rules` let through.
    mutating func decode(_ block: RawSpan, into head: inout RequestHead, _ rules: inout HeaderRules) throws(HTTP2Failure) {
        var position = 0
        var mayResize = true
        while position < block.byteCount {
            let first = block.byte(at: position)
            if first >= 0x80 {
                let number = try Self.number(block, &position, bits: 7)
                let entry = try entry(number)
                if number <= HPACKStaticTable.count {
                    Self.give(entry, known.text.span.part(entry), to: &head, &rules)
                } else {
                    Self.give(entry, table.text(of: entry), to: &head, &rules)
                }
            } else if first >= 0x40 {
                try spelt(block, &position, isRemembered: true, to: &head, &rules)
            } else if first >= 0x20 {
                let bytes = try Self.number(block, &position, bits: 5)
                guard mayResize, bytes <= HPACKTable.bytesMax else { throw Self.failure }
                table.resize(to: bytes)
                continue
            } else {
                try spelt(block, &position, isRemembered: false, to: &head, &rules)
            }
            mayResize = false
        }
    }

    private static var failure: HTTP2Failure { HTTP2Failure(.compressionError, "malformed header block") }

    private func entry(_ number: Int) throws(HTTP2Failure) -> HPACKEntry {
        guard number > 0 else { throw Self.failure }
        if number <= HPACKStaticTable.count { return known.entries[number - 1] }
        guard let entry = table[number - HPACKStaticTable.count - 1] else { throw Self.failure }
        return entry
    }

    @inline(__always)
    private static func give(_ entry: HPACKEntry, _ text: RawSpan, to head: inout RequestHead, _ rules: inout HeaderRules) {
        let nameCount = Int(entry.nameCount)
        let value = text._extracting(unchecked: nameCount, count: Int(entry.valueCount))
        if rules.admit(entry.kind, value, hasLegalValue: entry.hasLegalValue, bytes: text.byteCount) {
            head.add(entry.kind, text, nameCount: nameCount)
        }
    }

    /// A literal field (RFC 7541 §6.2). Its name may be that of a field in a table.
    private mutating func spelt(
        _ block: RawSpan, _ position: inout Int, isRemembered: Bool, to head: inout RequestHead, _ rules: inout HeaderRules
    ) throws(HTTP2Failure) {
        var field = ByteBuffer()
        swap(&field, &spare)
        field.removeAll(keepingCapacity: true)
        let number = try Self.number(block, &position, bits: isRemembered ? 6 : 4)
        let kind: FieldKind
        if number == 0 {
            try Self.string(block, &position, into: &field)
            kind = field.span.isHTTP2Name ? FieldKind(field.span) : .illegal
        } else {
            let entry = try entry(number)
            if number <= HPACKStaticTable.count {
                field.append(known.text.span.part(entry))
            } else {
                field.append(table.text(of: entry))
            }
            field.truncate(to: Int(entry.nameCount))
            kind = entry.kind
        }
        let nameCount = field.count
        try Self.string(block, &position, into: &field)
        take(field.span, nameCount: nameCount, kind, isRemembered: isRemembered, to: &head, &rules)
        // Nobody counts what an idle connection keeps.
        if field.capacity <= HPACKTable.bytesMax { swap(&field, &spare) }
    }

    private mutating func take(
        _ field: RawSpan, nameCount: Int, _ kind: FieldKind, isRemembered: Bool, to head: inout RequestHead, _ rules: inout HeaderRules
    ) {
        let value = field._extracting(unchecked: nameCount, count: field.byteCount - nameCount)
        let isLegal = value.isHTTP2Value(isPseudo: kind.rawValue <= FieldKind.unknownPseudo.rawValue)
        if rules.admit(kind, value, hasLegalValue: isLegal, bytes: field.byteCount) { head.add(kind, field, nameCount: nameCount) }
        if isRemembered { table.add(field, nameCount: nameCount, kind, hasLegalValue: isLegal) }
    }

    /// RFC 7541 §5.1. What is longer than four more bytes says nothing that could be valid here.
    @inline(__always)
    private static func number(_ block: RawSpan, _ position: inout Int, bits: UInt8) throws(HTTP2Failure) -> Int {
        let mask: UInt8 = (1 << bits) - 1
        let first = block.byte(at: position) & mask
        position += 1
        return first < mask ? Int(first) : try longNumber(block, &position, Int(mask))
    }

    private static func longNumber(_ block: RawSpan, _ position: inout Int, _ start: Int) throws(HTTP2Failure) -> Int {
        var number = start
        for shift in stride(from: 0, to: 28, by: 7) {
            guard position < block.byteCount else { break }
            let byte = block.byte(at: position)
            position += 1
            number += Int(byte & 0x7F) << shift
            if byte < 0x80 { return number }
        }
        throw failure
    }

    /// RFC 7541 §5.2
    private static func string(_ block: RawSpan, _ position: inout Int, into text: inout ByteBuffer) throws(HTTP2Failure) {
        guard position < block.byteCount else { throw failure }
        let isShortened = block.byte(at: position) >= 0x80
        let count = try number(block, &position, bits: 7)
        guard count <= block.byteCount - position else { throw failure }
        let bytes = block._extracting(unchecked: position, count: count)
        position += count
        if !isShortened { return text.append(bytes) }
        guard HuffmanCode.shared.decode(bytes, into: &text) else { throw failure }
    }
}

extension RawSpan {
    @inline(__always)
    @_lifetime(copy self)
    fileprivate func part(_ entry: HPACKEntry) -> RawSpan { _extracting(unchecked: Int(entry.start), count: entry.count) }

    /// A token in lower case, or a pseudo-header field's name (RFC 9113 §8.2.1).
    fileprivate var isHTTP2Name: Bool {
        guard byteCount > 0 else { return false }
        for index in 0..<byteCount {
            let byte = byte(at: index)
            guard isTokenByte(byte) || (index == 0 && byte == UInt8(ascii: ":")), !(UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(byte) else {
                return false
            }
        }
        return true
    }

    /// No control characters, and no blanks in a pseudo-header field. RFC 9113 §8.2.1 forbids blanks at the ends of others too, but grpc-go sends
    /// metadata as it is given.
    fileprivate func isHTTP2Value(isPseudo: Bool) -> Bool {
        guard byteCount > 0 else { return true }
        for index in 0..<byteCount {
            let byte = byte(at: index)
            if byte > 0x20, byte != 0x7F { continue }
            guard byte == 0x20 || byte == 0x09, !isPseudo else { return false }
        }
        return true
    }
}
