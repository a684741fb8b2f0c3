import EtcdBase

/// What takes the space. Bytes are those of keys and values, without what the database adds to them.
extension StoredKeys {
    /// Of one key, or of all keys with a prefix.
    package struct Space {
        package var name: [UInt8] = []
        package var liveKeys = 0
        package var liveBytes = 0
        /// All that are kept, with the latest ones and the deletions.
        package var changes = 0
        package var totalBytes = 0

        /// What a compaction frees.
        package var historyBytes: Int { totalBytes - liveBytes }

        fileprivate mutating func add(_ key: KeySpace) {
            liveKeys += key.liveBytes > 0 ? 1 : 0
            liveBytes += Int(key.liveBytes)
            changes += Int(key.changes)
            totalBytes += key.totalBytes
        }
    }

    package enum SpaceOrder { case liveBytes, totalBytes, changes }

    /// The first of `count` keys or prefixes, and the sum of all.
    package struct SpaceReport {
        package fileprivate(set) var first: [Space] = []
        package fileprivate(set) var count = 0
        package fileprivate(set) var total = Space()
        fileprivate let order: SpaceOrder
        fileprivate let limit: Int
        /// Less than this does not get among the first.
        private var weightMin = 0

        fileprivate init(by order: SpaceOrder, limit: Int) { (self.order, self.limit) = (order, limit) }

        private func weight(_ space: Space) -> Int { order == .liveBytes ? space.liveBytes : order == .changes ? space.changes : space.totalBytes }

        /// `name` is asked for only if the entry is kept.
        fileprivate mutating func offer(_ space: Space, named name: () -> [UInt8]) {
            guard weight(space) > 0 else { return }
            count += 1
            guard weight(space) >= weightMin else { return }
            first.append(space)
            first[first.count - 1].name = name()
            if first.count / 2 > limit { trim() }
        }

        fileprivate mutating func trim() {
            first = first.ordered { weight($0) != weight($1) ? weight($0) > weight($1) : $0.name.compare($1.name.rawSpan) < 0 }
            if first.count > limit { first.removeLast(first.count - limit) }
            if first.count == limit, let last = first.last { weightMin = weight(last) }
        }
    }

    fileprivate struct KeySpace {
        var totalBytes = 0
        /// 0 if the key is deleted.
        var liveBytes: UInt32 = 0
        var changes: UInt32 = 0
    }

    /// Single keys with a prefix.
    package func keySpace(_ prefix: [UInt8], at revision: Int64, by order: SpaceOrder, limit: Int) throws(ToolError) -> SpaceReport {
        var catalog = KeyCatalog()
        let keys = try measure(prefix, at: revision, &catalog)
        var report = SpaceReport(by: order, limit: limit)
        for number in keys.indices {
            var space = Space()
            space.add(keys[number])
            report.total.add(keys[number])
            report.offer(space) { catalog.key(number).array }
        }
        report.trim()
        return report
    }

    /// Each key counts for one prefix: its beginning up to the last of its first `depth` separators behind `prefix`.
    package func prefixSpace(_ prefix: [UInt8], at revision: Int64, depth: Int, separator: UInt8, limit: Int) throws(ToolError) -> SpaceReport {
        var catalog = KeyCatalog()
        let keys = try measure(prefix, at: revision, &catalog)
        var report = SpaceReport(by: .totalBytes, limit: limit)
        // The prefixes of the last key. In the order of the keys, a prefix that is left never comes again.
        var open: [Space] = []
        for number in catalog.sorted(where: { _ in true }) {
            let key = catalog.key(Int(number))
            while let last = open.last, !last.name.equals(key.extracting(first: last.name.count)) { report.offer(open.removeLast()) { last.name } }
            let length = Self.prefixLength(of: key, after: prefix.count, depth: depth, separator: separator)
            if open.last?.name.count != length { open.append(Space(name: key.extracting(first: length).array)) }
            open[open.count - 1].add(keys[Int(number)])
            report.total.add(keys[Int(number)])
        }
        for space in open { report.offer(space) { space.name } }
        report.trim()
        return report
    }

    /// A separator right behind the given prefix does not count, so that `/a/b` and `a/b` have the same depth.
    private static func prefixLength(of key: RawSpan, after start: Int, depth: Int, separator: UInt8) -> Int {
        var (length, found) = (start, 0)
        for position in start..<key.byteCount where key.byte(at: position) == separator {
            length = position + 1
            if position > start { found += 1 }
            if found == depth { break }
        }
        return length
    }

    private func measure(_ prefix: [UInt8], at revision: Int64, _ catalog: inout KeyCatalog) throws(ToolError) -> [KeySpace] {
        var keys: [KeySpace] = reservedForKeys()
        try scan(KeySelection(prefix: prefix), through: revision) { key, change, _ in
            let (number, bytes) = (catalog.number(of: key), key.byteCount + change.valueBytes)
            if number == keys.count { keys.append(KeySpace()) }
            keys[number].totalBytes += bytes
            keys[number].liveBytes = change.isDeletion ? 0 : UInt32(bytes)
            keys[number].changes &+= 1
        }
        catalog.seal()
        return keys
    }
}
