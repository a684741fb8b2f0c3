import EtcdBase

extension KubernetesField {
    private func write(json out: inout ByteBuffer) {
        switch self {
        case .text(let text): out.append(jsonString: text)
        case .literal(let text): out.append(text)
        case .data(let bytes): out.append(#""\#(Self.base64(bytes))""#)
        case .masked(let field): out.append(jsonString: field.mask)
        case .bytes(let bytes): out.append(#"{"base64":"\#(Self.base64(bytes))"}"#)
        case .list(let elements):
            out.append("[")
            for (index, element) in elements.enumerated() {
                if index > 0 { out.append(",") }
                element.write(json: &out)
            }
            out.append("]")
        case .object(let members):
            out.append("{")
            for (index, member) in members.enumerated() {
                if index > 0 { out.append(",") }
                out.append(jsonString: member.name)
                out.append(":")
                member.field.write(json: &out)
            }
            out.append("}")
        }
    }

    var json: [UInt8] {
        var out = ByteBuffer()
        write(json: &out)
        return out.span.array
    }

    /// What is written in its place if it is secret.
    var mask: String {
        switch self {
        case .text(let text): "(hidden, \(text.utf8.count) bytes)"
        case .data(let bytes), .bytes(let bytes): "(hidden, \(bytes.count) bytes)"
        case .literal, .list, .object, .masked: "(hidden)"
        }
    }

    static func base64(_ bytes: [UInt8]) -> String {
        return Base64.text(bytes)
    }
}
