import EtcdBase
import EtcdWire
import StoreV2

/// What the log makes of the keys of the v2 API: a plain model, which shares no code with `V2Store`. Keys are named as clients know them.
///
/// It covers what the simulated clients do: files under `/v`, and files under `/q` in the order of their creation. It does not count the store's
/// index, which changes of the members raise too. The witness learns from answers which index a position in the log has.
struct V2Model {
    struct Reply: Equatable {
        /// The HTTP status.
        var status: UInt16
        var value: String?
        var previous: String?
    }

    /// A key from one position of the log on. Nil as value: it does not exist.
    struct Version {
        var position: Int
        var value: String?
        /// Nanoseconds since 1970; 0: it stays.
        var expiration: Int64 = 0
    }

    /// What a watch of `/v` reports.
    struct Change: Equatable {
        var action: V2Event.Action
        var key: String
        var value: String?
    }

    private(set) var versions: [String: [Version]] = [:]
    private(set) var changes: [(position: Int, change: Change)] = []
    /// Those under `/q`, oldest first.
    private(set) var queue: [(position: Int, value: String)] = []
    /// By the names under `/q` that clients know.
    var queued: [String: Int] = [:]

    func live(_ key: String) -> Version? { versions[key]?.last.flatMap { $0.value == nil ? nil : $0 } }

    /// All files under `/v`, with the position of their last change.
    var files: [String: Version] { versions.compactMapValues { $0.last.flatMap { $0.value == nil ? nil : $0 } } }

    var nextExpiration: Int64? { files.values.lazy.map(\.expiration).filter { $0 > 0 }.min() }

    /// Nil for a request that no client waits for.
    mutating func apply(_ request: Etcdserverpb.Request, at position: Int) -> Reply? {
        let key = String(request.path.dropFirst(2))
        let old = live(key)
        let isCompared = !request.prevValue.isEmpty
        switch request.method {
        case "SYNC":
            expire(through: request.time, at: position)
            return nil
        case "POST":
            queue.append((position, request.val))
            return Reply(status: 201, value: request.val)
        case "PUT":
            if request.prevExist == false, old != nil { return Reply(status: 412) }
            if request.prevExist == true || isCompared, old == nil { return Reply(status: 404) }
            if isCompared, old?.value != request.prevValue { return Reply(status: 412) }
            let action: V2Event.Action =
                isCompared ? .compareAndSwap : request.prevExist == false ? .create : request.prevExist == true ? .update : .set
            write(key, request.val, request.expiration, action, position)
            return Reply(status: old == nil ? 201 : 200, value: request.val, previous: old?.value)
        case "DELETE" where key.hasPrefix("/q/"):
            guard let name = queued[key], let place = queue.firstIndex(where: { $0.position == name }) else { return Reply(status: 404) }
            return Reply(status: 200, previous: queue.remove(at: place).value)
        case "DELETE":
            guard let old else { return Reply(status: 404) }
            if isCompared, old.value != request.prevValue { return Reply(status: 412) }
            write(key, nil, 0, isCompared ? .compareAndDelete : .delete, position)
            return Reply(status: 200, previous: old.value)
        default: return nil
        }
    }

    private mutating func write(_ key: String, _ value: String?, _ expiration: Int64, _ action: V2Event.Action, _ position: Int) {
        versions[key, default: []].append(Version(position: position, value: value, expiration: expiration))
        changes.append((position, Change(action: action, key: key, value: value)))
    }

    /// Keys end in the order of their times, and at the same time in the order in which they were written.
    private mutating func expire(through time: Int64, at position: Int) {
        let due = files.filter { $0.value.expiration > 0 && $0.value.expiration <= time }
        for (key, _) in due.sorted(by: { ($0.value.expiration, $0.value.position) < ($1.value.expiration, $1.value.position) }) {
            write(key, nil, 0, .expire, position)
        }
    }
}
