import GoTemplate

/// A key with its value, as `get` and `gets` return it.
struct TemplatePair: GoObject {
    static let typeName = "memkv.KVPair"

    let key: [UInt8]
    let value: [UInt8]

    var typeName: String { Self.typeName }
    var fields: [(name: String, value: GoValue)] { [("Key", .string(key)), ("Value", .string(value))] }
    var textBytes: Int { key.count + value.count }

    func field(_ name: String) -> GoValue? { name == "Key" ? .string(key) : name == "Value" ? .string(value) : nil }
}

extension GoValue {
    var pair: TemplatePair? { if case .object(let object) = self { object as? TemplatePair } else { nil } }
}
