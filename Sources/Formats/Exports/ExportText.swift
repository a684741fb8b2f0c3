import EtcdBase
import TextFormats

/// Writes the JSON of an export (docs/reference/export.md). Decides which bytes stand as text and which as base64, and escapes what an editor or a
/// terminal might change or hide.
package struct ExportText: ~Copyable {
    package static let version: Int64 = 1

    private var out = ByteBuffer()
    private var hasEntries = false

    package init() {}

    package var count: Int { out.count }

    /// What was written since the last call.
    package mutating func take() -> [UInt8] {
        defer { out.removeAll() }
        return out.span.array
    }

    // MARK: The document

    /// Without `prefix`, the export does not claim to have all keys under any.
    package mutating func begin(prefix: [UInt8]?, revision: Int64) {
        append("{\n  \"etcd_export\": \(Self.version),\n  ")
        if let prefix {
            append(field: "prefix", prefix)
            append(",\n  ")
        }
        append("\"revision\": \(revision),\n  \"keys\": [")
    }

    package mutating func add(_ key: [UInt8], _ value: [UInt8], lease: Int64) {
        append(hasEntries ? ",\n    " : "\n    ")
        append(entry: key, value, lease: lease)
        hasEntries = true
    }

    /// The closing brackets are what shows that an export is complete, so that there is no count to correct after an edit.
    package mutating func end() { append("\n  ]\n}\n") }

    // MARK: Its parts

    /// As `etcdctl lease` prints it. A number of 64 bits would be rounded by jq.
    package static func hex(_ lease: Int64) -> String { (lease < 0 ? "-" : "") + GoText.hex(lease.magnitude, width: 16) }

    package mutating func append(_ json: String) { out.append(json) }

    package mutating func append(entry key: [UInt8], _ value: [UInt8]?, lease: Int64) {
        append("{")
        append(field: "key", key)
        if let value {
            append(", ")
            append(field: "value", value)
        }
        if lease != 0 { append(", \"lease\": \"\(Self.hex(lease))\"") }
        append("}")
    }

    /// `"name": "text"`, or `"name_base64": "…"` for bytes that are not UTF-8 or have a NUL.
    package mutating func append(field name: String, _ bytes: [UInt8]) {
        append("\"")
        append(name)
        if Self.isPlain(bytes) {
            append("\": \"")
            out.append(bytes)
        } else if bytes.rawSpan.position(of: 0) == nil, let text = String(validating: bytes, as: UTF8.self) {
            append("\": \"")
            for scalar in text.unicodeScalars { append(escaping: scalar) }
        } else {
            append("_base64\": \"")
            Base64.encode(bytes, into: &out)
        }
        append("\"")
    }

    private static func isPlain(_ bytes: [UInt8]) -> Bool {
        for byte in bytes where byte < 0x20 || byte > 0x7E || byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") { return false }
        return true
    }

    private mutating func append(escaping scalar: Unicode.Scalar) {
        switch scalar {
        case "\"": append(#"\""#)
        case "\\": append(#"\\"#)
        case "\n": append(#"\n"#)
        case "\r": append(#"\r"#)
        case "\t": append(#"\t"#)
        case " "..."~": out.append(UInt8(scalar.value))
        case _ where GoText.isPrintable(scalar): append(String(scalar))
        default: for unit in scalar.utf16 { append(#"\u"# + GoText.hex(UInt64(unit), width: 4)) }
        }
    }
}
