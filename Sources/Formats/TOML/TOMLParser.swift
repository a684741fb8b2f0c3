/// Reads TOML 1.0, and the additions of TOML 1.1 that confd's parser (BurntSushi/toml) takes: line ends and a last comma in an inline table, the
/// escapes `\e` and `\xHH`, and times without seconds. A line end in a multi-line string is LF, however the file was saved.
package enum TOMLParser {
    /// Of tables and arrays in each other.
    static let depthMax = 64

    package static func parse(_ text: [UInt8]) throws(TOMLError) -> TOMLTable {
        var scanner = try TOMLScanner(text)
        let root = TOMLOpenTable(.header, depth: 0)
        var current = root
        scanner.skipBlankLines()
        while scanner.next != nil {
            if scanner.next == "[" { current = try scanner.header(in: root) } else { try scanner.pair(in: current) }
            scanner.skipSpacesAndComment()
            guard scanner.isAtLineEnd else {
                throw scanner.unexpected(
                    "the line should end here; give each key its own line, begin a comment with #, and write a \" inside a string as \\\"")
            }
            scanner.skipBlankLines()
        }
        return root.closed
    }
}

extension TOMLScanner {
    private typealias Path = (parents: [TOMLOpenTable.Key], last: TOMLOpenTable.Key)

    fileprivate mutating func header(in root: TOMLOpenTable) throws(TOMLError) -> TOMLOpenTable {
        advance()
        let isArray = skip("[")
        let path = try path(depth: 0)
        let end = isArray ? "]]" : "]"
        guard skip(end) else { throw unexpected("the name of the table should end here; add \(end), or put the name in double quotes") }
        do {
            var table = root
            for key in path.parents { table = try table.table(key, as: .parentInHeader) }
            return try isArray ? table.appendTable(path.last) : table.table(path.last, as: .header)
        } catch { throw self.error(for: error) }
    }

    fileprivate mutating func pair(in start: TOMLOpenTable) throws(TOMLError) {
        let path = try path(depth: start.depth)
        guard skip("=") else { throw unexpected("= is missing after the key; write key = \"value\"") }
        skipSpaces()
        let value = try value(depth: start.depth + path.parents.count + 1)
        do {
            var table = start
            for key in path.parents { table = try table.table(key, as: .dottedKey) }
            try table.set(path.last, to: value)
        } catch { throw self.error(for: error) }
    }

    private func error(for conflict: TOMLOpenTable.Conflict) -> TOMLError {
        let name = String(conflict.key.name.unicodeScalars.prefix(100)).debugDescription
        return error("\(name) is already defined on line \(conflict.firstLine); remove or rename one of the two", at: conflict.key.offset)
    }

    private func check(depth: Int) throws(TOMLError) {
        if depth > TOMLParser.depthMax { throw error("tables and arrays are nested more than \(TOMLParser.depthMax) deep; use fewer levels") }
    }

    private mutating func path(depth: Int) throws(TOMLError) -> Path {
        var path: Path = ([], try key())
        while skip(".") {
            path.parents.append(path.last)
            try check(depth: depth + path.parents.count + 1)
            path.last = try key()
        }
        return path
    }

    private mutating func key() throws(TOMLError) -> TOMLOpenTable.Key {
        skipSpaces()
        defer { skipSpaces() }
        let start = offset
        if isAtString { return TOMLOpenTable.Key(name: try string(mayHaveLines: false), line: line, offset: start) }
        let name = take { ("a"..."z").contains($0) || ("A"..."Z").contains($0) || ("0"..."9").contains($0) || $0 == "_" || $0 == "-" }
        guard !name.isEmpty else { throw unexpected("a key should be here; use letters, digits, _ and -, and begin a comment with #") }
        return TOMLOpenTable.Key(name: String(decoding: name, as: UTF8.self), line: line, offset: start)
    }

    private mutating func value(depth: Int) throws(TOMLError) -> TOMLValue {
        if isAtString { return .string(try string(mayHaveLines: true)) }
        if next == "[" {
            var elements: [TOMLValue] = []
            try list("array", until: "]", depth: depth) { (scanner) throws(TOMLError) in elements.append(try scanner.value(depth: depth + 1)) }
            return .array(elements)
        }
        guard next == "{", !isAt("{{") else { return try word() }
        let table = TOMLOpenTable(.header, depth: depth)
        try list("inline table", until: "}", depth: depth) { (scanner) throws(TOMLError) in try scanner.pair(in: table) }
        return .table(table.closed)
    }

    /// Reads from an opening bracket to `end`.
    private mutating func list(_ kind: String, until end: String, depth: Int, item: (inout Self) throws(TOMLError) -> Void) throws(TOMLError) {
        try check(depth: depth)
        let (start, firstLine) = (offset, line)
        advance()
        skipBlankLines()
        while !skip(end) {
            guard next != nil else { throw error("this \(kind) is not closed; end it with \(end)", at: start) }
            try item(&self)
            skipBlankLines()
            guard skip(",") || isAt(end) || next == nil else {
                throw unexpected("the \(kind) that begins on line \(firstLine) needs a comma or its closing \(end) before this")
            }
            skipBlankLines()
        }
    }
}
