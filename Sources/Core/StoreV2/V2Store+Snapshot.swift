import EtcdBase
import EtcdWire

/// The store as one JSON text, which `.snap` files and snapshot messages hold (formats.md §8). Neither way recurses: the depth of the tree is
/// the clients' choice.
extension V2Store {
    /// Less than the length of the text, but for a store of very short names: paths are in it as often as a node has directories above it.
    package var snapshotBytes: Int { byteCount + history.byteCount + tree.count * 200 }

    /// About the memory of a copy without values.
    package var treeBytes: Int { tree.count * 200 }

    /// `withKeys`: false leaves out the keys of clients, the history and the counters, for a file whose reader has the database too.
    ///
    /// Returns false, with a part of the text, as soon as that is longer than `bytesMax`.
    @discardableResult
    package func writeSnapshot(withKeys: Bool = true, bytesMax: Int = .max, into out: inout ByteBuffer) -> Bool {
        out.append("{\"Root\":")
        guard writeTree(withKeys: withKeys, bytesMax: bytesMax, into: &out) else { return false }
        out.append(",\"WatcherHub\":{\"EventHistory\":")
        guard (withKeys ? history : V2History()).write(bytesMax: bytesMax, into: &out) else { return false }
        out.append("},\"CurrentIndex\":\(index),\"Stats\":")
        (withKeys ? statistics : V2Statistics()).write(watchers: 0, into: &out)
        out.append(",\"CurrentVersion\":2}")
        return true
    }

    private func writeTree(withKeys: Bool, bytesMax: Int, into out: inout ByteBuffer) -> Bool {
        var path: [UInt8] = []
        var open: [(slot: UInt32, children: [UInt32], next: Int, pathLength: Int)] = []

        func begin(_ slot: UInt32) {
            let record = records[Int(slot)]
            out.append("{\"Path\":")
            out.append(jsonString: slot == V2Tree.root ? "/" : String(decoding: path, as: UTF8.self), .html)
            let expiration = record.expiration == 0 ? "0001-01-01T00:00:00Z" : WallTime.shortest(record.expiration)
            out.append(
                ",\"CreatedIndex\":\(record.createdIndex),\"ModifiedIndex\":\(record.modifiedIndex),\"ExpireTime\":\"\(expiration)\",\"Value\":")
            out.append(jsonString: String(decoding: value(slot), as: UTF8.self), .html)
            out.append(",\"Children\":")
            guard record.isDirectory else { return out.append("null}") }
            out.append("{")
            let isLeftOut = !withKeys && path.count == 2 && path != Array("/0".utf8)
            open.append((slot, isLeftOut ? [] : tree.children(slot, sorted: true), 0, path.count))
        }

        begin(V2Tree.root)
        while let directory = open.last {
            guard out.count <= bytesMax else { return false }
            path.removeLast(path.count - directory.pathLength)
            guard directory.next < directory.children.count else {
                open.removeLast()
                out.append("}}")
                continue
            }
            if directory.next > 0 { out.append(",") }
            open[open.count - 1].next += 1
            let child = directory.children[directory.next]
            out.append(jsonString: String(decoding: tree.name(child).array, as: UTF8.self), .html)
            out.append(":")
            tree.append(child, to: &path)
            begin(child)
        }
        return true
    }

    /// Reads the text of a member of any release up to 3.5, or what later ones write, which holds the members only. An empty text is an empty store.
    package init(snapshot text: RawSpan) throws(JSONError) {
        self.init()
        guard text.byteCount > 0 else { return }
        var json = try JSONReader(text, bytesMax: .max, depthMax: .max)
        try json.open()
        var seen: UInt64 = 0
        while let field = try json.next("Root,WatcherHub,CurrentIndex,Stats", &seen) {
            switch field {
            case 0: try readTree(&json)
            case 1: try readHistory(&json)
            case 2: index = min(try json.uint64() ?? 0, Self.indexMax)
            default: statistics = try V2Statistics(reading: &json)
            }
        }
    }

    private mutating func readTree(_ json: inout JSONReader) throws(JSONError) {
        /// `isListing`: its children are being read, otherwise its other fields.
        var open: [(slot: UInt32, seen: UInt64, isListing: Bool)] = [(V2Tree.root, 0, false)]
        try json.open()
        while let node = open.popLast() {
            if node.isListing {
                guard let text = try json.nextMember() else {
                    open.append((node.slot, node.seen, false))
                    continue
                }
                open.append(node)
                let name = Array(text.utf8)
                guard V2Path.canName(name.rawSpan) else {
                    try json.skip()
                    continue
                }
                try json.open()
                // Names that are not UTF-8 may have become the same. The last one counts, as in etcd.
                let known = tree.child(node.slot, name.rawSpan)
                if known != V2Tree.none { remove(known) }
                open.append((add(name.rawSpan, to: node.slot, Record()), 0, false))
                continue
            }
            var seen = node.seen
            guard let field = try json.next("CreatedIndex,ModifiedIndex,ExpireTime,Value,Children", &seen) else { continue }
            open.append((node.slot, seen, try readField(field, of: node.slot, &json)))
        }
    }

    /// Returns true if the node's children follow.
    private mutating func readField(_ field: Int, of slot: UInt32, _ json: inout JSONReader) throws(JSONError) -> Bool {
        switch field {
        case 0: records[Int(slot)].createdIndex = try json.uint64() ?? 0
        case 1: records[Int(slot)].modifiedIndex = try json.uint64() ?? 0
        case 2: setExpiration(try json.string().flatMap { V2Node.expiration($0) } ?? 0, of: slot)
        case 3: setValue(Array((try json.string() ?? "").utf8), of: slot)
        default:
            guard try json.beginObject() else {
                records[Int(slot)].isDirectory = false
                return false
            }
            records[Int(slot)].isDirectory = true
            return true
        }
        return false
    }

    private mutating func readHistory(_ json: inout JSONReader) throws(JSONError) {
        guard try json.beginObject() else { return }
        while let name = try json.nextMember() {
            if name == "EventHistory" { history.restore(try V2History.read(&json)) } else { try json.skip() }
        }
    }
}

extension V2History {
    fileprivate func write(bytesMax: Int, into out: inout ByteBuffer) -> Bool {
        out.append("{\"Queue\":{\"Events\":[")
        for (position, event) in ring.enumerated() {
            guard out.count <= bytesMax else { return false }
            if position > 0 { out.append(",") }
            if let event { event.write(into: &out) } else { out.append("null") }
        }
        out.append("],\"Size\":\(count),\"Front\":\(front),\"Back\":\(back),\"Capacity\":\(Self.capacity)}")
        out.append(",\"StartIndex\":\(firstIndex),\"LastIndex\":\(lastIndex)}")
        return true
    }

    /// The events with their positions in the ring.
    fileprivate static func read(_ json: inout JSONReader) throws(JSONError) -> [(position: Int, event: V2Event)] {
        var events: [(position: Int, event: V2Event)] = []
        guard try json.beginObject() else { return [] }
        while let name = try json.nextMember() {
            guard name == "Queue", try json.beginObject() else {
                if name != "Queue" { try json.skip() }
                continue
            }
            while let name = try json.nextMember() {
                guard name == "Events", try json.beginList() else {
                    if name != "Events" { try json.skip() }
                    continue
                }
                var position = 0
                while try json.nextElement() {
                    if let event = try V2Event.readOptional(&json) { events.append((position, event)) }
                    position += 1
                }
            }
        }
        return events
    }
}
