import CommandLine
import EtcdBase
import EtcdClientCore

/// The keys that `undo` may touch: those under some prefixes, narrowed by patterns or to a namespace of Kubernetes.
struct UndoSelection {
    static let flags: [CommandFlag] = [
        .strings("match", default: "", "only keys that match one of these patterns as a whole; * stands for any text without /, ** for any text"),
        .string("kubernetes-namespace", "only this namespace and its objects; the prefix is that of the API server, /registry/ unless given"),
        .bool("all-keys", "in place of a prefix: every key of the cluster"),
    ]

    private static let slash = UInt8(ascii: "/")

    /// In ascending order; none begins with another.
    let prefixes: [[UInt8]]
    /// The arguments that make this selection, for a shell.
    let words: String
    private let patterns: [KeyPattern]
    private let namespace: [UInt8]

    var ranges: [KeyRange] { prefixes.map(KeyRange.prefix) }

    init(_ invocation: Invocation) throws(ExitError) {
        let (given, texts) = (invocation.arguments.map(ByteText.bytes), invocation.list("match"))
        namespace = Array(invocation.text("kubernetes-namespace").utf8)
        patterns = texts.map { KeyPattern(Array($0.utf8)) }
        // An empty word is mostly a variable that was not set, and must not widen the selection.
        if invocation.isGiven("match"), texts.isEmpty || texts.contains("") { throw .arguments("--match has an empty pattern") }
        if invocation.isGiven("kubernetes-namespace"), namespace.isEmpty || namespace.contains(Self.slash) {
            throw .arguments("--kubernetes-namespace needs the name of a namespace, not \(GoText.quote(namespace))")
        }
        var all = given
        if invocation.bool("all-keys") {
            guard given.allSatisfy(\.isEmpty), namespace.isEmpty else { throw .arguments("--all-keys takes the place of a prefix; give only one") }
            all = [[]]
        } else {
            if all.isEmpty { all = namespace.isEmpty ? patterns.map(\.prefix) : [Array("/registry/".utf8)] }
            guard !all.isEmpty, !all.contains([]) else { throw .arguments("undo needs a prefix that is not empty, or --all-keys for every key") }
            if !namespace.isEmpty { all = all.map { $0.last == Self.slash ? $0 : $0 + [Self.slash] } }
        }
        prefixes = all.sorted { $0.lexicographicallyPrecedes($1) }.reduce(into: []) { kept, prefix in
            if kept.last.map(prefix.starts(with:)) != true { kept.append(prefix) }
        }
        var flags = texts.map { "--match=" + Self.word(Array(($0.contains(",") ? "\"\($0)\"" : $0).utf8)) }
        if !namespace.isEmpty { flags.append("--kubernetes-namespace=" + Self.word(namespace)) }
        words = (flags + [Self.words(prefixes)]).joined(separator: " ")
    }

    /// Requires a key under one of the prefixes.
    func selects(_ key: [UInt8]) -> Bool {
        guard patterns.isEmpty || patterns.contains(where: { $0.matches(key) }) else { return false }
        return namespace.isEmpty || prefixes.contains { key.starts(with: $0) && isInNamespace(key.dropFirst($0.count)) }
    }

    /// An object is at RESOURCE/NAMESPACE/NAME, or one level deeper: under an API group, whose name has a dot, and under `services`. Objects
    /// of the whole cluster have no NAMESPACE, so the number of parts tells them apart.
    private func isInNamespace(_ path: ArraySlice<UInt8>) -> Bool {
        let parts = path.split(separator: Self.slash, omittingEmptySubsequences: false)
        if parts[0].elementsEqual("namespaces".utf8) { return parts.count == 2 && parts[1].elementsEqual(namespace) }
        let place = parts[0].contains(UInt8(ascii: ".")) || parts[0].elementsEqual("services".utf8) ? 2 : 1
        return parts.count == place + 2 && parts[place].elementsEqual(namespace)
    }

    /// The last arguments of an `undo` of these prefixes.
    static func words(_ prefixes: [[UInt8]]) -> String {
        if prefixes == [[]] { return "--all-keys" }
        return (prefixes.contains { $0.first == UInt8(ascii: "-") } ? "-- " : "") + prefixes.map(word).joined(separator: " ")
    }

    /// The bytes as one word of a POSIX shell.
    private static func word(_ bytes: [UInt8]) -> String {
        let text = String(decoding: bytes, as: UTF8.self)
        if bytes.allSatisfy({ (0x2C...0x3A).contains($0) || (0x61...0x7A).contains($0 | 0x20) || $0 == UInt8(ascii: "_") }) { return text }
        return bytes.allSatisfy { (0x20..<0x7F).contains($0) && $0 != UInt8(ascii: "'") } ? "'\(text)'" : "$'\(GoText.hexBytes(bytes))'"
    }
}
