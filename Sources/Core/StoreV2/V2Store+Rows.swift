import EtcdBase
import EtcdWire
import Storage

/// The store as rows of the database's bucket `v2`. A change writes the node's row, its event's and the store's, in the same batch as the
/// position in the log.
///
/// ```
///   n BE32(slot)       varints: parent's slot, 1 for a directory, createdIndex, modifiedIndex, expiration, length of the name; name; value
///   e BE32(position)   an event of the history, by its position in the ring: JSON as in a snapshot
///   s                  varints: index, counters, number of slots
/// ```
extension V2Store {
    private enum RowKind { static let (node, event, store) = (UInt8(ascii: "n"), UInt8(ascii: "e"), UInt8(ascii: "s")) }

    /// From now on the store has rows. Before that, its contents can be had from the log and the `.snap` file.
    package mutating func beginStoring() {
        guard !isStored else { return }
        isStored = true
        for slot in 1..<UInt32(tree.slotCount) where tree.isUsed(slot) { unstored.slots.append(slot) }
        for position in history.ring.indices where history.ring[position] != nil { unstored.events.append(position) }
    }

    /// Writes what has changed since the last call.
    package mutating func storeChanges(in backend: inout Backend) {
        guard isStored else { return }
        var out = ByteBuffer()
        backend.delete(.v2, NumberedKeys(RowKind.node, unstored.slots.filter { !tree.isUsed($0) }))
        for slot in unstored.slots where tree.isUsed(slot) {
            let key = NumberedKeys.key(RowKind.node, slot)
            out.removeAll()
            encode(slot, into: &out)
            backend.put(.v2, key: key.rawSpan, value: out.span)
        }
        for position in unstored.events {
            let key = NumberedKeys.key(RowKind.event, UInt32(position))
            guard let event = history.ring[position] else {
                backend.delete(.v2, key: key.rawSpan)
                continue
            }
            out.removeAll()
            event.write(into: &out)
            backend.put(.v2, key: key.rawSpan, value: out.span)
        }
        unstored.slots.removeAll(keepingCapacity: unstored.slots.count < 1000)
        unstored.events.removeAll(keepingCapacity: true)
        out.removeAll()
        out.append(varint: index)
        statistics.encode(into: &out)
        out.append(varint: UInt64(tree.slotCount))
        backend.put(.v2, key: [RowKind.store], value: out.span.array)
    }

    /// Deletes the rows of an earlier store.
    package static func deleteRows(in backend: inout Backend) {
        var keys: [[UInt8]] = []
        backend.scan(.v2) { key, _ in
            keys.append(key.array)
            return true
        }
        for key in keys { backend.delete(.v2, key: key.rawSpan) }
    }

    private func encode(_ slot: UInt32, into out: inout ByteBuffer) {
        let record = records[Int(slot)]
        let name = tree.name(slot)
        out.append(varint: UInt64(tree.parent(slot)))
        out.append(varint: record.isDirectory ? 1 : 0)
        out.append(varint: record.createdIndex)
        out.append(varint: record.modifiedIndex)
        out.append(varint: UInt64(bitPattern: record.expiration))
        out.append(varint: UInt64(name.byteCount))
        out.append(name)
        out.append(values.span(record.value))
    }

    // MARK: Reading

    /// Reads the rows. Without any, the result is an empty store that is not `isStored`. A store that has not `keepsValues` only shows
    /// that the rows can be read.
    package init(from backend: borrowing Backend, keepsValues: Bool = true) throws(DamagedRow) {
        self.init(records: [Record(isDirectory: true)])
        var events: [(position: Int, event: V2Event)] = []
        var damage: DamagedRow?
        var isFound = false
        // It comes first, because it bounds the numbers of the other rows.
        let head = backend.value(.v2, key: [RowKind.store]) ?? []
        var slotCount: UInt64 = 0
        do throws(WireError) { if !head.isEmpty { slotCount = try readHead(head.rawSpan) } } catch {
            throw Self.damaged([RowKind.store], "it cannot be read")
        }
        // A damaged number must not become a request for hundreds of gigabytes. A store keeps the slots of keys that have gone: 32 million take 2 GB.
        if slotCount > 1 << 25 {
            var rowCount: UInt64 = 0
            backend.scan(.v2) { _, _ in
                rowCount += 1
                return true
            }
            guard slotCount <= 1 << 25 + 64 * rowCount else {
                throw Self.damaged([RowKind.store], "it names \(slotCount) slots for \(rowCount) rows")
            }
        }
        backend.scan(.v2) { key, row in
            isFound = true
            do throws(WireError) {
                let number = key.byteCount == 5 ? key.array.dropFirst().reduce(0) { $0 << 8 | UInt32($1) } : 0
                switch (key.byte(at: 0), key.byteCount) {
                case (RowKind.node, 5): try restore(number, row, slotCount, keepsValue: keepsValues)
                case (RowKind.event, 5):
                    guard let event = Self.event(row), number < V2History.capacity else { throw WireError.badTag(at: 0) }
                    if keepsValues { events.append((Int(number), event)) }
                case (RowKind.store, 1): break
                default: throw WireError.badTag(at: 0)
                }
            } catch { damage = Self.damaged(key.array, "it cannot be read") }
            return damage == nil
        }
        if let damage { throw damage }
        guard isFound else {
            self = V2Store()
            return
        }
        tree.restored()
        while records.count < tree.slotCount { records.append(Record()) }
        try checkTree()
        history.restore(events)
        isStored = true
    }

