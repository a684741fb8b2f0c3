import GoTemplate
import TextFormats

/// A template's value as YAML. Unlike Go's yaml.v2, it folds no long lines, and sorts keys by their bytes.
struct YAMLValue {
    /// A list may be in a value many times, so these can be far more than the value takes.
    private var count: Int = 0
    private var bytes: Int = 0

    static func text(_ value: GoValue) throws(GoFailure) -> [UInt8] {
        var measured: YAMLValue = .init()
        let text: [UInt8] = YAMLWriter.text(of: try measured.tree(value, indent: 0), folds: false, isOnlyForGo: false)
        try TemplateLimits.checkText(bytes: text.count)
        return text
    }

    private mutating func tree(_ value: GoValue, indent: Int) throws(GoFailure) -> ValueTree {
        count += 1
        bytes += indent
        try TemplateLimits.checkElements(count)
        try TemplateLimits.checkText(bytes: bytes)
        switch value {
        case .list(let list): return .list(try list.elements.map { element throws(GoFailure) in try tree(element, indent: indent + 2) })
        case .map(let map): return try tree(map.sorted, indent: indent)
        case .object(let time as TemplateTime): return .literal(String(decoding: time.rfc3339, as: UTF8.self))
        case .object(let object) where object.text == nil: return try tree(object.fields.map { (Array($0.lowercased().utf8), $1) }, indent: indent)
        case .string(let text): return ValueTree(try counted(text, indent: indent)[...])
        case .missing, .null: return .null
        case .complex: throw GoFailure("YAML has no complex numbers")
        default: return .literal(String(decoding: try counted(GoFormatter.print([value]), indent: indent), as: UTF8.self))
        }
    }

    private mutating func tree(_ entries: [(key: [UInt8], value: GoValue)], indent: Int) throws(GoFailure) -> ValueTree {
        .object(
            try entries.map { entry throws(GoFailure) in .init(key: try counted(entry.key, indent: 0), try tree(entry.value, indent: indent + 2)) })
    }

    private mutating func counted(_ text: [UInt8], indent: Int) throws(GoFailure) -> [UInt8] {
        bytes += text.count + indent * text.count { $0 == 0x0A }
        try TemplateLimits.checkText(bytes: bytes)
        return text
    }
}
