import EtcdWire

/// Options of a get.
public struct GetOptions: Sendable {
    /// `none`: in the server's own order, which is ascending by key.
    public enum Order: Sendable { case none, ascending, descending }
    /// The attribute by which keys are sorted.
    public enum Target: Sendable { case key, version, createRevision, modRevision, value }

    /// Read the store as it was at this revision; 0 and below: the present one. A compacted revision (`isCompacted`) and a future one are
    /// errors.
    public var revision: Int64 = 0
    /// At most so many keys; 0: all.
    public var limit: Int64 = 0
    /// The order of the keys in the answer. Any other than the default makes the server read all keys of the range.
    public var order = Order.none
    /// The attribute that `order` applies to.
    public var target = Target.key
    /// Read the member's own copy, which may be out of date, without a round of messages to the others.
    public var serializable = false
    /// Omit the values; they are empty then.
    public var keysOnly = false
    /// Omit the keys: the answer contains only their number.
    public var countOnly = false
    /// Only keys that were changed last at this revision or later; 0: no bound. `count` in the answer ignores all four bounds.
    public var minModRevision: Int64 = 0
    /// Only keys that were changed last at this revision or before; 0: no bound.
    public var maxModRevision: Int64 = 0
    /// Only keys that were created at this revision or later; 0: no bound.
    public var minCreateRevision: Int64 = 0
    /// Only keys that were created at this revision or before; 0: no bound.
    public var maxCreateRevision: Int64 = 0
    /// All defaults.
    public init() {}
}

/// Options of a put.
public struct PutOptions: Sendable {
    /// The lease to attach the key to; 0: none. One that does not exist is an error (`isLeaseNotFound`).
    public var lease: Int64 = 0
    /// Return the previous key and value.
    public var previousKeyValue = false
    /// Keep the present value. An error when the key does not exist, or when a value is given too.
    public var ignoreValue = false
    /// Keep the present lease. An error when the key does not exist, or when a lease is given too.
    public var ignoreLease = false
    /// All defaults.
    public init() {}
}

/// The answer to a get.
public struct GetResponse: Sendable {
    package let message: Etcdserverpb.RangeResponse
    /// The cluster, the member that answered and the store's revision.
    public var header: ResponseHeader { ResponseHeader(message.header) }
    /// The keys that were found, in the requested order.
    public var keyValues: [KeyValue] { message.kvs.map(KeyValue.init) }
    /// The limit omitted some keys.
    public var more: Bool { message.more }
    /// Keys in the range, whatever the limit.
    public var count: Int64 { message.count }
}

/// The answer to a put.
public struct PutResponse: Sendable {
    package let message: Etcdserverpb.PutResponse
    /// The cluster, the member that answered and the store's revision.
    public var header: ResponseHeader { ResponseHeader(message.header) }
    /// The previous key and value, if requested and if the key existed.
    public var previous: KeyValue? { message.prevKv.map(KeyValue.init) }
}

/// The answer to a delete.
public struct DeleteResponse: Sendable {
    package let message: Etcdserverpb.DeleteRangeResponse
    /// The cluster, the member that answered and the store's revision.
    public var header: ResponseHeader { ResponseHeader(message.header) }
    /// The number of deleted keys.
    public var deleted: Int64 { message.deleted }
    /// The deleted keys and values, if requested.
    public var previous: [KeyValue] { message.prevKvs.map(KeyValue.init) }
}

extension BlockingClient {
    /// Reads keys. Compacted and future revisions, and options that contradict each other, are errors
    /// (`outOfRange`, code 11; `invalidArgument`, code 3). Repeated while servers are unavailable, until the time is up.
    public func get(_ range: RawKeyRange, _ options: GetOptions = GetOptions()) throws(ClientError) -> GetResponse {
        GetResponse(message: try call(.range, options.request(range)))
    }

    /// Reads keys in pieces, so that neither side needs memory for all of them: `piece` gets some keys and returns whether to go on. All are as of
    /// one revision. Header, `more` and `count` come with the last piece. Servers know this call from 3.7 on (`unimplemented`, code 12); keys
    /// come in their own order, without bounds on their revisions. `timeout` counts until the first piece.
    public func get(_ range: RawKeyRange, _ options: GetOptions, _ piece: @escaping (GetResponse) -> Bool) throws(ClientError) {
        try download(.rangeStream, options.request(range), startingBy: deadline) { (response: Etcdserverpb.RangeStreamResponse) in
            piece(GetResponse(message: response.rangeResponse ?? Etcdserverpb.RangeResponse()))
        }
    }

    /// Reads one key; nil when it does not exist.
    public func get(_ key: [UInt8]) throws(ClientError) -> KeyValue? { try get(.key(key)).keyValues.first }

    /// Sets a key. The key must not be empty; key and value together may have about 1.5 MB, depending on the server's configuration.
    /// If no answer comes, `mayHaveRun` of the error says whether the put may have happened; it is never sent twice.
    @discardableResult
    public func put(_ key: [UInt8], _ value: [UInt8], _ options: PutOptions = PutOptions()) throws(ClientError) -> PutResponse {
        PutResponse(message: try call(.put, options.request(key, value)))
    }

    /// Deletes keys; with `previous` the answer contains them and their values. Like a put, it is never sent twice.
    @discardableResult
    public func delete(_ range: RawKeyRange, previous: Bool = false) throws(ClientError) -> DeleteResponse {
        let request = Etcdserverpb.DeleteRangeRequest.with {
            $0.key = range.key
            $0.rangeEnd = range.end
            $0.prevKv = previous
        }
        return DeleteResponse(message: try call(.deleteRange, request))
    }

    /// Removes the history before `revision`. With `physical` waits until the space is free, which may take long: see `timeout`. Fails for
    /// a compacted revision (`isCompacted`) and for a future one (`outOfRange`, code 11).
    public func compact(_ revision: Int64, physical: Bool = false) throws(ClientError) {
        let request = Etcdserverpb.CompactionRequest.with {
            $0.revision = revision
            $0.physical = physical
        }
        _ = try call(.compact, request, returning: Etcdserverpb.CompactionResponse.self)
    }

    package func transact(_ request: Etcdserverpb.TxnRequest) throws(ClientError) -> Etcdserverpb.TxnResponse { try call(.txn, request) }
}

extension GetOptions {
    package func request(_ range: RawKeyRange) -> Etcdserverpb.RangeRequest {
        .with {
            $0.key = range.key
            $0.rangeEnd = range.end
            $0.limit = limit
            $0.revision = revision
            $0.sortOrder = order == .ascending ? .ascend : order == .descending ? .descend : .none
            $0.sortTarget =
                switch target {
                case .key: .key
                case .version: .version
                case .createRevision: .create
                case .modRevision: .mod
                case .value: .value
                }
            $0.serializable = serializable
            $0.keysOnly = keysOnly
            $0.countOnly = countOnly
            $0.minModRevision = minModRevision
            $0.maxModRevision = maxModRevision
            $0.minCreateRevision = minCreateRevision
            $0.maxCreateRevision = maxCreateRevision
        }
    }
}

extension PutOptions {
    package func request(_ key: [UInt8], _ value: [UInt8]) -> Etcdserverpb.PutRequest {
        .with {
            $0.key = key
            $0.value = value
            $0.lease = lease
            $0.prevKv = previousKeyValue
            $0.ignoreValue = ignoreValue
            $0.ignoreLease = ignoreLease
        }
    }
}
