import EtcdWire

/// The name of a lock or an election, and the layout of its keys.
///
/// Each contender has the key `NAME/LEASE`, with the lease in hexadecimal, which lives as long as the lease. The contender whose key was
/// created first holds the lock or leads. etcd's services, its command-line client and its client libraries all keep to this layout, so
/// that they can compete with each other.
struct QueueName: Sendable {
    /// What all keys begin with.
    let prefix: [UInt8]

    init(_ name: [UInt8]) { prefix = name + [UInt8(ascii: "/")] }

    func key(of lease: Int64) -> [UInt8] { prefix + Array(String(lease, radix: 16).utf8) }

    /// The end of the range of all keys: `/` is followed by `0`.
    var rangeEnd: [UInt8] { prefix.dropLast() + [UInt8(ascii: "/") + 1] }
}

extension Etcdserverpb.RangeRequest {
    /// The key that was created first: the holder's.
    static func oldest(in name: QueueName) -> Self {
        with {
            $0.key = name.prefix
            $0.rangeEnd = name.rangeEnd
            $0.sortTarget = .create
            $0.sortOrder = .ascend
            $0.limit = 1
        }
    }

    /// The last key that was created before `revision`: that of the next contender to go.
    static func predecessor(of revision: Int64, in name: QueueName) -> Self {
        with {
            $0.key = name.prefix
            $0.rangeEnd = name.rangeEnd
            $0.sortTarget = .create
            $0.sortOrder = .descend
            $0.maxCreateRevision = revision - 1
            $0.limit = 1
            $0.keysOnly = true
        }
    }
}

extension Etcdserverpb.RequestOp {
    init(range: Etcdserverpb.RangeRequest) {
        self.init()
        request = .requestRange(range)
    }

    /// Nil: the key keeps its value or lease.
    init(put key: [UInt8], _ value: [UInt8]?, lease: Int64?) {
        self.init()
        request = .requestPut(
            .with {
                $0.key = key
                $0.value = value ?? []
                $0.ignoreValue = value == nil
                $0.lease = lease ?? 0
                $0.ignoreLease = lease == nil
            })
    }

    init(delete key: [UInt8]) {
        self.init()
        request = .requestDeleteRange(.with { $0.key = key })
    }
}

extension Etcdserverpb.TxnRequest {
    /// Carries `operations` out if the key is still the one that was created at `revision`. With revision 0: if there is none.
    init(ifOwned key: [UInt8], since revision: Int64, then operations: Etcdserverpb.RequestOp...) {
        self.init(key, .create, .createRevision(revision), operations)
    }

    /// Carries `operation` out if nobody has written the key after `revision`.
    init(ifWritten key: [UInt8], at revision: Int64, then operation: Etcdserverpb.RequestOp) {
        self.init(key, .mod, .modRevision(revision), [operation])
    }

    private init(
        _ key: [UInt8], _ target: Etcdserverpb.Compare.CompareTarget, _ value: Etcdserverpb.Compare.TargetUnion,
        _ operations: [Etcdserverpb.RequestOp]
    ) {
        self.init()
        compare = [.with { ($0.key, $0.target, $0.result, $0.targetUnion) = (key, target, .equal, value) }]
        success = operations
    }
}

extension Etcdserverpb.ResponseOp {
    /// The keys of a range inside a transaction.
    var keyValues: [Mvccpb.KeyValue] {
        guard case .responseRange(let range) = response else { return [] }
        return range.kvs
    }
}

extension V3electionpb.LeaderResponse {
    init(_ header: Etcdserverpb.ResponseHeader?, _ leader: Mvccpb.KeyValue) {
        self.init()
        self.header = header
        kv = leader
    }
}
