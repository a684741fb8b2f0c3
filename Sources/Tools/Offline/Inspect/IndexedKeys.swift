import EtcdBase
import Storage
import StoreV2

/// An index of `StoredKeys` in memory, for a caller with many questions. The file is read once; values stay in it, and are read when they are wanted.
///
/// A key has a *position*: its place among all keys of which the file has a change, ascending. For one thread.
package final class IndexedKeys {
    package let file: StoredKeys
    private let catalog: KeyCatalog
    /// By position: the key's number in the catalog, and its last change.
    private let numbers: [UInt32]
    private let latest: [UInt32]
    /// Oldest first.
    private let changes: [StoredKeys.Change]
    /// By change: the one before it of the same key; `.max` for the first.
    private let earlier: [UInt32]

    package init(_ file: StoredKeys) throws(ToolError) {
        var catalog = KeyCatalog()
        var changes: [StoredKeys.Change] = file.reservedForKeys()
        var earlier: [UInt32] = file.reservedForKeys()
        var last: [UInt32] = file.reservedForKeys()
        try file.scan(KeySelection(prefix: []), through: 0) { key, change, _ in
            let number = catalog.number(of: key)
            if number == last.count { last.append(.max) }
            earlier.append(last[number])
            last[number] = UInt32(changes.count)
            changes.append(change)
        }
        catalog.seal()
        let numbers = catalog.sorted { _ in true }
        self.latest = numbers.map { last[Int($0)] }
        self.file = file
        self.numbers = numbers
        self.changes = changes
        self.earlier = earlier
        self.catalog = catalog
    }

    /// The positions of the selected keys that are not before `start`.
    package func positions(of keys: KeySelection, from start: [UInt8] = []) -> Range<Int> {
        let first = position(from: 0) { keys.key.compare($0) <= 0 && start.compare($0) <= 0 }
        return first..<position(from: first) { !keys.contains($0) }
    }

    /// A binary search for the first key from which on `holds` is true.
    private func position(from first: Int, where holds: (RawSpan) -> Bool) -> Int {
        var (low, high) = (first, numbers.count)
        while low < high {
            let middle = (low + high) / 2
            if withKey(at: middle, holds) { high = middle } else { low = middle + 1 }
        }
        return low
    }

    package func withKey<Result>(at position: Int, _ body: (RawSpan) -> Result) -> Result { catalog.withKey(Int(numbers[position]), body) }

    package func key(at position: Int) -> [UInt8] { withKey(at: position) { $0.array } }

    /// The last change of a key up to a revision; nil if the key does not exist then.
    package func change(at position: Int, revision: Int64) -> StoredKeys.Change? {
        var number = latest[position]
        while number != .max, changes[Int(number)].revision > revision { number = earlier[Int(number)] }
        return number == .max || changes[Int(number)].isDeletion ? nil : changes[Int(number)]
    }
}

extension KeyCatalog {
    fileprivate func withKey<Result>(_ number: Int, _ body: (RawSpan) -> Result) -> Result { body(key(number)) }
}

extension StoredKeys {
    /// The v2 keys of the database. It has none if it is a Go member's, which keeps them in its `.snap` files.
    package func v2Store() throws(ToolError) -> V2Store {
        var rows = Backend.inMemory()
        try read(.v2) { key, value, _ in rows.put(.v2, key: key, value: value) }
        do { return try V2Store(from: rows) } catch { throw ToolError("\(files.path) is damaged: \(error)") }
    }
}
