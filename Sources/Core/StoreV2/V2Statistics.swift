import EtcdBase
import EtcdWire

/// What `/v2/stats/store` counts. Saved with the tree, as in etcd.
package struct V2Statistics: Equatable, Sendable {
    package enum Operation: Int, Sendable, CaseIterable { case get, set, delete, update, create, compareAndSwap, compareAndDelete }

    private static let names = ["gets", "sets", "delete", "update", "create", "compareAndSwap", "compareAndDelete"]

    /// By operation.
    private(set) var succeeded = [UInt64](repeating: 0, count: 7)
    private(set) var failed = [UInt64](repeating: 0, count: 7)
    var expired: UInt64 = 0

    mutating func count(_ operation: Operation, succeeded isSuccess: Bool) {
        if isSuccess { succeeded[operation.rawValue] &+= 1 } else { failed[operation.rawValue] &+= 1 }
    }

    func write(watchers: Int, into out: inout ByteBuffer) {
        out.append("{")
        for (position, name) in Self.names.enumerated() {
            out.append("\"\(name)Success\":\(succeeded[position]),\"\(name)Fail\":\(failed[position]),")
        }
        out.append("\"expireCount\":\(expired),\"watchers\":\(watchers)}")
    }

    init() {}

    /// Reads the next object.
    init(reading json: inout JSONReader) throws(JSONError) {
        guard try json.beginObject() else { return }
        while let name = try json.nextMember() {
            let value = try json.uint64() ?? 0
            if name == "expireCount" { expired = value }
            if let position = Self.names.firstIndex(where: { name == $0 + "Success" }) { succeeded[position] = value }
            if let position = Self.names.firstIndex(where: { name == $0 + "Fail" }) { failed[position] = value }
        }
    }

    // MARK: In the row of the store

    func encode(into out: inout ByteBuffer) {
        for value in succeeded + failed + [expired] { out.append(varint: value) }
    }

    init(_ cursor: inout FieldCursor, _ row: RawSpan) throws(WireError) {
        for position in succeeded.indices { succeeded[position] = try cursor.varint(row) }
        for position in failed.indices { failed[position] = try cursor.varint(row) }
        expired = try cursor.varint(row)
    }
}
