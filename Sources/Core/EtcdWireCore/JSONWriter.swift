import EtcdBase

/// Writes messages as protobuf JSON. The default style is that of etcd's gateway (3.6): proto names, 64-bit integers as strings,
/// bytes as base64, enumerations as names, no white space. Methods with a name omit zero values, except those with the label
/// `always`.
package struct JSONWriter: ~Copyable {
    private var out = ByteBuffer(capacity: 256)
    /// True if the innermost object or list already has an element.
    private var needsComma = false
    private let style: Style
    /// Once the text is longer, no more keys and values are added to it.
    package var bytesMax = Int.max
    package private(set) var isCutOff = false

    package enum Style: Sendable {
        case gateway
        /// The same, with bytes as text where they are UTF-8, else as `{"base64":"…"}`.
        case gatewayText
        /// As Go's encoding/json writes the generated types, which is what etcdctl prints: numbers without quotes, enumerations
        /// as numbers, and characters with a meaning in HTML escaped.
        case go
    }

    package init(_ style: Style = .gateway) { self.style = style }

    package var text: [UInt8] { out.span.array }

    /// Returns the text and starts a new one.
    package mutating func take() -> Bytes {
        needsComma = false
        return Bytes(out.freeze())
    }

    /// Returns what was written since the last part. The text goes on.
    package mutating func takePart() -> Bytes { Bytes(out.freeze()) }

    typealias Mark = (count: Int, needsComma: Bool, isCutOff: Bool)

    var mark: Mark { (out.count, needsComma, isCutOff) }

    mutating func rewind(to mark: Mark) {
        out.truncate(to: mark.count)
        (needsComma, isCutOff) = (mark.needsComma, mark.isCutOff)
    }

    package mutating func open() { begin(UInt8(ascii: "{")) }
    package mutating func close() { end(UInt8(ascii: "}")) }

    /// Ends a line after a complete value.
    package mutating func endLine() { out.append(UInt8(ascii: "\n")) }

    package mutating func name(_ name: String) {
        separate()
        out.append(UInt8(ascii: "\""))
        out.append(name)
        out.append(UInt8(ascii: "\""))
        out.append(UInt8(ascii: ":"))
        needsComma = false
    }

    private mutating func begin(_ byte: UInt8) {
        separate()
        out.append(byte)
        needsComma = false
    }

    private mutating func end(_ byte: UInt8) {
        out.append(byte)
        needsComma = true
    }

    private mutating func separate() {
        if needsComma { out.append(UInt8(ascii: ",")) }
        needsComma = true
    }

    // Values

    package mutating func value(_ value: UInt64) { number(isNegative: false, value) }
    package mutating func value(_ value: Int64) { number(isNegative: value < 0, value.magnitude) }
    package mutating func value(_ value: UInt32) { literal(String(value)) }
    package mutating func value(_ value: Bool) { literal(value ? "true" : "false") }

    mutating func value(_ value: Int32, of names: NameTable) {
        if style != .go, let name = names.name(of: value) { quoted(name) } else { literal(String(value)) }
    }

    package mutating func value(_ value: String) {
        separate()
        out.append(jsonString: value, style == .go ? .html : .shortForms)
    }

    package mutating func value(_ value: [UInt8]) { self.value(value.rawSpan) }

    mutating func value(_ value: RawSpan) {
        guard out.count <= bytesMax else { return isCutOff = true }
        guard style == .gatewayText else { return base64(value) }
        if let text = String(validating: value.array, as: UTF8.self) { return self.value(text) }
        open()
        name("base64")
        base64(value)
        close()
    }

    private mutating func base64(_ value: RawSpan) {
        separate()
        out.append(UInt8(ascii: "\""))
        Base64.encode(value, into: &out)
        out.append(UInt8(ascii: "\""))
    }

    /// A literal such as a number, written as it is.
    package mutating func literal(_ text: String) {
        separate()
        out.append(text)
    }

    /// A value that is JSON already.
    package mutating func literal(json: [UInt8]) {
        separate()
        out.append(json)
    }

    private mutating func number(isNegative: Bool, _ magnitude: UInt64) {
        separate()
        if style != .go { out.append(UInt8(ascii: "\"")) }
        if isNegative { out.append(UInt8(ascii: "-")) }
        out.append(decimal: magnitude)
        if style != .go { out.append(UInt8(ascii: "\"")) }
    }

    private mutating func quoted(_ text: String) {
        separate()
        out.append(UInt8(ascii: "\""))
        out.append(text)
        out.append(UInt8(ascii: "\""))
    }

    // Lists that are not fields of messages

    package mutating func openList() { begin(UInt8(ascii: "[")) }
    package mutating func closeList() { end(UInt8(ascii: "]")) }

    /// Also an empty one. With a name it is a field.
    package mutating func list<Row>(_ name: String? = nil, values rows: [Row], _ value: (Row, inout JSONWriter) -> Void) {
        if let name { self.name(name) }
        openList()
        for row in rows { value(row, &self) }
        closeList()
    }

    /// An object for each row.
    package mutating func list<Row>(_ rows: [Row], _ fields: (Row, inout JSONWriter) -> Void) {
        list(values: rows) { row, json in
            json.open()
            fields(row, &json)
            json.close()
        }
    }

    package mutating func list<Row>(_ name: String, _ rows: [Row], _ fields: (Row, inout JSONWriter) -> Void) {
        self.name(name)
        list(rows, fields)
    }

    package mutating func list(_ name: String, texts: [String]) { list(name, values: texts) { $1.value($0) } }

    // Fields

    package mutating func field(_ name: String, uint64 value: UInt64) { if value != 0 { field(name, always: value) } }
    package mutating func field(_ name: String, int64 value: Int64) { if value != 0 { field(name, always: value) } }
    package mutating func field(_ name: String, bool value: Bool) { if value { field(name, always: value) } }
    package mutating func field(_ name: String, string value: String) { if !value.isEmpty { field(name, always: value) } }
    package mutating func field(_ name: String, bytes value: [UInt8]) { if !value.isEmpty { field(name, always: value) } }

    package mutating func field<M: WireMessage>(_ name: String, message: M?) {
        if let message { field(name, always: message) }
    }

    package mutating func field(_ name: String, always value: UInt64) { self.name(name); self.value(value) }
    package mutating func field(_ name: String, always value: Int64) { self.name(name); self.value(value) }
    package mutating func field(_ name: String, always value: UInt32) { self.name(name); self.value(value) }
    package mutating func field(_ name: String, always value: Bool) { self.name(name); self.value(value) }
    package mutating func field(_ name: String, always value: String) { self.name(name); self.value(value) }
    package mutating func field(_ name: String, always value: [UInt8]) { self.name(name); self.value(value) }
    package mutating func field<M: WireMessage>(_ name: String, always message: M) { self.name(name); value(message) }

    package mutating func field(_ name: String, list: [String]) { if !list.isEmpty { self.list(name, texts: list) } }
}
