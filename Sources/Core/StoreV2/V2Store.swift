import EtcdBase

/// The keys of the v2 API: a tree of directories and files, which all members build from the same log entries.
///
/// Decides what each operation does to the tree, which error it gives, and which index it has; `V2Watchers` decides who hears of it. The
/// members of the cluster are in this tree too (under `/0`), because they share its index. Times are parameters: `now` is used only
/// for the seconds that are left, and keys expire by a time in the log. The replica's thread owns this value.
///
/// Every node has a slot, which is its place in a few arrays and the key of its row in the database. So a change costs the same in a
/// large tree as in a small one, and nothing is copied.
package struct V2Store: ~Copyable {
    /// What belongs to a node besides its name.
    struct Record {
        var createdIndex: UInt64 = 0
        var modifiedIndex: UInt64 = 0
        /// Nanoseconds since 1970; 0: it stays.
        var expiration: Int64 = 0
        var value = ByteArena.Handle()
        var isDirectory = false
    }

    var tree = V2Tree()
    /// By slot.
    var records = [Record(isDirectory: true)]
    var values = ByteArena()
    /// Bytes of all names and values.
    var byteCount = 0
    var expirations = SlotHeap()
    var history = V2History()
    var watchers = V2Watchers()
    var statistics = V2Statistics()
    package internal(set) var activity = V2Activity()
    /// Rises by one with each change, and with each key that expires.
    package internal(set) var index: UInt64 = 0

    /// Whether the tree has rows in the database. It has none while it holds the members only.
    package internal(set) var isStored = false
    var unstored = V2Changes()

    /// An empty store, as a founding member begins with it.
    package init() {
        for name in ["0", "1"] { _ = add(Array(name.utf8).rawSpan, to: V2Tree.root, Record(isDirectory: true)) }
    }

    /// A larger one is damage. What is read back must leave room to count on.
    static let indexMax: UInt64 = 1 << 62

    /// The next change gets an index above `least`.
    package mutating func raiseIndex(to least: UInt64) { index = max(index, least) }

    // MARK: Looking up

    /// The node at the path. The error names the component that is missing, or the file that is no directory.
    func find(_ path: V2Path) throws(V2Error) -> UInt32 {
        var slot = V2Tree.root
        for level in 0..<path.depth {
            guard records[Int(slot)].isDirectory else { throw error(.notDirectory, path.prefix(level)) }
            slot = tree.child(slot, path.name(level))
            guard slot != V2Tree.none else { throw error(.keyNotFound, path.prefix(level + 1)) }
        }
        return slot
    }

    package func exists(_ path: V2Path) -> Bool { tree.find(path) != V2Tree.none }

    func error(_ code: V2Error.Code, _ cause: [UInt8]) -> V2Error { V2Error(code, String(decoding: cause, as: UTF8.self), index: index) }

    func value(_ slot: UInt32) -> [UInt8] { values.span(records[Int(slot)].value).array }

    /// The node as events show it.
    func view(_ slot: UInt32, _ key: [UInt8], now: Int64) -> V2Node {
        let record = records[Int(slot)]
        return V2Node(
            key: key, value: record.isDirectory ? nil : value(slot), isDirectory: record.isDirectory,
            expiration: record.expiration == 0 ? nil : record.expiration, ttl: Self.secondsLeft(record.expiration, now),
            modifiedIndex: record.modifiedIndex, createdIndex: record.createdIndex)
    }

    /// Rounded up; negative for a key that is overdue.
    static func secondsLeft(_ expiration: Int64, _ now: Int64) -> Int64 {
        guard expiration != 0 else { return 0 }
        let rest = saturatingDifference(expiration, now)
        return rest / 1_000_000_000 + (rest % 1_000_000_000 > 0 ? 1 : 0)
    }

    // MARK: Changing nodes

    mutating func add(_ name: RawSpan, to parent: UInt32, _ record: Record) -> UInt32 {
        let slot = tree.add(name, to: parent)
        while records.count < tree.slotCount { records.append(Record()) }
        records[Int(slot)] = record
        byteCount += name.byteCount + record.value.count
        if record.expiration != 0 { expirations.set(slot, rank: record.expiration) }
        unstored.note(slot, if: isStored)
        return slot
    }

    mutating func setValue(_ value: [UInt8], of slot: UInt32) {
        byteCount += value.count - records[Int(slot)].value.count
        values.remove(records[Int(slot)].value)
        records[Int(slot)].value = values.insert(value.rawSpan)
    }

    mutating func setExpiration(_ expiration: Int64, of slot: UInt32) {
        records[Int(slot)].expiration = expiration
        if expiration == 0 { expirations.remove(slot) } else { expirations.set(slot, rank: expiration) }
    }

    /// Removes a node and everything below it.
    mutating func remove(_ top: UInt32) {
        var slot = tree.deepest(top)
        while true {
            let next = slot == top ? V2Tree.none : tree.following(slot)
            byteCount -= tree.name(slot).byteCount + records[Int(slot)].value.count
            tree.remove(slot)
            values.remove(records[Int(slot)].value)
            records[Int(slot)] = Record()
            expirations.remove(slot)
            unstored.note(slot, if: isStored)
            guard next != V2Tree.none else { return }
            slot = next
        }
    }

    /// Keeps the event in the history. Its index becomes the store's.
    mutating func record(_ event: V2Event) {
        index = event.index
        if isStored { unstored.events.append(history.back) }
        let dropped = history.append(event)
        if isStored { unstored.events += dropped }
    }
}

/// What differs from the rows in the database.
struct V2Changes {
    /// Slots and positions in the history. One may occur several times.
    var slots: [UInt32] = []
    var events: [Int] = []

    mutating func note(_ slot: UInt32, if isStored: Bool) { if isStored { slots.append(slot) } }
}