    /// For the intact rows of a damaged store: the nodes whose directory is lost, with their names, and the store's own row if that is lost.
    package static func repairs(of rows: [(key: [UInt8], value: [UInt8])]) throws(WireError) -> (
        orphans: [(key: [UInt8], name: [UInt8])], head: [(key: [UInt8], value: [UInt8])]
    ) {
        var children: [UInt64: [(slot: UInt64, key: [UInt8], name: [UInt8])]] = [:]
        var (index, slots): (UInt64, UInt64) = (0, 1)
        for (key, value) in rows where key.count == 5 && key[0] == RowKind.node {
            var (cursor, fields): (FieldCursor, [UInt64]) = (try FieldCursor(value.rawSpan), [])
            for _ in 0..<6 { fields.append(try cursor.varint(value.rawSpan)) }
            let slot: UInt64 = key.dropFirst().reduce(0) { $0 << 8 | UInt64($1) }
            children[fields[0], default: []].append((slot, key, Array(value[cursor.position...].prefix(Int(clamping: fields[5])))))
            (index, slots) = (max(index, fields[3]), max(slots, slot + 1))
        }
        var reached: [UInt64] = [UInt64(V2Tree.root)]
        while let slot = reached.popLast() { reached += children.removeValue(forKey: slot)?.map(\.slot) ?? [] }
        var head: ByteBuffer = ByteBuffer()
        head.append(varint: index)
        V2Statistics().encode(into: &head)
        head.append(varint: slots)
        return (
            children.values.joined().sorted { $0.slot < $1.slot }.map { ($0.key, $0.name) },
            rows.isEmpty || rows.last?.key == [RowKind.store] ? [] : [([RowKind.store], head.span.array)]
        )
    }

    /// Every node has to be found by its path.
    private func checkTree() throws(DamagedRow) {
        for slot in 1..<UInt32(tree.slotCount) where tree.isUsed(slot) {
            let parent = tree.parent(slot)
            guard tree.isUsed(parent), records[Int(parent)].isDirectory else {
                throw Self.damaged(NumberedKeys.key(RowKind.node, slot), "its directory is missing")
            }
            guard tree.child(parent, tree.name(slot)) == slot else {
                throw Self.damaged(NumberedKeys.key(RowKind.node, slot), "another row has its path")
            }
        }
        var found = 1
        var slot = tree.deepest(V2Tree.root)
        while slot != V2Tree.root {
            found += 1
            slot = tree.following(slot)
        }
        guard found == tree.count else { throw Self.damaged([RowKind.node], "\(tree.count - found) rows lie in directories that contain each other") }
    }

    /// Reads the row of the store. Returns the number of slots.
    private mutating func readHead(_ row: RawSpan) throws(WireError) -> UInt64 {
        var cursor = try FieldCursor(row)
        index = try cursor.varint(row)
        statistics = try V2Statistics(&cursor, row)
        guard index <= Self.indexMax else { throw .badTag(at: 0) }
        // The first stores did not write the number.
        return cursor.isAtEnd ? 1 << 24 : try cursor.varint(row)
    }

    private init(records: [Record]) { self.records = records }

    private static func damaged(_ key: [UInt8], _ reason: String) -> DamagedRow {
        DamagedRow(bucket: "v2", key: key.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined(), reason: reason)
    }

    private static func event(_ row: RawSpan) -> V2Event? {
        guard var json = try? JSONReader(row, bytesMax: .max) else { return nil }
        return try? V2Event(reading: &json)
    }

    private mutating func restore(_ slot: UInt32, _ row: RawSpan, _ slotCount: UInt64, keepsValue: Bool) throws(WireError) {
        var cursor = try FieldCursor(row)
        let parent = try cursor.varint(row)
        let isDirectory = try cursor.varint(row) == 1
        let (created, modified) = (try cursor.varint(row), try cursor.varint(row))
        let expiration = Int64(bitPattern: try cursor.varint(row))
        let nameLength = Int(truncatingIfNeeded: try cursor.varint(row))
        let start = cursor.position
        // A damaged number must not become a request for gigabytes of slots.
        guard slot != V2Tree.root, slot < slotCount, parent < slotCount, nameLength > 0, nameLength <= row.byteCount - start else {
            throw .truncated(at: start)
        }
        let name = row._extracting(unchecked: start, count: nameLength)
        guard V2Path.canName(name) else { throw .badTag(at: start) }
        tree.restore(slot, name, parent: UInt32(truncatingIfNeeded: parent))
        while records.count < tree.slotCount { records.append(Record()) }
        let value = row._extracting(unchecked: start + nameLength, count: keepsValue ? row.byteCount - start - nameLength : 0)
        records[Int(slot)] = Record(
            createdIndex: created, modifiedIndex: modified, expiration: expiration, value: values.insert(value), isDirectory: isDirectory)
        byteCount += row.byteCount - start
        if expiration != 0 { expirations.set(slot, rank: expiration) }
    }
}
