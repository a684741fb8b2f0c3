import EtcdBase
import EtcdWire

/// A request as the log holds it (etcdserverpb.Request). Unlike the generated message it keeps paths and values as bytes: they need not be
/// text, and members must not take two keys for one.
package struct V2Request: Sendable {
    package enum Method: Sendable {
        case put, post, delete
        /// A read through the log.
        case quorumGet
        /// The leader's time.
        case sync
        case get, head
        case unknown

        init(_ name: [UInt8]) {
            switch String(decoding: name, as: UTF8.self) {
            case "PUT": self = .put
            case "POST": self = .post
            case "DELETE": self = .delete
            case "QGET": self = .quorumGet
            case "SYNC": self = .sync
            case "GET": self = .get
            case "HEAD": self = .head
            default: self = .unknown
            }
        }
    }

    package var id: UInt64 = 0
    package var method = Method.unknown
    package var path: [UInt8] = []
    package var value: [UInt8] = []
    package var isDirectory = false
    package var previousValue: [UInt8] = []
    package var previousIndex: UInt64 = 0
    package var previousExists: Bool?
    package var expiration: Int64 = 0
    package var since: UInt64 = 0
    package var isRecursive = false
    package var isSorted = false
    package var isQuorum = false
    package var time: Int64 = 0
    package var isStream = false
    package var isRefresh = false

    package init(decoding span: RawSpan) throws(WireError) {
        var cursor = try FieldCursor(span)
        while !cursor.isAtEnd {
            let tag = try cursor.tag(span)
            switch tag.number {
            case 1: id = try cursor.uint64(span, tag)
            case 2: method = Method(try cursor.bytes(span, tag))
            case 3: path = try cursor.bytes(span, tag)
            case 4: value = try cursor.bytes(span, tag)
            case 5: isDirectory = try cursor.bool(span, tag)
            case 6: previousValue = try cursor.bytes(span, tag)
            case 7: previousIndex = try cursor.uint64(span, tag)
            case 8: previousExists = try cursor.bool(span, tag)
            case 9: expiration = try cursor.int64(span, tag)
            case 11: since = try cursor.uint64(span, tag)
            case 12: isRecursive = try cursor.bool(span, tag)
            case 13: isSorted = try cursor.bool(span, tag)
            case 14: isQuorum = try cursor.bool(span, tag)
            case 15: time = try cursor.int64(span, tag)
            case 16: isStream = try cursor.bool(span, tag)
            case 17: isRefresh = try cursor.bool(span, tag)
            default: try cursor.skip(span, tag)
            }
        }
    }
}

extension V2Store {
    /// Applies a write. Nil for a request that changes no key by itself. `now` is in nanoseconds since 1970.
    package mutating func apply(_ request: V2Request, renewsDirectories: Bool, now: Int64) throws(V2Error) -> V2Event? {
        let path = V2Path(request.path)
        let isCompared = request.previousIndex > 0 || !request.previousValue.isEmpty
        switch request.method {
        case .post:
            return try createInOrder(path, request.value, isDirectory: request.isDirectory, expiration: request.expiration, now: now)
        case .put where request.previousExists == false:
            return try create(path, request.value, isDirectory: request.isDirectory, expiration: request.expiration, now: now)
        case .put where isCompared:
            return try compareAndSwap(
                path, previousValue: request.previousValue, previousIndex: request.previousIndex, request.value,
                expiration: request.expiration, isRefresh: request.isRefresh, now: now)
        case .put where request.previousExists == true:
            return try update(
                path, request.value, expiration: request.expiration, isRefresh: request.isRefresh, renewsDirectories: renewsDirectories, now: now)
        case .put:
            return try set(
                path, request.value, isDirectory: request.isDirectory, expiration: request.expiration, isRefresh: request.isRefresh, now: now)
        case .delete where isCompared:
            return try compareAndDelete(path, previousValue: request.previousValue, previousIndex: request.previousIndex, now: now)
        case .delete:
            return try delete(path, isDirectory: request.isDirectory, isRecursive: request.isRecursive, now: now)
        case .sync:
            expire(through: request.time, now: now)
            return nil
        case .quorumGet, .get, .head, .unknown:
            return nil
        }
    }
}
