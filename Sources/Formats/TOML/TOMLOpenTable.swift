/// A table to which later lines of the file may add. It decides which keys and headers may do so.
final class TOMLOpenTable {
    /// One part of a dotted key.
    struct Key {
        let name: String
        let line: Int
        let offset: Int
    }

    /// A key that is in use for something else.
    struct Conflict: Error {
        let key: Key
        let firstLine: Int
    }

    enum Origin {
        /// `[a.b]` makes `a`, which may still get a header of its own.
        case parentInHeader
        case header
        case dottedKey
    }

    private enum Content {
        /// Also inline tables and arrays, which are complete.
        case value(TOMLValue)
        case table(TOMLOpenTable)
        case arrayOfTables(first: TOMLOpenTable)
    }

    let depth: Int
    private var origin: Origin
    private var members: [(key: Key, content: Content)] = []
    /// By bytes, because `String` takes different spellings of a letter for equal.
    private var positions: [[UInt8]: Int] = [:]
    /// In the first table of an array of tables: the others.
    private var followers: [TOMLOpenTable] = []

    init(_ origin: Origin, depth: Int) {
        self.origin = origin
        self.depth = depth
    }

    var closed: TOMLTable {
        let entries = members.map { key, content in
            let value: TOMLValue =
                switch content {
                case .value(let value): value
                case .table(let table): .table(table.closed)
                case .arrayOfTables(let first): .array(([first] + first.followers).map { .table($0.closed) })
                }
            return TOMLTable.Entry(key: key.name, value: value, line: key.line)
        }
        return TOMLTable(entries: entries)
    }

    func set(_ key: Key, to value: TOMLValue) throws(Conflict) {
        if let member = member(key) { throw Conflict(key: key, firstLine: member.key.line) }
        add(key, .value(value))
    }

    /// The table for a part of a header or of a dotted key.
    func table(_ key: Key, as use: Origin) throws(Conflict) -> TOMLOpenTable {
        guard let member = member(key) else {
            let table = TOMLOpenTable(use, depth: depth + 1)
            add(key, .table(table))
            return table
        }
        if use == .parentInHeader, case .arrayOfTables(let first) = member.content { return first.followers.last ?? first }
        guard case .table(let table) = member.content else { throw Conflict(key: key, firstLine: member.key.line) }
        if use == .parentInHeader { return table }
        guard table.origin == .parentInHeader || (table.origin, use) == (.dottedKey, .dottedKey) else {
            throw Conflict(key: key, firstLine: member.key.line)
        }
        table.origin = use
        return table
    }

    /// The table that `[[key]]` begins.
    func appendTable(_ key: Key) throws(Conflict) -> TOMLOpenTable {
        let table = TOMLOpenTable(.header, depth: depth + 1)
        if let member = member(key) {
            guard case .arrayOfTables(let first) = member.content else { throw Conflict(key: key, firstLine: member.key.line) }
            first.followers.append(table)
        } else {
            add(key, .arrayOfTables(first: table))
        }
        return table
    }

    private func member(_ key: Key) -> (key: Key, content: Content)? { positions[Array(key.name.utf8)].map { members[$0] } }

    private func add(_ key: Key, _ content: Content) {
        positions[Array(key.name.utf8)] = members.count
        members.append((key, content))
    }
}
