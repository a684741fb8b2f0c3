import EtcdWire
import TextFormats

/// One value of a report, and how it is written for people and in JSON. No byte of a user reaches a terminal as a control character.
package enum ReportCell: Sendable {
    package typealias Fields = [(name: String, cell: ReportCell)]

    case none
    case number(Int64)
    /// A number of bytes.
    case size(Int)
    case flag(Bool)
    /// In JSON a string if it is UTF-8, and otherwise `{"base64":"…"}`.
    case bytes([UInt8])
    /// Words of ours, which need no quotes.
    case text(String)
    case json([UInt8])
    case list([ReportCell])
    case object(Fields)
    /// One form for people, and another for JSON.
    indirect case either(ReportCell, ReportCell)

    package static func count(_ count: Int) -> ReportCell { .number(Int64(count)) }
    static func unsigned(_ number: UInt64) -> ReportCell { .number(Int64(clamping: number)) }
    package static func name(_ name: String) -> ReportCell { .bytes(Array(name.utf8)) }
    package static func names(_ names: [String]) -> ReportCell { .list(names.map(name)) }
    /// In hexadecimal, as `etcdctl` takes it.
    static func lease(_ id: Int64) -> ReportCell { id == 0 ? .none : .text((id < 0 ? "-" : "") + GoText.hex(id.magnitude, width: 16)) }

    var isNone: Bool { if case .none = self { true } else { false } }

    var isNumber: Bool {
        switch self {
        case .number, .size: true
        default: false
        }
    }

    package var text: String {
        switch self {
        case .none: ""
        case .number(let number): String(number)
        case .size(let bytes): bytes < 1000 ? String(bytes) + " B" : GoText.size(UInt64(bytes))
        case .flag(let flag): flag ? "true" : "false"
        case .bytes(let bytes): Self.word(bytes)
        case .text(let text): text
        case .json(let json): Self.lines(json)
        case .list, .object: joinedText
        case .either(let cell, _): cell.text
        }
    }

    private var joinedText: String {
        var out = ""
        out.reserveCapacity(256)
        appendParts(to: &out)
        return out
    }

    private func appendParts(to out: inout String) {
        var isFirst = true
        switch self {
        case .list(let cells):
            for cell in cells {
                if !isFirst { out += ", " }
                cell.appendNested(to: &out)
                isFirst = false
            }
        case .object(let fields):
            for (name, cell) in fields where !cell.isNone {
                if !isFirst { out += " " }
                out += name
                out += "="
                cell.appendNested(to: &out)
                isFirst = false
            }
        default: out += text
        }
    }

    private func appendNested(to out: inout String) {
        let brackets: (open: String, close: String)? =
            switch self {
            case .list: ("[", "]")
            case .object: ("{", "}")
            default: nil
            }
        if let brackets { out += brackets.open }
        appendParts(to: &out)
        if let brackets { out += brackets.close }
    }

    /// As they are if that is unambiguous, and otherwise in Go's quotes.
    static func word(_ bytes: [UInt8]) -> String {
        var (isPlain, isASCII) = (!bytes.isEmpty, true)
        for byte in bytes {
            if byte <= 0x20 || byte == 0x7F || byte == UInt8(ascii: "\"") { isPlain = false }
            if byte >= 0x80 { isASCII = false }
        }
        if isPlain, isASCII { return String(decoding: bytes, as: UTF8.self) }
        guard isPlain, let text = String(validating: bytes, as: UTF8.self), text.unicodeScalars.allSatisfy(GoText.isPrintable) else {
            return GoText.quote(bytes)
        }
        return text
    }

    /// Text as it is, with its line breaks and tabs; anything else in Go's quotes.
    static func lines(_ bytes: [UInt8]) -> String {
        guard let text = String(validating: bytes, as: UTF8.self) else { return GoText.quote(bytes) }
        for scalar in text.unicodeScalars where !(0x20..<0x7F).contains(scalar.value) {
            guard scalar == "\n" || scalar == "\t" || GoText.isPrintable(scalar) else { return GoText.quote(bytes) }
        }
        return text
    }

    package var jsonText: [UInt8] {
        var json = JSONWriter(.gatewayText)
        write(&json)
        return json.text
    }

    /// Unlike in the gateway, numbers have no quotes.
    private func write(_ json: inout JSONWriter) {
        switch self {
        case .none: json.literal("null")
        case .number, .flag: json.literal(text)
        case .size(let bytes): json.literal(String(bytes))
        case .text(let text): json.value(text)
        case .json(let text): json.literal(json: text)
        case .either(_, let cell): cell.write(&json)
        case .bytes(let bytes): json.value(bytes)
        case .list(let cells):
            json.list(values: cells) { $0.write(&$1) }
        case .object(let fields):
            json.open()
            for (name, cell) in fields {
                json.name(name)
                cell.write(&json)
            }
            json.close()
        }
    }
}
