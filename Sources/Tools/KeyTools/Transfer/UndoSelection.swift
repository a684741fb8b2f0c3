import CommandLine
import EtcdBase
import EtcdClientCore
import Exports
import TextFormats

/// The keys that `undo` may touch: those under some prefixes, narrowed by patterns or to namespaces of Kubernetes. It notes which of the
/// arguments have selected a key.
package final class UndoSelection {
    package struct Word: Equatable {
        package enum Kind { case prefix, pattern, namespace }

        package let kind: Kind
        package let text: [UInt8]
    }

    package static let flags: [CommandFlag] = [
        .strings(
            "match", default: "", "only keys that match this pattern as a whole; * stands for any text without /, ** for any text; may be repeated"),
        .strings(
            "kubernetes-namespace", default: "",
            "only this namespace and its objects; the prefix is the API server's key prefix, /registry/ by default"),
        .bool("all-keys", "select every key in the cluster instead of a prefix"),
    ]

    private static let slash = Neighbours.slash

    /// Empty if the patterns say where to look.
    package let givenPrefixes: [[UInt8]]
    /// In ascending order; none begins with another.
    package let prefixes: [[UInt8]]
    /// The arguments that no key has fitted so far.
    package private(set) var unmet: [Word] = []
    package private(set) var hasSelected = false
    private let patterns: [(word: Word, pattern: KeyPattern)]
    private let namespaces: [[UInt8]]
    private var neighbours: [Neighbours]

    package var ranges: [RawKeyRange] { prefixes.map(RawKeyRange.prefix) }

    /// The arguments that make this selection, for a shell.
    package var words: String {
        let flags = patterns.map { "--match=" + Self.word($0.word.text) } + namespaces.map { "--kubernetes-namespace=" + Self.word($0) }
        return (flags + [Self.words(prefixes)]).joined(separator: " ")
    }

    package init(_ invocation: Invocation) throws(ExitError) {
        // A comma or a quote is a part of the key. Names of namespaces have neither.
        let texts = invocation.uses("match")
        namespaces = invocation.uses("kubernetes-namespace").flatMap {
            $0.utf8.split(separator: 0x2C, omittingEmptySubsequences: false).map(Array.init)
        }
        // An empty word is mostly a variable that was not set, and must not widen the selection.
        if texts.contains("") { throw .arguments("--match has an empty pattern") }
        if let bad = namespaces.first(where: { $0.isEmpty || $0.contains(Self.slash) }) {
            throw .arguments("--kubernetes-namespace needs the name of a namespace, not \(GoText.quote(bad))")
        }
        if invocation.arguments.prefix(invocation.argumentsBeforeDash ?? .max).contains("false") {
            throw .arguments(#"a flag is switched off with =, as in --yes=false; write -- before a prefix "false""#)
        }
        var given = invocation.arguments.map(ByteText.bytes)
        if invocation.bool("all-keys") {
            guard given.allSatisfy(\.isEmpty), namespaces.isEmpty else { throw .arguments("--all-keys takes the place of a prefix; give only one") }
            given = [[]]
        } else {
            if given.isEmpty, !namespaces.isEmpty { given = [Array("/registry/".utf8)] }
            let all = given.isEmpty ? texts.map { KeyPattern(Array($0.utf8)).prefix } : given
            guard !all.isEmpty, !all.contains([]) else { throw .arguments("undo needs a prefix that is not empty, or --all-keys for every key") }
            if !namespaces.isEmpty { given = given.map { $0.last == Self.slash ? $0 : $0 + [Self.slash] } }
        }
        givenPrefixes = given
        neighbours = given.filter(Neighbours.endsInName).map { Neighbours(of: $0) }
        patterns = texts.map { (Word(kind: .pattern, text: Array($0.utf8)), KeyPattern(Array($0.utf8))) }
        let all: [[UInt8]] = given.isEmpty ? patterns.map(\.pattern.prefix) : given
        prefixes = all.ordered { $0.lexicographicallyPrecedes($1) }.reduce(into: []) { kept, prefix in
            if kept.last.map(prefix.starts(with:)) != true { kept.append(prefix) }
        }
        unmet = given.map { Word(kind: .prefix, text: $0) } + patterns.map(\.word) + namespaces.map { Word(kind: .namespace, text: $0) }
    }

    /// Requires a key under one of the prefixes.
    package func selects(_ key: [UInt8]) -> Bool {
        for index in neighbours.indices { neighbours[index].consider(key) }
        if !unmet.isEmpty { unmet.removeAll { fits(key, $0) } }
        guard patterns.isEmpty || patterns.contains(where: { $0.pattern.matches(key) }) else { return false }
        guard namespaces.isEmpty || namespaces.contains(where: { isKey(key, in: $0) }) else { return false }
        hasSelected = true
        return true
    }

    /// Those that a selected key belongs to; nil if an argument names the key without doubt.
    package func neighbours(with key: [UInt8]) -> Neighbours? {
        let doubted = neighbours.filter { $0.contains(key) }
        guard let first = doubted.first, doubted.count == givenPrefixes.count(where: key.starts(with:)) else { return nil }
        return patterns.contains { $0.pattern.prefix.count >= first.prefix.count && $0.pattern.matches(key) } ? nil : first
    }

    private func fits(_ key: [UInt8], _ word: Word) -> Bool {
        switch word.kind {
        case .prefix: key.starts(with: word.text)
        case .pattern: patterns.contains { $0.word == word && $0.pattern.matches(key) }
        case .namespace: isKey(key, in: word.text)
        }
    }

    private func isKey(_ key: [UInt8], in namespace: [UInt8]) -> Bool {
        prefixes.contains { key.starts(with: $0) && isPath(key.dropFirst($0.count), in: namespace) }
    }

    /// An object is at RESOURCE/NAMESPACE/NAME, or one level deeper: under an API group, whose name has a dot, and under `services`. Objects
    /// of the whole cluster have no NAMESPACE, so the number of parts tells them apart.
    private func isPath(_ path: ArraySlice<UInt8>, in namespace: [UInt8]) -> Bool {
        let parts = path.split(separator: Self.slash, omittingEmptySubsequences: false)
        if parts[0].elementsEqual("namespaces".utf8) { return parts.count == 2 && parts[1].elementsEqual(namespace) }
        let place = parts[0].contains(UInt8(ascii: ".")) || parts[0].elementsEqual("services".utf8) ? 2 : 1
        return parts.count == place + 2 && parts[place].elementsEqual(namespace)
    }

    /// The last arguments of an `undo` of these prefixes.
    package static func words(_ prefixes: [[UInt8]]) -> String {
        if prefixes == [[]] { return "--all-keys" }
        return (prefixes.contains { $0.first == UInt8(ascii: "-") || $0.elementsEqual("false".utf8) } ? "-- " : "")
            + prefixes.map(word).joined(separator: " ")
    }

    /// The bytes as one word of a POSIX shell.
    package static func word(_ bytes: [UInt8]) -> String {
        let text = String(decoding: bytes, as: UTF8.self)
        if bytes.allSatisfy({ (0x2C...0x3A).contains($0) || (0x61...0x7A).contains($0 | 0x20) || $0 == UInt8(ascii: "_") }) { return text }
        return bytes.allSatisfy { (0x20..<0x7F).contains($0) && $0 != UInt8(ascii: "'") } ? "'\(text)'" : "$'\(GoText.hexBytes(bytes))'"
    }
}
