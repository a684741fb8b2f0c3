/// The list of all flags in `--help`.
extension FlagSet {
    /// Flags by section with their defaults, and after them the names that are only accepted.
    package var help: String {
        var sections: [String] = []
        for definition in definitions where !sections.contains(definition.section) { sections.append(definition.section) }
        var text = ""
        for section in sections {
            let shown = definitions.filter { $0.section == section && $0.support == .supported }
            if shown.isEmpty { continue }
            text += "\n\(section):\n"
            for definition in shown { text += "  --\(definition.name) '\(definition.defaultText)'\n    \(definition.help)\n" }
        }
        return text
            + FlagSet.table(
                "Older names, which still work",
                definitions.compactMap { definition in
                    switch definition.support {
                    case .renamed(let name): (definition.name, "now --\(name)")
                    case .deprecated(let advice): (definition.name, advice)
                    default: nil
                    }
                })
            + FlagSet.table(
                "Accepted, without effect here",
                definitions.compactMap { definition in
                    switch definition.support {
                    case .withoutEffect(let reason): (definition.name, reason)
                    case .ignored: (definition.name, "not used since release 3.0")
                    default: nil
                    }
                })
    }

    private static func table(_ title: String, _ rows: [(name: String, text: String)]) -> String {
        guard let width = rows.map(\.name.count).max() else { return "" }
        return "\n\(title):\n"
            + rows.map { "  --\($0.name)\(String(repeating: " ", count: width - $0.name.count + 2))\($0.text)\n" }.joined()
    }
}
