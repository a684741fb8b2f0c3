import EtcdBase
import EtcdWire
import StoreV2

/// The v2 store as simply as it can be written: a dictionary of paths. Slow, and obviously right.
struct NaiveStore {
    struct Node: Equatable {
        /// Nil for a directory.
        var value: String?
        var created: UInt64
        var modified: UInt64
        var expiration: Int64 = 0
    }

    enum Operation: CustomStringConvertible {
        case set(String, String?, Int64)
        case create(String, String?)
        case update(String, String, Int64)
        case swap(String, String, UInt64, String)
        case delete(String, directory: Bool, recursive: Bool)
        case compareAndDelete(String, String)
        case post(String)
        case expire(Int64)

        var description: String {
            switch self {
            case .set(let path, let value, let time): "set \(path) \(value ?? "directory") \(time)"
            case .create(let path, let value): "create \(path) \(value ?? "directory")"
            case .update(let path, let value, let time): "update \(path) \(value) \(time)"
            case .swap(let path, let value, let index, let new): "swap \(path) \(value) \(index) \(new)"
            case .delete(let path, let directory, let recursive): "delete \(path) \(directory) \(recursive)"
            case .compareAndDelete(let path, let value): "compareAndDelete \(path) \(value)"
            case .post(let path): "post \(path)"
            case .expire(let time): "expire \(time)"
            }
        }
    }

    var nodes: [String: Node] = ["/": Node(created: 0, modified: 0), "/0": Node(created: 0, modified: 0), "/1": Node(created: 0, modified: 0)]
    var index: UInt64 = 0

    /// The new index, or the error's code.
    mutating func apply(_ operation: Operation) -> String {
        switch operation {
        case .set(let path, let value, let time):
            if let error = blocked(path) { return error }
            if let old = nodes[path], old.value == nil { return "102" }
            return place(path, value, time)
        case .create(let path, let value):
            if let error = blocked(path) { return error }
            return nodes[path] == nil ? place(path, value, 0) : "105"
        case .update(let path, let value, let time):
            guard let old = nodes[path] else { return blocked(path) ?? "100" }
            guard old.value != nil else { return value.isEmpty ? "300" : "102" }
            return rewrite(path, value, time)
        case .swap(let path, let value, let index, let new):
            guard let old = nodes[path] else { return blocked(path) ?? "100" }
            guard let present = old.value else { return "102" }
            return (value.isEmpty || value == present) && (index == 0 || index == old.modified) ? rewrite(path, new, 0) : "101"
        case .delete(let path, let directory, let recursive):
            guard let old = nodes[path] else { return blocked(path) ?? "100" }
            if old.value == nil, !directory, !recursive { return "102" }
            if old.value == nil, !recursive, nodes.keys.contains(where: { $0.hasPrefix(path + "/") }) { return "108" }
            return remove(path)
        case .compareAndDelete(let path, let value):
            guard let old = nodes[path] else { return blocked(path) ?? "100" }
            guard let present = old.value else { return "102" }
            return value.isEmpty || value == present ? remove(path) : "101"
        case .post(let path):
            let digits = String(index + 1)
            return apply(.create(path + "/" + String(repeating: "0", count: 20 - digits.count) + digits, "posted"))
        case .expire(let time):
            while let next = nodes.filter({ $0.value.expiration != 0 && $0.value.expiration <= time }).min(by: {
                ($0.value.expiration, $0.value.modified) < ($1.value.expiration, $1.value.modified)
            }) { _ = remove(next.key) }
            return "\(index)"
        }
    }

    private func parents(_ path: String) -> [String] {
        let parts = path.split(separator: "/")
        return (1..<parts.count).map { "/" + parts[..<$0].joined(separator: "/") }
    }

    /// A file on the way to the path.
    private func blocked(_ path: String) -> String? { parents(path).contains { nodes[$0]?.value != nil } ? "104" : nil }

