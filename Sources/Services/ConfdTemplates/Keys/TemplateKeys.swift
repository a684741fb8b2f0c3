import EtcdBase

/// The keys that a template sees, sorted so that every look-up is a binary search. The results are those of confd's store, memkv,
/// except that memkv lists no directories in the root.
package struct TemplateKeys: Sendable {
    private let pairs: [(key: [UInt8], value: [UInt8])]
    /// Keys that the user may not read, and that may exist.
    let unreadable: [[UInt8]]

    /// Keys have no prefix, and come in any order. As in confd they are cleaned, so `a//b/` is `/a/b`. Of equal keys the last counts.
    package init(_ pairs: [(key: [UInt8], value: [UInt8])], unreadable: [[UInt8]] = []) {
        self.unreadable = unreadable
        let sorted = pairs.map { (key: SlashPath.rooted($0.key), value: $0.value) }.sorted { $0.key.compare($1.key.rawSpan) < 0 }
        self.pairs = sorted.indices.filter { $0 + 1 == sorted.count || sorted[$0].key != sorted[$0 + 1].key }.map { sorted[$0] }
    }

    func value(of key: [UInt8]) -> [UInt8]? {
        let index = firstIndex(notBefore: key)
        return index < pairs.count && pairs[index].key == key ? pairs[index].value : nil
    }

    /// In the order of the keys.
    func matching(_ glob: KeyGlob) -> [(key: [UInt8], value: [UInt8])] { pairs[indices(withPrefix: glob.prefix)].filter { glob.matches($0.key) } }

    /// `ls`: the names below `path`, and its own name if it is a key.
    func names(in path: [UInt8]) -> [[UInt8]] {
        var names = children(of: path).map { child in
            // memkv cuts off the path as it was given. If that is not how the key begins, the key's first component is left.
            let rest = child.key.starts(with: path) ? child.key.dropFirst(path.count) : child.key[...]
            return Array(rest.drop { $0 == SlashPath.separator }.prefix { $0 != SlashPath.separator })
        }
        if value(of: path) != nil { names.append(SlashPath.base(path)) }
        return Self.sorted(Array(Set(names)))
    }

    /// `lsdir`: the names below `path` that have keys below them.
    func directories(in path: [UInt8]) -> [[UInt8]] {
        Self.sorted(children(of: path).filter { $0.isDirectory && $0.key.starts(with: path) }.map { SlashPath.base($0.key) })
    }

    func componentsNotInAnyName(_ components: Set<[UInt8]>) -> Set<[UInt8]> {
        var left = components
        for pair in pairs where !left.isEmpty { left.subtract(pair.key.split(separator: SlashPath.separator).map(Array.init)) }
        return left
    }

    static func sorted(_ strings: [[UInt8]]) -> [[UInt8]] { strings.sorted { $0.compare($1.rawSpan) < 0 } }

    /// Passes over the contents of each directory, whose `key` ends with a slash.
    private func children(of path: [UInt8]) -> [(key: [UInt8], isDirectory: Bool)] {
        let clean = SlashPath.clean(path)
        let prefix = clean == [SlashPath.separator] ? clean : clean + [SlashPath.separator]
        var children: [(key: [UInt8], isDirectory: Bool)] = []
        let range = indices(withPrefix: prefix)
        var index = range.lowerBound
        while index < range.upperBound {
            let key = pairs[index].key
            if let slash = key[prefix.count...].firstIndex(of: SlashPath.separator) {
                let directory = Array(key[...slash])
                children.append((directory, true))
                index = indices(withPrefix: directory).upperBound
            } else {
                if key.count > prefix.count { children.append((key, false)) }
                index += 1
            }
        }
        return children
    }

    private func indices(withPrefix prefix: [UInt8]) -> Range<Int> {
        let start = firstIndex(notBefore: prefix)
        guard let last = prefix.lastIndex(where: { $0 < 0xFF }) else { return start..<pairs.count }
        return start..<firstIndex(notBefore: prefix[..<last] + [prefix[last] + 1])
    }

    private func firstIndex(notBefore key: [UInt8]) -> Int {
        var (low, high) = (0, pairs.count)
        while low < high {
            let middle = (low + high) / 2
            let candidate = pairs[middle].key
            if candidate.compare(key.rawSpan) < 0 { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
