import EtcdBase
import EtcdWire

extension ValueTree {
    /// Reads the next value. Numbers keep their digits. The reader limits the depth.
    package init(reading reader: inout JSONReader, valuesLeft: inout Int) throws(JSONError) {
        valuesLeft -= 1
        guard valuesLeft >= 0 else { throw .tooLong }
        switch try reader.peek() {
        case UInt8(ascii: "{"):
            var members: Members = []
            try reader.open()
            while let name = try reader.nextMember() { members.append(Member(name, try ValueTree(reading: &reader, valuesLeft: &valuesLeft))) }
            self = .object(members)
        case UInt8(ascii: "["):
            var elements: [ValueTree] = []
            _ = try reader.beginList()
            while try reader.nextElement() { elements.append(try ValueTree(reading: &reader, valuesLeft: &valuesLeft)) }
            self = .list(elements)
        case UInt8(ascii: "t"), UInt8(ascii: "f"): self = .literal(String(try reader.bool() == true))
        case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"): self = .literal(String(decoding: try reader.numberText(), as: UTF8.self))
        default: self = try reader.string().map { .text($0) } ?? .null
        }
    }

    /// Nil if the text is not one value of JSON within these limits.
    package init?(json text: [UInt8], depthMax: Int = 100, valuesMax: Int = 500_000) {
        var valuesLeft: Int = valuesMax
        guard var reader = try? JSONReader(text.rawSpan, depthMax: depthMax), let value = try? ValueTree(reading: &reader, valuesLeft: &valuesLeft),
            reader.upcoming() == nil
        else { return nil }
        self = value
    }

    package var json: [UInt8] {
        var out = ByteBuffer()
        write(json: &out, isLikeGo: false, depth: nil)
        return out.span.array
    }

    /// Bytes that are not UTF-8 become `{"base64":"…"}`, or U+FFFD as in Go, which also escapes HTML. `depth` is nil for JSON without white space.
    package func write(json out: inout ByteBuffer, isLikeGo: Bool, depth: Int?) {
        switch self {
        case .text(let text): out.append(jsonString: text, isLikeGo ? .html : .minimal)
        case .literal(let text): out.append(text)
        case .data(let bytes): out.append(#""\#(Base64.text(bytes))""#)
        case .masked(let value): out.append(jsonString: value.mask)
        case .bytes(let bytes) where isLikeGo: out.append(jsonString: String(decoding: bytes, as: UTF8.self), .html)
        case .bytes(let bytes): out.append(#"{"base64":"\#(Base64.text(bytes))"}"#)
        case .list(let elements): Self.write(elements.map { Member("", $0) }, isObject: false, &out, isLikeGo, depth)
        case .object(let members): Self.write(members, isObject: true, &out, isLikeGo, depth)
        }
    }

    private static func write(_ members: Members, isObject: Bool, _ out: inout ByteBuffer, _ isLikeGo: Bool, _ depth: Int?) {
        out.append(isObject ? "{" : "[")
        for (position, member) in members.enumerated() {
            if position > 0 { out.append(",") }
            if let depth { out.append("\n" + String(repeating: "  ", count: depth + 1)) }
            if isObject {
                out.append(jsonString: member.name, isLikeGo ? .html : .minimal)
                out.append(depth == nil ? ":" : ": ")
            }
            member.value.write(json: &out, isLikeGo: isLikeGo, depth: depth.map { $0 + 1 })
        }
        if let depth, !members.isEmpty { out.append("\n" + String(repeating: "  ", count: depth)) }
        out.append(isObject ? "}" : "]")
    }
}
