import EtcdBase
import EtcdWire

/// What decides which events a watcher gets, and in which form.
struct WatchKey: Hashable {
    var key: [UInt8]
    var end: [UInt8] = []
    var omitsPuts = false
    var omitsDeletes = false
    var hasPrevious = false

    /// nil: the range is empty.
    init?(_ request: borrowing Etcdserverpb.WatchCreateRequest) {
        self.init(key: request.key)
        end = request.rangeEnd
        guard end.isEmpty || end == [0] || key.compare(end.rawSpan) < 0 else { return nil }
        omitsPuts = request.filters.contains(.noput)
        omitsDeletes = request.filters.contains(.nodelete)
        hasPrevious = request.prevKv
    }

    /// A single key. No key stands for the least one.
    init(key: [UInt8]) { self.key = key.isEmpty ? [0] : key }

    var byteCount: Int { key.count + end.count }

    /// The request for an upstream watch.
    func request(id: Int64, from start: Int64) -> Etcdserverpb.WatchCreateRequest {
        .with {
            $0.key = key
            $0.rangeEnd = end
            $0.startRevision = start
            $0.filters = (omitsPuts ? [.noput] : []) + (omitsDeletes ? [.nodelete] : [])
            $0.prevKv = hasPrevious
            $0.watchID = id
            // The feed learns how far it is also while nothing changes, and so can go on there after a compaction.
            $0.progressNotify = true
        }
    }

    /// A read that changes nothing and returns no keys. A member checks the caller's permission for it.
    var permissionCheck: Etcdserverpb.RangeRequest {
        .with {
            $0.key = key
            $0.rangeEnd = end
            $0.limit = 1
            $0.countOnly = true
        }
    }
}
