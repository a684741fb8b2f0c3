/// The part of YAML that a configuration needs: scalars, lists and maps, each with the line where it begins (from 1).
///
/// Aliases and merge keys are resolved, and the keys of a map are unique.
package struct YAMLNode: Sendable, Equatable {
    package enum Content: Sendable, Equatable {
        /// `isPlain`: it may mean null, a number or a boolean, because it has no quotes or a tag says so.
        case scalar(String, isPlain: Bool)
        case sequence([YAMLNode])
        case mapping([Pair])
    }

    package struct Pair: Sendable, Equatable {
        package var key: String
        package var line: Int
        package var value: YAMLNode
        /// The pairs with the same key that were written before this one.
        package var replaced: [Pair] = []

        package init(key: String, line: Int, value: YAMLNode) { (self.key, self.line, self.value) = (key, line, value) }
    }

    package var content: Content
    package var line: Int

    /// True if nothing follows the key, or one of YAML's words for null.
    package var isNull: Bool { plainText.map(["", "~", "null", "Null", "NULL"].contains) ?? false }

    /// The value of one of the words that YAML 1.1 has for booleans.
    package var boolean: Bool? {
        switch plainText {
        case "y", "Y", "yes", "Yes", "YES", "on", "On", "ON", "true", "True", "TRUE": true
        case "n", "N", "no", "No", "NO", "off", "Off", "OFF", "false", "False", "FALSE": false
        default: nil
        }
    }

    /// A whole number in decimal digits, from any notation that go-yaml reads: 1_000, 0x10, 010 (octal), 1.0, 8.589934592e+09.
    package var wholeNumber: String? {
        guard let plainText, plainText.first != "_" else { return nil }
        let text = plainText.filter { $0 != "_" }
        if let number = GoInteger.signed(text) { return String(number) }
        if let number = GoInteger.unsigned(text) { return String(number) }
        guard text.allSatisfy("0123456789+-.eE".contains), let number = Double(text) else { return nil }
        return Int64(exactly: number).map { String($0) } ?? UInt64(exactly: number).map { String($0) }
    }

    private var plainText: String? {
        if case .scalar(let text, isPlain: true) = content { text } else { nil }
    }
}

/// The first document of a YAML text.
package struct YAMLDocument {
    package var root: YAMLNode
    /// What was read but has no effect: overridden keys and further documents.
    package var warnings: [YAMLError] = []
    /// The further documents, as far as they can be read.
    package var laterRoots: [YAMLNode] = []
}

/// A mistake in a YAML text, and its line.
package struct YAMLError: Error, Equatable, CustomStringConvertible {
    package var line: Int
    package var reason: String
    package var description: String { "line \(line): \(reason)" }
}
