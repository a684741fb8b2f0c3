import TextFormats

/// A field in which two objects differ.
package struct FieldDifference: Sendable {
    /// Printable, such as `spec.containers[0].image` or `metadata.labels["app.kubernetes.io/name"]`.
    package let path: String
    /// In JSON. Nil if that object lacks the field.
    package let first, second: [UInt8]?

    /// Lists are compared place by place.
    static func all(_ first: ValueTree?, _ second: ValueTree?, at path: String = "") -> [FieldDifference] {
        guard first != second else { return [] }
        switch (first, second) {
        case (.object(let one)?, .object(let other)?):
            let fields = [one, other].map { members in Dictionary(members.map { ($0.name, $0.value) }) { first, _ in first } }
            var seen: Set<String> = []
            return (one + other).filter { seen.insert($0.name).inserted }
                .flatMap { all(fields[0][$0.name], fields[1][$0.name], at: path + step(to: $0.name, isFirst: path.isEmpty)) }
        case (.list(let one)?, .list(let other)?):
            return (0..<max(one.count, other.count)).flatMap { all(one.dropFirst($0).first, other.dropFirst($0).first, at: "\(path)[\($0)]") }
        default: return [FieldDifference(path: path, first: first?.json, second: second?.json)]
        }
    }

    private static func step(to name: String, isFirst: Bool) -> String {
        let isWord = !name.isEmpty && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == "_") }
        return isWord ? (isFirst ? name : "." + name) : "[\(GoText.quote(name))]"
    }
}
