import EtcdBase
import EtcdWire

/// Decodes an object in JSON, as custom resources are stored by default. Numbers keep their digits.
struct KubernetesJSON: ~Copyable {
    private var reader: JSONReader
    private let isBrief: Bool
    private var count = 0

    /// The members up to the first that is damaged, and then the whole value as it is.
    static func members(of value: [UInt8], isBrief: Bool) -> KubernetesField.Members {
        var members: KubernetesField.Members = []
        do throws(JSONError) {
            var tree = KubernetesJSON(reader: try JSONReader(value.rawSpan, depthMax: KubernetesField.depthMax), isBrief: isBrief)
            try tree.read(into: &members, depth: 0)
            if isBrief || tree.reader.upcoming() == nil { return members }
        } catch {}
        return isBrief ? members : members + [KubernetesField.undecoded(value[...])]
    }

    /// Any value of JSON; nil if it is damaged.
    static func document(_ text: [UInt8]) -> KubernetesField? {
        do throws(JSONError) {
            var tree = KubernetesJSON(reader: try JSONReader(text.rawSpan, depthMax: KubernetesField.depthMax), isBrief: false)
            let field = try tree.field(0)
            return tree.reader.upcoming() == nil ? field : nil
        } catch { return nil }
    }

    private mutating func read(into members: inout KubernetesField.Members, depth: Int) throws(JSONError) {
        try reader.open()
        while !(isBrief && depth == 0 && members.count == 3), let name = try reader.nextMember() {
            if isBrief, !KubernetesField.isInBrief(name, depth: depth) {
                try reader.skip()
            } else {
                members.append(.init(name, try field(depth + 1)))
            }
        }
    }

    private mutating func field(_ depth: Int) throws(JSONError) -> KubernetesField {
        count += 1
        guard count <= KubernetesField.countMax else { throw .tooLong }
        switch try reader.peek() {
        case UInt8(ascii: "{"):
            var members: KubernetesField.Members = []
            try read(into: &members, depth: depth)
            return .object(members)
        case UInt8(ascii: "["):
            var elements: [KubernetesField] = []
            _ = try reader.beginList()
            while try reader.nextElement() { elements.append(try field(depth + 1)) }
            return .list(elements)
        case UInt8(ascii: "\""): return .text(try reader.string() ?? "")
        case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"): return .literal(String(decoding: try reader.numberText(), as: UTF8.self))
        default: return .literal(try reader.bool().map { "\($0)" } ?? "null")
        }
    }
}
