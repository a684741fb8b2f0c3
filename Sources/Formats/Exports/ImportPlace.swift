import CommandLine
import TextFormats

/// Where the keys of a file go. Decides what `--source-prefix` and `--prefix` mean with and without their last slash, and whether the file says
/// enough for `--prune`. It needs no cluster.
package struct ImportPlace {
    package struct Wish {
        let source: [UInt8]?
        let target: [UInt8]?
        let prunes: Bool
        let allowsAllKeys: Bool

        package init(source: [UInt8]? = nil, target: [UInt8]? = nil, prunes: Bool = false, allowsAllKeys: Bool = false) {
            self.source = source
            self.target = target
            self.prunes = prunes
            self.allowsAllKeys = allowsAllKeys
        }
    }

    /// The prefix of the keys in the file, and in the cluster. Both are empty if nobody names one.
    package private(set) var old: [UInt8] = []
    package private(set) var new: [UInt8] = []
    package private(set) var warnings: [String] = []

    private static let slash = Neighbours.slash

    /// Gives the file's keys the names that they get in the cluster.
    package init(_ file: inout ExportFile, name: String, _ wish: Wish) throws(ExitError) {
        if let target = wish.target, target.starts(with: "--".utf8) {
            throw .arguments("--prefix has taken the flag \(GoText.quote(target)) as its value; specify the prefix")
        }
        if let source = wish.source { try select(source, &file, name: name, moves: wish.target != nil) }
        // As with `consul kv import -prefix`, the keys of Consul go under the prefix with their whole names.
        guard let named = wish.source ?? file.prefix ?? (file.origin == .consul && wish.target != nil ? [] : nil) else {
            if wish.target == nil, !wish.prunes { return }
            throw .arguments("\(name) does not say which prefix it holds, which --prefix and --prune need; name it with --source-prefix")
        }
        (old, new) = (named, wish.target ?? named)
        if wish.source == nil, new != old, case let neighbours = Neighbours(of: old, among: file.keys), neighbours.isFolder,
            let key = neighbours.example
        {
            throw .arguments("the exported prefix \(neighbours.text(key)). Name the one to move with --source-prefix. Nothing was changed.")
        }
        try matchEnds(file)
        if wish.target != nil { try file.move(from: old, to: new, name: name) }
        if wish.prunes { try checkPruning(file, name: name, allowsAllKeys: wish.allowsAllKeys) }
    }

    private mutating func select(_ source: [UInt8], _ file: inout ExportFile, name: String, moves: Bool) throws(ExitError) {
        guard file.keys.contains(where: { $0.starts(with: source) }) else {
            let advice = NearMiss(source, among: file.keys).advice(forPrefix: source)
            throw .arguments("\(name) has no key under the --source-prefix \(KeyText.word(source))\(advice)")
        }
        let neighbours = Neighbours(of: source, among: file.keys)
        if source != file.prefix, let text = neighbours.example.map({ "--source-prefix " + neighbours.text($0) }) {
            // It may only say which prefix a get has read.
            let namesWholeFile: Bool = file.prefix == nil && file.keys.allSatisfy { $0.starts(with: source) }
            if neighbours.isFolder, moves || !namesWholeFile { throw .arguments(text + ". Nothing was changed.") }
            warnings.append(text)
        }
        file.keep(under: source)
    }

    /// Makes both prefixes end alike, so that no two names are joined, no slash is doubled, and a folder is pruned without its neighbours.
    private mutating func matchEnds(_ file: ExportFile) throws(ExitError) {
        let (folder, typed) = (old + [Self.slash], new)
        if new != old, new.last == UInt8(ascii: "*") {
            throw .arguments("--prefix \(GoText.quote(new)) ends in a wildcard, which would become a part of each key; leave it out")
        }
        let keys = file.keys.filter { [old] in $0.starts(with: old) }
        let inFolder = keys.count { $0.starts(with: folder) }
        if inFolder > 0, inFolder == keys.count, Neighbours.endsInName(old.isEmpty ? new : old) {
            (old, new) = (folder, new.last == Self.slash ? new : new + [Self.slash])
        } else if Neighbours.endsInName(new), !Neighbours.endsInName(old) {
            let end = old.last ?? Self.slash
            guard old.isEmpty ? inFolder == 0 : (0x21..<0x7F).contains(end) else { return }
            new.append(end)
            warnings.append("--prefix \(GoText.quote(typed)) is taken as \(GoText.quote(new))")
        } else if new != old, new.last == Self.slash, let key = keys.first(where: { $0 == old || $0.starts(with: folder) }), old.last != Self.slash {
            let text = "\(GoText.quote(key)) becomes \(GoText.quote(new + key[old.count...]))"
            // A proxy's namespace is put before whole keys in this way.
            guard !old.isEmpty else { return warnings.append(text + "; --source-prefix / avoids the double slash") }
            throw .arguments(text + ", because only --prefix ends in a slash; leave that out, or add --source-prefix with one. Nothing was changed.")
        }
    }

    private func checkPruning(_ file: ExportFile, name: String, allowsAllKeys: Bool) throws(ExitError) {
        if file.isPartial { throw .arguments("\(name) is the answer to a get that left out keys, which --prune would delete") }
        // The file says nothing about keys outside the prefix that was exported.
        if let exported = file.prefix, !old.starts(with: exported) {
            throw .arguments("\(name) has only the keys under \(KeyText.word(exported)), so --prune cannot cover \(KeyText.word(old))")
        }
        if new.isEmpty, !allowsAllKeys {
            throw .arguments("the prefix is empty, so --prune would delete every key that the file lacks; add --all-keys, or name --source-prefix")
        }
        // An empty export empties its own prefix. Elsewhere, a file without a key for the prefix is mostly that of a mistyped one.
        if new != old || !file.entries.isEmpty, !file.keys.contains(where: { $0.starts(with: new) }) {
            throw .arguments(
                "\(name) has no key under \(KeyText.word(old)), so --prune would delete all keys under "
                    + "\(KeyText.word(new)); if that is intended, use `etcdctl del --prefix`")
        }
    }
}
