import EtcdBase
import EtcdWire

/// A key or directory as answers and events of the v2 API show it. Plain data, for any thread.
package struct V2Node: Equatable, Sendable {
    /// The whole path: keys of clients begin with `/1`.
    package var key: [UInt8]
    /// Nil for a directory.
    package var value: [UInt8]?
    package var isDirectory: Bool
    /// Nanoseconds since 1970. Nil: it stays.
    package var expiration: Int64?
    /// Seconds that were left when this was made, rounded up.
    package var ttl: Int64 = 0
    package var modifiedIndex: UInt64
    package var createdIndex: UInt64
    /// Only of a listing that was read with `init(reading:)`: events have no children, and listings are written from the tree.
    package var nodes: [V2Node] = []

    package init(
        key: [UInt8], value: [UInt8]? = nil, isDirectory: Bool = false, expiration: Int64? = nil, ttl: Int64 = 0, modifiedIndex: UInt64,
        createdIndex: UInt64
    ) {
        self.key = key
        self.value = value
        self.isDirectory = isDirectory
        self.expiration = expiration
        self.ttl = ttl
        self.modifiedIndex = modifiedIndex
        self.createdIndex = createdIndex
    }

    // MARK: JSON

    /// Nanoseconds since 1970. Nil for none, which Go writes as the year 1. A time that the number cannot express is long past or far away.
    static func expiration(_ text: String) -> Int64? {
        guard let year = Int(text.prefix(4)), year > 1 else { return nil }
        if let time = WallTime.parse(text) { return max(1, time) }
        return year < 1970 ? 1 : year > 2261 ? .max : nil
    }

    /// `prefix` is left out at the beginning of the key.
    package func write(into out: inout ByteBuffer, without prefix: [UInt8] = []) {
        let bytes: [UInt8] = value ?? []
        Self.writeHead(key, bytes.rawSpan, hasValue: value != nil, isDirectory, expiration, ttl, into: &out, without: prefix)
        Self.writeEnd(modifiedIndex, createdIndex, into: &out)
    }

    /// Everything before `nodes`. Fields that have nothing to say are left out.
    static func writeHead(
        _ key: [UInt8], _ value: RawSpan, hasValue: Bool, _ isDirectory: Bool, _ expiration: Int64?, _ ttl: Int64,
        into out: inout ByteBuffer, without prefix: [UInt8]
    ) {
        out.append("{")
        let start: Int = key.starts(with: prefix) ? prefix.count : 0
        if start < key.count {
            out.append("\"key\":")
            out.append(jsonString: key.rawSpan._extracting(unchecked: start, count: key.count - start), .html)
            out.append(",")
        }
        if hasValue {
            out.append("\"value\":")
            out.append(jsonString: value, .html)
            out.append(",")
        }
        if isDirectory { out.append("\"dir\":true,") }
        guard let expiration else { return }
        out.append("\"expiration\":\"\(WallTime.shortest(expiration))\",")
        if ttl != 0 { out.append("\"ttl\":\(ttl),") }
    }

    /// Everything after `nodes`. The indexes of the two first directories are 0, and left out.
    static func writeEnd(_ modifiedIndex: UInt64, _ createdIndex: UInt64, into out: inout ByteBuffer) {
        func write(_ name: String, _ index: UInt64) {
            out.append(name)
            out.append(decimal: index)
            out.append(UInt8(ascii: ","))
        }
        if modifiedIndex > 0 { write("\"modifiedIndex\":", modifiedIndex) }
        if createdIndex > 0 { write("\"createdIndex\":", createdIndex) }
        closeObject(&out)
    }

    /// Ends an object after a field and its comma.
    static func closeObject(_ out: inout ByteBuffer) {
        if out.span.byte(at: out.count - 1) == UInt8(ascii: ",") { out.truncate(to: out.count - 1) }
        out.append("}")
    }

    /// Reads the next object. Children below `levels` are left out, since this recurses.
    package init(reading json: inout JSONReader, levels: Int = 100) throws(JSONError) {
        self.init(key: [], modifiedIndex: 0, createdIndex: 0)
        try json.open()
        var seen: UInt64 = 0
        while let field = try json.next("key,value,dir,expiration,ttl,nodes,modifiedIndex,createdIndex", &seen) {
            switch field {
            case 0: if let text = try json.string() { key = Array(text.utf8) }
            case 1: if let text = try json.string() { value = Array(text.utf8) }
            case 2: isDirectory = try json.bool() ?? false
            case 3: expiration = try json.string().flatMap { Self.expiration($0) }
            case 4: ttl = try json.int64() ?? 0
            case 5:
                guard try json.beginList() else { continue }
                while try json.nextElement() {
                    if levels > 0 { nodes.append(try V2Node(reading: &json, levels: levels - 1)) } else { try json.skip() }
                }
            case 6: modifiedIndex = try json.uint64() ?? 0
            default: createdIndex = try json.uint64() ?? 0
            }
        }
    }
}
