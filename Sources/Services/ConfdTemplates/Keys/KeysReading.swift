import EtcdWire

/// The keys of a resource as they all were at one moment.
package struct KeysReading: Sendable {
    package struct Entry: Equatable, Sendable {
        package let key: [UInt8]
        package let value: [UInt8]
        /// When it was last written; 0 if the backend does not say.
        package var revision: Int64 = 0
    }

    package var entries: [Entry] = []
    package var revision: Int64 = 0
    /// Paths that the v2 API does not have. Unlike an empty directory that is an error, as in confd 0.16.
    package var absent: [KeysPath] = []
    /// Paths whose own key the user may not read. The keys below them are complete.
    package var unreadable: [KeysPath] = []
    /// It comes from a metad that has not heard from its cluster for some seconds.
    package var isStale = false
    /// How the backend writes a path in its keys.
    package var spelling: @Sendable (KeysPath) -> KeysPath = { $0 }

    package init(entries: [Entry] = [], revision: Int64 = 0, absent: [KeysPath] = [], isStale: Bool = false) {
        self.entries = entries
        self.revision = revision
        self.absent = absent
        self.isStale = isStale
    }

    package func hasEntries(_ others: [Entry]?) -> Bool { entries == others }

    package func entries(within paths: [KeysPath]) -> [Entry] { entries.filter { entry in paths.contains { $0.contains(entry.key) } } }

    /// The keys as a template with this prefix sees them.
    package func templateKeys(prefix: KeysPath) -> TemplateKeys {
        TemplateKeys(
            entries.map { (key: prefix.removed(from: $0.key), value: $0.value) }, unreadable: unreadable.map { prefix.removed(from: $0.bytes) })
    }

    package func checkPresence(of required: [KeysPath]) throws(ConfdError) {
        if let path = absent.first { throw ConfdError("the v2 API has no key or directory \(path); create it, or remove it from keys") }
        if let path = required.map(spelling).first(where: { path in !entries.contains { path.contains($0.key) } }) {
            throw ConfdError("\(path) has no keys, and require_keys keeps the file as it is")
        }
    }
}

extension KeysReading {
    package init(_ values: [[UInt8]: [UInt8]], revision: Int64 = 0) {
        let sorted = values.sorted { $0.key.lexicographicallyPrecedes($1.key) }
        self.init(entries: sorted.map { Entry(key: $0.key, value: $0.value, revision: revision) }, revision: revision)
    }

    /// Takes the keys that begin with one of the paths.
    package init(_ values: [[UInt8]: [UInt8]], beginningWith paths: [KeysPath], revision: Int64) {
        self.init(values.filter { key, _ in paths.contains { key.starts(with: $0.bytes) } }, revision: revision)
    }

    /// Nil if `known` lacks a value that the response omits.
    package static func adding(
        _ response: Etcdserverpb.TxnResponse, for paths: ArraySlice<KeysPath>, known: [KeysPath: MirroredValues],
        access: [KeysPath: KeysAccess], to reading: KeysReading
    ) -> KeysReading? {
        var reading = reading
        if reading.revision == 0 { reading.revision = response.header?.revision ?? 0 }
        var results: ArraySlice<Etcdserverpb.ResponseOp> = response.responses[...]
        func nextRows() -> [Mvccpb.KeyValue] {
            guard case .responseRange(let range)? = results.popFirst()?.response else { return [] }
            return range.kvs
        }
        for path in paths {
            if access[path] == .children { reading.unreadable.append(path) }
            let own = access[path]?.ownRange(of: path) == nil ? [] : nextRows()
            var rows: [Mvccpb.KeyValue] = nextRows()
            if let copy = known[path] {
                guard let whole = copy.complete(rows, newer: nextRows()) else { return nil }
                rows = whole
            }
            for pair in own + rows where path.contains(pair.key) {
                reading.entries.append(KeysReading.Entry(key: pair.key, value: pair.value, revision: pair.modRevision))
            }
        }
        return reading
    }
}
