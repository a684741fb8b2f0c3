import EtcdClientCore
import EtcdWire

extension EtcdClient {
    /// Reads one key; nil if it does not exist.
    public func get(_ key: some ByteStringConvertible, _ options: ReadOptions = ReadOptions()) async throws(EtcdError) -> KeyValue? {
        let request = options.request(namespace.stored(.key(key)))
        let response: Etcdserverpb.RangeResponse = try await call(.range, request, needsLeader: !options.serializable)
        return response.kvs.first.map { KeyValue($0, in: namespace) }
    }

    /// Reads a range of keys, all as of one revision.
    public func get(_ range: KeyRange, _ options: ReadOptions = ReadOptions()) async throws(EtcdError) -> ReadResult {
        let request = options.request(namespace.stored(range))
        return ReadResult(try await call(.range, request, needsLeader: !options.serializable), for: request, in: namespace)
    }

    /// The number of keys in a range.
    public func count(_ range: KeyRange) async throws(EtcdError) -> Int { try await get(range, ReadOptions(countOnly: true)).total }

    /// Reads a large range page by page, in the order of the keys and all as of one revision. It fails if that revision is compacted meanwhile.
    public nonisolated(nonsending) func forEachPage(
        of range: KeyRange, size: Int = 1000, at revision: Revision? = nil, keysOnly: Bool = false,
        _ body: nonisolated(nonsending) (ReadResult) async throws -> Void
    ) async throws {
        var pages = RangePages(ReadOptions(revision: revision, limit: max(size, 1), keysOnly: keysOnly).request(namespace.stored(range)))
        while pages.hasMore {
            try await untyped {
                let page: Etcdserverpb.RangeResponse = try await call(.range, pages.request)
                try await body(ReadResult(page, for: pages.request, in: namespace))
                pages.advance(past: page)
            }
        }
    }

    /// Reads a large range in one call, in pieces whose size the server chooses. Only the last piece has the revision and the total. Members
    /// before 3.7 answer `unimplemented`; ``forEachPage(of:size:at:keysOnly:_:)`` works with all.
    public nonisolated(nonsending) func stream(
        _ range: KeyRange, _ options: ReadOptions = ReadOptions(), _ body: nonisolated(nonsending) (ReadResult) async throws -> Void
    ) async throws {
        let request = options.request(namespace.stored(range))
        try await download(.rangeStream, request) { (piece: Etcdserverpb.RangeStreamResponse) in
            try await body(ReadResult(piece.rangeResponse ?? .init(), for: request, in: namespace))
        }
    }

    /// Sets a key. With `lease`, the key is deleted when that ends. With `previous`, the result has what the key was before.
    @discardableResult
    public func put(
        _ key: some ByteStringConvertible, _ value: some ByteStringConvertible, lease: LeaseID? = nil, previous: Bool = false
    ) async throws(EtcdError) -> PutResult {
        try await put(Put(key: key.byteString, value: value.byteString, lease: lease, previous: previous))
    }

    /// Sets the value of a key that exists, and keeps its lease.
    @discardableResult
    public func setValue(of key: some ByteStringConvertible, to value: some ByteStringConvertible) async throws(EtcdError) -> PutResult {
        try await put(Put(key: key.byteString, value: value.byteString, keepsLease: true))
    }

    /// Attaches a key that exists to another lease or to none, and keeps its value.
    @discardableResult
    public func setLease(of key: some ByteStringConvertible, to lease: LeaseID?) async throws(EtcdError) -> PutResult {
        try await put(Put(key: key.byteString, lease: lease))
    }

    private func put(_ put: Put) async throws(EtcdError) -> PutResult { PutResult(try await call(.put, put.request(in: namespace)), in: namespace) }

    /// Deletes one key. That it does not exist is no error.
    @discardableResult
    public func delete(_ key: some ByteStringConvertible, previous: Bool = false) async throws(EtcdError) -> DeleteResult {
        try await delete(.key(key), previous: previous)
    }

    /// Deletes a range of keys. With `previous`, the result has them with their values.
    @discardableResult
    public func delete(_ range: KeyRange, previous: Bool = false) async throws(EtcdError) -> DeleteResult {
        DeleteResult(try await call(.deleteRange, Etcdserverpb.DeleteRangeRequest(namespace.stored(range), previous: previous)), in: namespace)
    }

    /// Discards the history of all keys before `revision`. With `physical` it waits until the database has freed the space, which may need a
    /// longer timeout.
    public func compact(before revision: Revision, physical: Bool = false) async throws(EtcdError) {
        let request = Etcdserverpb.CompactionRequest.with { ($0.revision, $0.physical) = (revision.rawValue, physical) }
        try await send(.compact, request)
    }
}

struct Put: Equatable, Sendable {
    var key: ByteString
    /// Nil: the key keeps its value.
    var value: ByteString?
    var lease: LeaseID?
    var keepsLease = false
    var previous = false

    func request(in namespace: KeyNamespace) -> Etcdserverpb.PutRequest {
        .with {
            $0.key = namespace.stored(key)
            $0.value = value?.bytes ?? []
            $0.ignoreValue = value == nil
            $0.lease = lease?.rawValue ?? 0
            $0.ignoreLease = keepsLease
            $0.prevKv = previous
        }
    }
}

extension Etcdserverpb.DeleteRangeRequest {
    init(_ range: RawKeyRange, previous: Bool) { self = .with { ($0.key, $0.rangeEnd, $0.prevKv) = (range.key, range.end, previous) } }
}
