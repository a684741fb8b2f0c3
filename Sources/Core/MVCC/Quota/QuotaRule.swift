import EtcdBase
import EtcdWire

/// The limits of one prefix, and how they are stored: as the value of an ordinary key below `keyPrefix`, such as
/// `{"keys":1000,"bytes":10000000,"warn":true}`. So rules are replicated, backed up and guarded by permissions like all keys, also by Go members.
package struct QuotaRule: Equatable, Sendable {
    /// The most keys. Nil: any number.
    package var keys: Int64?
    /// The most bytes of keys and values, without their history. Nil: any number.
    package var bytes: Int64?
    /// No write is refused.
    package var onlyWarns = false

    /// Why a key and its value are no rule.
    package struct Fault: Error, CustomStringConvertible {
        package let description: String
    }

    /// The prefix that a rule limits follows this in the rule's key. It has no leading slash, so that a permission for `/` does not include it.
    package static let keyPrefix = Array("__etcd/quota/".utf8)
    package static let countMax = 1000
    /// An error names the prefix, and has to fit into the trailers of a gRPC call.
    package static let prefixBytesMax = 512
    private static let valueBytesMax = 256

    package init() {}

    /// Unknown fields are refused, so that a misspelt limit is noticed.
    package init(key: RawSpan, value: RawSpan) throws(Fault) {
        guard key.byteCount - Self.keyPrefix.count <= Self.prefixBytesMax else {
            throw Fault(description: "the prefix has more than \(Self.prefixBytesMax) bytes")
        }
        guard value.byteCount <= Self.valueBytesMax else { throw Fault(description: "the value has more than \(Self.valueBytesMax) bytes") }
        let problem: String?
        do throws(JSONError) { problem = try read(value) } catch { problem = error.description }
        if let problem { throw Fault(description: problem) }
        guard keys != nil || bytes != nil else { throw Fault(description: "it has no limit") }
        guard keys ?? 0 >= 0, bytes ?? 0 >= 0 else { throw Fault(description: "a limit is negative") }
    }

    /// Returns what is wrong with a text that is valid JSON.
    private mutating func read(_ value: RawSpan) throws(JSONError) -> String? {
        var reader = try JSONReader(value, from: TextEncoding(of: value.array) == .markedUTF8 ? 3 : 0)
        guard reader.upcoming() == UInt8(ascii: "{") else { return "the value is no JSON object" }
        try reader.open()
        while let name = try reader.nextMember() {
            switch name {
            case "keys": keys = try reader.int64()
            case "bytes": bytes = try reader.int64()
            case "warn": onlyWarns = try reader.bool() ?? false
            default: return "the field \"\(Self.readable(Array(name.utf8)))\" is unknown"
            }
        }
        return reader.upcoming() == nil ? nil : "text follows the JSON object"
    }

    package var value: [UInt8] {
        let fields = [keys.map { "\"keys\":\($0)" }, bytes.map { "\"bytes\":\($0)" }, onlyWarns ? "\"warn\":true" : nil]
        return Array("{\(fields.compactMap { $0 }.joined(separator: ","))}".utf8)
    }

    /// Whether the key is below `keyPrefix`. Asked for every put: all but a few keys differ in their first eight bytes, `__etcd/q`.
    @inlinable
    package static func isRuleKey(_ key: RawSpan) -> Bool {
        key.byteCount >= 8 && key.loadBigEndian64(at: 0) == 0x5F5F_6574_6364_2F71 && key.begins(with: keyPrefix.rawSpan)
    }

    /// A prefix for messages and labels. What is not printable is written as `\xff`; different prefixes have different texts.
    package static func readable(_ prefix: [UInt8]) -> String {
        func escaped(_ byte: UInt8) -> String { (byte < 16 ? "\\x0" : "\\x") + String(byte, radix: 16) }
        func plain(_ byte: UInt8) -> String {
            (0x20..<0x7F).contains(byte) && byte != 0x22 && byte != 0x5C ? String(Unicode.Scalar(byte)) : escaped(byte)
        }
        guard let text = String(validating: prefix, as: UTF8.self) else { return prefix.map(plain).joined() }
        return text.unicodeScalars.map { !$0.isASCII && $0.properties.isAlphabetic ? String($0) : $0.utf8.map(plain).joined() }.joined()
    }
}
