import EtcdBase
import EtcdWire
import StoreV2
import Testing

/// Short forms for tests: paths and values as text, and answers as clients see them, at a fixed time.
let testTime: Int64 = 1_700_000_000_000_000_000
let oneSecond: Int64 = 1_000_000_000

extension V2Store {
    mutating func listing(_ path: String, recursive: Bool = false, now: Int64 = testTime) throws(V2Error) -> String {
        var out = ByteBuffer()
        try get(V2Path(path), isRecursive: recursive, isSorted: true, now: now, without: Array("/1".utf8), into: &out)
        return String(decoding: out.span.array, as: UTF8.self)
    }

    @discardableResult
    mutating func put(_ path: String, _ value: String, expiration: Int64 = 0, refresh: Bool = false) throws(V2Error) -> V2Event {
        try set(V2Path(path), Array(value.utf8), expiration: expiration, isRefresh: refresh, now: testTime)
    }

    @discardableResult
    mutating func makeDirectory(_ path: String, expiration: Int64 = 0) throws(V2Error) -> V2Event {
        try set(V2Path(path), [], isDirectory: true, expiration: expiration, now: testTime)
    }

    @discardableResult
    mutating func remove(_ path: String, recursive: Bool = false, directory: Bool = false) throws(V2Error) -> V2Event {
        try delete(V2Path(path), isDirectory: directory, isRecursive: recursive, now: testTime)
    }

    mutating func watch(_ path: String, recursive: Bool = false, stream: Bool = false, since: UInt64 = 0, ticket: UInt64) throws(V2Error) {
        _ = try watch(V2Path(path), isRecursive: recursive, isStream: stream, since: since, by: V2WatchClient(loop: 0, ticket: ticket))
    }

    /// The tickets that were woken since the last call, with the indexes of their events.
    mutating func woken() -> [UInt64: [UInt64]] {
        let news = takeNews()
        var woken: [UInt64: [UInt64]] = [:]
        for delivery in news.deliveries { woken[delivery.client.ticket, default: []].append(delivery.event.map { news.events[$0].index } ?? 0) }
        return woken
    }

    func snapshot() -> String {
        var out = ByteBuffer()
        writeSnapshot(into: &out)
        return String(decoding: out.span.array, as: UTF8.self)
    }
}

/// The error that the call throws, as `code cause [index]`.
func refusal<Value>(_ call: () throws(V2Error) -> Value) -> String {
    do throws(V2Error) { _ = try call() } catch { return "\(error.code.rawValue) \(error.cause) [\(error.index)]" }
    return "none"
}

/// The same for a call that changes the store.
func refusal<Value>(_ store: inout V2Store, _ call: (inout V2Store) throws(V2Error) -> Value) -> String {
    do throws(V2Error) { _ = try call(&store) } catch { return "\(error.code.rawValue) \(error.cause) [\(error.index)]" }
    return "none"
}