    private mutating func place(_ path: String, _ value: String?, _ time: Int64) -> String {
        index += 1
        for parent in parents(path) where nodes[parent] == nil { nodes[parent] = Node(created: index, modified: index) }
        nodes[path] = Node(value: value, created: index, modified: index, expiration: time)
        return "\(index)"
    }

    private mutating func rewrite(_ path: String, _ value: String, _ time: Int64) -> String {
        index += 1
        nodes[path]?.value = value
        nodes[path]?.modified = index
        nodes[path]?.expiration = time
        return "\(index)"
    }

    private mutating func remove(_ path: String) -> String {
        index += 1
        nodes = nodes.filter { $0.key != path && !$0.key.hasPrefix(path + "/") }
        return "\(index)"
    }

    /// Whether the store shows the same tree.
    func matches(_ store: inout V2Store) throws -> Bool {
        var out = ByteBuffer()
        try store.get(V2Path("/"), isRecursive: true, isSorted: true, now: testTime, into: &out)
        var json = try JSONReader(out.span)
        var found: [String: Node] = [:]
        var rest = [try V2Event(reading: &json).node]
        while let node = rest.popLast() {
            found[String(decoding: node.key, as: UTF8.self)] = Node(
                value: node.value.map { String(decoding: $0, as: UTF8.self) }, created: node.createdIndex, modified: node.modifiedIndex,
                expiration: node.expiration ?? 0)
            rest += node.nodes
        }
        return found == nodes && store.index == index
    }
}

extension NaiveStore.Operation {
    init(_ random: inout RandomSource, step: Int) {
        func pick(_ count: UInt64) -> UInt64 { random.next() % count }
        let path = "/1" + (0...pick(3)).map { _ in "/\(["a", "b", "c"][Int(pick(3))])" }.joined()
        let value = ["", "x", "y"][Int(pick(3))]
        let time = pick(3) == 0 ? testTime + Int64(step) * 10 + Int64(pick(400)) : 0
        switch pick(14) {
        case 0...3: self = .set(path, pick(5) == 0 ? nil : value, time)
        case 4: self = .create(path, pick(3) == 0 ? nil : value)
        case 5, 6: self = .update(path, value, time)
        case 7, 8: self = .swap(path, value, pick(2) == 0 ? 0 : UInt64(step), "z")
        case 9, 10: self = .delete(path, directory: pick(2) == 0, recursive: pick(3) == 0)
        case 11: self = .compareAndDelete(path, value)
        case 12: self = .post(path)
        default: self = .expire(testTime + Int64(step) * 10)
        }
    }

    func apply(to store: inout V2Store) -> String {
        do throws(V2Error) {
            switch self {
            case .set(let path, let value, let time):
                try store.set(V2Path(path), Array((value ?? "").utf8), isDirectory: value == nil, expiration: time, now: testTime)
            case .create(let path, let value):
                try store.create(V2Path(path), Array((value ?? "").utf8), isDirectory: value == nil, now: testTime)
            case .update(let path, let value, let time): try store.update(V2Path(path), Array(value.utf8), expiration: time, now: testTime)
            case .swap(let path, let value, let index, let new):
                try store.compareAndSwap(
                    V2Path(path), previousValue: Array(value.utf8), previousIndex: index, Array(new.utf8), now: testTime)
            case .delete(let path, let directory, let recursive):
                try store.delete(V2Path(path), isDirectory: directory, isRecursive: recursive, now: testTime)
            case .compareAndDelete(let path, let value):
                try store.compareAndDelete(V2Path(path), previousValue: Array(value.utf8), previousIndex: 0, now: testTime)
            case .post(let path): try store.createInOrder(V2Path(path), Array("posted".utf8), now: testTime)
            case .expire(let time): store.expire(through: time, now: testTime)
            }
            return "\(store.index)"
        } catch { return "\(error.code.rawValue)" }
    }
}
