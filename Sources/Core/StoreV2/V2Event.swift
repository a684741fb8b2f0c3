import EtcdBase
import EtcdWire

/// What a request has done to the v2 store: the answer to the client, what watchers see, and what the history keeps.
package struct V2Event: Equatable, Sendable {
    package enum Action: String, Sendable, CaseIterable {
        case get, create, set, update, delete, compareAndSwap, compareAndDelete, expire
    }

    package var action: Action
    package var node: V2Node
    /// What was there before.
    package var previous: V2Node?
    /// A new time to live alone. No watcher sees it.
    package var isRefresh = false

    package init(_ action: Action, _ node: V2Node, previous: V2Node? = nil) {
        self.action = action
        self.node = node
        self.previous = previous
    }

    package var index: UInt64 { node.modifiedIndex }

    /// Answered with the HTTP status 201.
    package var isCreation: Bool { action == .create || (action == .set && previous == nil) }

    // MARK: JSON

    /// `{"action":"set","node":{…},"prevNode":{…}}`. Answers to clients leave out the prefix `/1` of all keys.
    package func write(into out: inout ByteBuffer, without prefix: [UInt8] = []) {
        out.append("{\"action\":\"\(action.rawValue)\",\"node\":")
        node.write(into: &out, without: prefix)
        if let previous {
            out.append(",\"prevNode\":")
            previous.write(into: &out, without: prefix)
        }
        // Clients are never told.
        if isRefresh, prefix.isEmpty { out.append(",\"refresh\":true") }
        out.append("}")
    }

    /// Reads the next object: an answer to a client, or an event of a snapshot.
    package init(reading json: inout JSONReader) throws(JSONError) {
        self.init(.get, V2Node(key: [], modifiedIndex: 0, createdIndex: 0))
        try json.open()
        var seen: UInt64 = 0
        while let field = try json.next("action,node,prevNode,refresh", &seen) {
            switch field {
            case 0: action = try json.string().flatMap { Action(rawValue: $0) } ?? .get
            case 1: node = try V2Node(reading: &json)
            case 2: previous = try V2Node(reading: &json)
            default: isRefresh = try json.bool() ?? false
            }
        }
    }
}

extension V2Event {
    /// Reads the next value; nil for null.
    static func readOptional(_ json: inout JSONReader) throws(JSONError) -> V2Event? {
        guard try !json.null() else { return nil }
        return try V2Event(reading: &json)
    }
}
