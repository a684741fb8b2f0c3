/// Collects the pairs of a YAML map by the rules of go-yaml v2, which etcd uses: a later key replaces an earlier one.
///
/// Unlike in the YAML specification, that also holds for a key that a merge key (`<<`) brings in.
struct YAMLMapping {
    private(set) var pairs: [YAMLNode.Pair] = []
    private(set) var warnings: [YAMLError] = []
    private var positions: [String: Int] = [:]
    /// Keys that stand in this map itself. To replace a merged one is the purpose of merging, and gets no warning.
    private var written: Set<String> = []

    mutating func add(_ pair: YAMLNode.Pair) {
        store(pair, replacement: "it is given again on line \(pair.line)")
        written.insert(pair.key)
    }

    /// Adds the pairs of a map, or of a list of maps of which the first has precedence.
    mutating func merge(_ node: YAMLNode, line: Int) throws(YAMLError) {
        let sources = if case .sequence(let items) = node.content { items } else { [node] }
        for source in sources.reversed() {
            guard case .mapping(let merged) = source.content else { throw YAMLError(line: line, reason: "<< needs a map or a list of maps") }
            for pair in merged { store(pair, replacement: "the merge key on line \(line) replaces it; put << first") }
        }
    }

    private mutating func store(_ pair: YAMLNode.Pair, replacement: @autoclosure () -> String) {
        guard let position = positions[pair.key] else {
            positions[pair.key] = pairs.count
            return pairs.append(pair)
        }
        if written.remove(pair.key) != nil {
            warnings.append(YAMLError(line: pairs[position].line, reason: "\(pair.key) is ignored: \(replacement())"))
            let earlier: YAMLNode.Pair = YAMLNode.Pair(key: pair.key, line: pairs[position].line, value: pairs[position].value)
            pairs[position].replaced.append(earlier)
        }
        (pairs[position].line, pairs[position].value) = (pair.line, pair.value)
    }
}
