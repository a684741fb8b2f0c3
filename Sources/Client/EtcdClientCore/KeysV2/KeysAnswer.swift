import EtcdBase
import EtcdWire

/// A key or a directory of the v2 API.
package struct KeysNode: Equatable, Sendable {
    package var key = ""
    package var isDirectory = false
    package var value = ""
    /// Nil: none were listed.
    package var nodes: [KeysNode]?
    package var createdIndex: UInt64 = 0
    package var modifiedIndex: UInt64 = 0
    /// As the server has written it.
    package var expiration: String?
    /// Seconds; 0: it does not end.
    package var ttl: Int64 = 0

    package init() {}

    /// Nil for null.
    init?(reading reader: inout JSONReader) throws(JSONError) {
        guard try reader.beginObject() else { return nil }
        var seen: UInt64 = 0
        while let field = try reader.next("key,dir,value,nodes,createdIndex,modifiedIndex,expiration,ttl", &seen) {
            switch field {
            case 0: key = try reader.string() ?? ""
            case 1: isDirectory = try reader.bool() ?? false
            case 2: value = try reader.string() ?? ""
            case 3:
                guard try reader.beginList() else { continue }
                var list: [KeysNode] = []
                while try reader.nextElement() { if let node = try KeysNode(reading: &reader) { list.append(node) } }
                nodes = list
            case 4: createdIndex = try reader.uint64() ?? 0
            case 5: modifiedIndex = try reader.uint64() ?? 0
            case 6: expiration = try reader.string()
            default: ttl = try reader.int64() ?? 0
            }
        }
    }

    fileprivate func write(_ json: inout JSONWriter) {
        json.open()
        json.field("key", always: key)
        json.field("dir", bool: isDirectory)
        json.field("value", always: value)
        json.name("nodes")
        if let nodes {
            json.list(values: nodes) { $0.write(&$1) }
        } else {
            json.literal("null")
        }
        json.field("createdIndex", always: createdIndex)
        json.field("modifiedIndex", always: modifiedIndex)
        if let expiration { json.field("expiration", always: expiration) }
        json.field("ttl", int64: ttl)
        json.close()
    }
}

/// What the v2 API answers about keys.
package struct KeysAnswer: Equatable, Sendable {
    package var action = ""
    package var node = KeysNode()
    package var previous: KeysNode?
    /// The store's index, of the header X-Etcd-Index.
    package var index: UInt64 = 0

    /// Two for each directory. Reading takes less than 4 KiB of the stack for one, and threads have 8 MiB.
    private static let depthMax = 2000

    package init(body: Bytes, index: UInt64) throws(KeysError) {
        self.index = index
        do throws(JSONError) {
            var reader = try JSONReader(body.span, depthMax: Self.depthMax)
            var seen: UInt64 = 0
            try reader.open()
            while let field = try reader.next("action,node,prevNode", &seen) {
                switch field {
                case 0: action = try reader.string() ?? ""
                case 1: node = try KeysNode(reading: &reader) ?? KeysNode()
                default: previous = try KeysNode(reading: &reader)
                }
            }
        } catch { throw .unreadable }
        guard !action.isEmpty else { throw .unreadable }
    }

    /// As etcd's client prints it.
    package var json: [UInt8] {
        var json = JSONWriter(.go)
        json.open()
        json.field("action", always: action)
        json.name("node")
        node.write(&json)
        json.name("prevNode")
        if let previous { previous.write(&json) } else { json.literal("null") }
        json.close()
        return json.text
    }
}
