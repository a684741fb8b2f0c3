import EtcdBase
import EtcdWire

@testable import Proxy

typealias WatchRequest = Etcdserverpb.WatchRequest
typealias WatchResponse = Etcdserverpb.WatchResponse

/// The keys of a cluster with their whole history, and members that have applied a part of it.
struct ModelCluster {
    /// By revision. The store begins at revision 1, which has none.
    private(set) var events: [[Mvccpb.Event]] = [[], []]
    private var keys: [[UInt8]: Mvccpb.KeyValue] = [:]
    private var compactions: [(revision: Int64, at: Int64)] = []
    /// The revision that each member has reached.
    var applied: [Int64]

    init(members: Int) { applied = Array(repeating: 1, count: members) }

    var revision: Int64 { Int64(events.count) - 1 }

    /// One transaction. A key may be in it once.
    mutating func write(puts: [String] = [], deletes: [String] = []) {
        let revision = revision + 1
        var changes: [Mvccpb.Event] = []
        for key in puts.map({ Array($0.utf8) }) {
            let previous = keys[key]
            let next = Mvccpb.KeyValue.with {
                $0.key = key
                $0.value = Array("value \(revision)".utf8)
                $0.createRevision = previous?.createRevision ?? revision
                $0.modRevision = revision
                $0.version = (previous?.version ?? 0) + 1
            }
            keys[key] = next
            changes.append(.with { ($0.kv, $0.prevKv) = (next, previous) })
        }
        for key in deletes.map({ Array($0.utf8) }) {
            guard let previous = keys.removeValue(forKey: key) else { continue }
            changes.append(
                .with {
                    $0.type = .delete
                    $0.kv = .with { ($0.key, $0.modRevision) = (key, revision) }
                    $0.prevKv = previous
                })
        }
        if !changes.isEmpty { events.append(changes) }
    }

    mutating func compact(_ revision: Int64) { compactions.append((revision, self.revision)) }

    /// What a member that has applied the log up to `applied` has compacted.
    func compactRevision(applied: Int64) -> Int64 { compactions.filter { $0.at <= applied }.map(\.revision).max() ?? 0 }

    /// What a watch has to get of these revisions. Previous values of compacted revisions are missing.
    func events(_ request: Etcdserverpb.WatchCreateRequest, from start: Int64, through end: Int64, compacted: Int64 = 0) -> [Mvccpb.Event] {
        guard start <= end, start <= revision else { return [] }
        return events[Int(start)...Int(end)].joined().compactMap { event in
            let key = event.kv?.key ?? []
            guard request.includes(key), !request.filters.contains(event.type == .put ? .noput : .nodelete) else { return nil }
            guard request.prevKv, (event.kv?.modRevision ?? 0) - 1 >= compacted else { return .with { ($0.type, $0.kv) = (event.type, event.kv) } }
            return event
        }
    }
}

extension Etcdserverpb.WatchCreateRequest {
    func includes(_ other: [UInt8]) -> Bool {
        guard !rangeEnd.isEmpty else { return other == key }
        return key.compare(other.rawSpan) <= 0 && (rangeEnd == [0] || other.compare(rangeEnd.rawSpan) < 0)
    }
}

/// A member's side of a Watch stream.
///
/// Behaves as the official member does: confirmations and events have queues of their own, whose order is kept, and are sent in any order. Events of a
/// watch that is not confirmed yet wait for that.
final class ModelWatchStream {
    private struct Watch {
        var request: Etcdserverpb.WatchCreateRequest
        var next: Int64
    }

    let member: Int
    private var watches: [Int64: Watch] = [:]
    private var control = Queue<WatchResponse>()
    private var events = Queue<WatchResponse>()
    private var confirmed: Set<Int64> = []
    private var early: [WatchResponse] = []
    /// Ready to arrive at the proxy.
    private var sent = Queue<WatchResponse>()
    /// It answers progress requests at once, as members before 3.5.8 do.
    private let isHasty: Bool

    init(member: Int, isHasty: Bool) {
        self.member = member
        self.isHasty = isHasty
    }

    var isIdle: Bool { control.isEmpty && events.isEmpty && sent.isEmpty }
    var watchCount: Int { watches.count }

    private func header(_ revision: Int64) -> Etcdserverpb.ResponseHeader {
        .with { ($0.clusterID, $0.memberID, $0.revision, $0.raftTerm) = (7, UInt64(member) + 1, revision, 2) }
    }

    func receive(_ request: WatchRequest, _ cluster: ModelCluster, isPermitted: (Etcdserverpb.WatchCreateRequest) -> Bool) {
        let applied = cluster.applied[member]
        switch request.requestUnion {
        case .createRequest(let create) where !isPermitted(create):
            let reason = "rpc error: code = PermissionDenied desc = etcdserver: permission denied"
            control.append(.with(-1, header(applied)) { ($0.created, $0.canceled, $0.cancelReason) = (true, true, reason) })
        case .createRequest(let create):
            precondition(watches[create.watchID] == nil && create.watchID > 0 && create.startRevision > 0)
            watches[create.watchID] = Watch(request: create, next: create.startRevision)
            control.append(.with(create.watchID, header(applied)) { $0.created = true })
        case .cancelRequest(let cancel):
            guard watches.removeValue(forKey: cancel.watchID) != nil else { return }
            control.append(.with(cancel.watchID, header(applied)) { $0.canceled = true })
        case .progressRequest:
            if isHasty { return control.append(.with(-1, header(applied))) }
            if !watches.isEmpty, watches.values.allSatisfy({ $0.next == applied + 1 }) { events.append(.with(-1, header(applied))) }
        case nil: break
        }
    }

    /// One watch gets more, at most `revisions` of them.
    func advance(_ cluster: ModelCluster, revisions: Int64, _ random: inout RandomSource) {
        let applied = cluster.applied[member]
        let behind = watches.filter { $0.value.next <= applied }.keys.sorted()
        guard let id = behind.randomElement(using: &random), let watch = watches[id] else { return }
        let compacted = cluster.compactRevision(applied: applied)
        if watch.next < compacted {
            watches[id] = nil
            return events.append(.with(id, header(0)) { ($0.canceled, $0.compactRevision) = (true, compacted) })
        }
        let end = min(applied, watch.next + revisions - 1)
        let found = cluster.events(watch.request, from: watch.next, through: end, compacted: compacted)
        watches[id]?.next = end + 1
        if !found.isEmpty { events.append(.with(id, header(applied)) { $0.events = found }) }
    }

    /// Notices for watches that have everything.
    func announceProgress(_ cluster: ModelCluster) {
        let applied = cluster.applied[member]
        for (id, watch) in watches.sorted(by: { $0.key < $1.key }) where watch.next == applied + 1 { events.append(.with(id, header(applied))) }
    }

    /// The next message that arrives at the proxy.
    func takeNext(_ random: inout RandomSource) -> WatchResponse? {
        if sent.isEmpty {
            let takesControl = events.isEmpty || (!control.isEmpty && Bool.random(using: &random))
            if let response = takesControl ? control.popFirst() : events.popFirst() { send(response, isControl: takesControl) }
        }
        return sent.popFirst()
    }

    private func send(_ response: WatchResponse, isControl: Bool) {
        if !isControl, response.watchID != -1, !confirmed.contains(response.watchID) { return early.append(response) }
        sent.append(response)
        guard isControl else { return }
        if response.canceled { confirmed.remove(response.watchID) } else if response.created { confirmed.insert(response.watchID) }
        guard response.created else { return }
        for waiting in early where waiting.watchID == response.watchID { sent.append(waiting) }
        early.removeAll { $0.watchID == response.watchID }
    }
}
