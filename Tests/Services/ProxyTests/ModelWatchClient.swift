import EtcdBase
import EtcdWire
import Testing

@testable import Proxy

/// A client with one Watch stream, which checks every response against the cluster's history: ordered, unique, reliable, atomic, bookmarkable, with the
/// right previous values, and "now" means now.
struct ModelWatchClient {
    private struct Creation {
        var request: Etcdserverpb.WatchCreateRequest
        /// What was written when the request was sent.
        var revision: Int64
        var refusal: String?
    }

    private struct Watch {
        var request: Etcdserverpb.WatchCreateRequest
        /// The first revision whose events it has not got.
        var next: Int64
        /// Events of a response that comes in fragments.
        var pieces: [Mvccpb.Event] = []
        var isEnded = false
    }

    let id: UInt64
    /// The client may not see these keys.
    let forbidden: [UInt8]?
    private var creations = Queue<Creation>()
    private var watches: [Int64: Watch] = [:]
    private var cancelled: [Int64: Int] = [:]
    /// Bytes that it has not taken yet.
    var queuedBytes = 0
    private(set) var eventCount = 0
    private(set) var progressCount = 0

    init(_ id: UInt64, forbidden: [UInt8]? = nil) {
        self.id = id
        self.forbidden = forbidden
    }

    /// Ids of watches that have been created and not cancelled by the client.
    var openWatches: [Int64] { watches.keys.sorted() }
    var isWaiting: Bool { !creations.isEmpty }
    var liveRequests: [Etcdserverpb.WatchCreateRequest] { watches.values.filter { !$0.isEnded }.map(\.request) }

    func isPermitted(_ request: Etcdserverpb.WatchCreateRequest) -> Bool {
        forbidden.map { !request.includes($0) } ?? true
    }

    // MARK: Requests

    mutating func create(_ request: Etcdserverpb.WatchCreateRequest, at revision: Int64) {
        var refusal: String?
        let isEmpty = !request.rangeEnd.isEmpty && request.rangeEnd != [0] && request.key.compare(request.rangeEnd.rawSpan) >= 0
        if !isPermitted(request) || (isEmpty && request.key == forbidden) {
            refusal = "rpc error: code = PermissionDenied desc = etcdserver: permission denied"
        } else if isEmpty {
            refusal = "mvcc: watcher range is empty"
        }
        creations.append(Creation(request: request, revision: revision, refusal: refusal))
    }

    mutating func cancel(_ id: Int64) {
        watches[id] = nil
        cancelled[id, default: 0] += 1
    }

    // MARK: Responses

    mutating func take(_ response: WatchResponse, _ cluster: ModelCluster) {
        let revision = response.header?.revision ?? 0
        #expect(revision <= cluster.revision, "client \(id): a response from the future")
        if response.created { return confirm(response, cluster) }
        if response.watchID == -1 {
            progressCount += 1
            #expect(!isWaiting, "client \(id): progress before an earlier request is answered")
            for id in watches.keys { checkProgress(id, revision, cluster) }
            return
        }
        guard watches[response.watchID] != nil else {
            // The last response of a cancelled watch confirms that.
            guard response.canceled, let count = cancelled[response.watchID], count > 0 else {
                if cancelled[response.watchID] ?? 0 == 0 { Issue.record("client \(id): a response of no watch: \(response)") }
                return
            }
            cancelled[response.watchID] = count - 1
            return
        }
        if response.canceled {
            end(response, cluster)
        } else if response.events.isEmpty {
            #expect(watches[response.watchID]?.request.progressNotify == true)
            checkProgress(response.watchID, revision, cluster)
        } else {
            takeEvents(response, cluster)
        }
    }

    private mutating func confirm(_ response: WatchResponse, _ cluster: ModelCluster) {
        guard let creation = creations.popFirst() else {
            Issue.record("client \(id): a watch was created that it had not asked for")
            return
        }
        guard !response.canceled else {
            #expect(response.watchID == -1 && response.cancelReason == creation.refusal, "client \(id): \(response) for \(creation)")
            return
        }
        let revision = response.header?.revision ?? 0
        #expect(creation.refusal == nil && watches[response.watchID] == nil, "client \(id): \(response) for \(creation)")
        #expect(revision >= creation.revision, "client \(id): a watch from now on begins in the past")
        let start = creation.request.startRevision == 0 ? revision + 1 : creation.request.startRevision
        watches[response.watchID] = Watch(request: creation.request, next: start)
    }

    private mutating func takeEvents(_ response: WatchResponse, _ cluster: ModelCluster) {
        guard var watch = watches[response.watchID], !watch.isEnded else {
            Issue.record("client \(id): events after the end")
            return
        }
        #expect(!response.fragment || watch.request.fragment)
        watch.pieces += response.events
        if !response.fragment {
            let last = watch.pieces.last?.kv?.modRevision ?? 0
            let expected = cluster.events(watch.request, from: watch.next, through: last)
            let found = watch.pieces
            #expect(
                found.count == expected.count,
                "client \(id), watch \(response.watchID) from \(watch.next): \(found.map(\.text)), expected \(expected.map(\.text))")
            for (event, wanted) in zip(found, expected) {
                // Without its previous value when that was compacted before the member read it.
                let isSame =
                    event == wanted || (event.prevKv == nil && event.type == wanted.type && event.kv == wanted.kv && mayLackPrevious(event, cluster))
                #expect(isSame, "client \(id), watch \(response.watchID): \(event.text) instead of \(wanted.text)")
            }
            eventCount += found.count
            watch.next = last + 1
            watch.pieces = []
        }
        watches[response.watchID] = watch
    }

    private func mayLackPrevious(_ event: Mvccpb.Event, _ cluster: ModelCluster) -> Bool {
        (event.kv?.modRevision ?? 0) - 1 < cluster.compactRevision(applied: cluster.revision)
    }

    /// There must not be events up to `revision` that the watch has not got.
    private func checkProgress(_ watchID: Int64, _ revision: Int64, _ cluster: ModelCluster) {
        guard let watch = watches[watchID], !watch.isEnded else { return }
        let missing = cluster.events(watch.request, from: watch.next, through: revision)
        #expect(missing.isEmpty, "client \(id), watch \(watchID): progress to \(revision) without \(missing.map(\.text))")
    }

    private mutating func end(_ response: WatchResponse, _ cluster: ModelCluster) {
        guard let watch = watches[response.watchID] else { return }
        let compacted = cluster.compactRevision(applied: cluster.revision)
        #expect(response.compactRevision > watch.next && response.compactRevision <= compacted, "client \(id): \(response), next is \(watch.next)")
        watches[response.watchID]?.isEnded = true
    }

    /// After everything has come to rest.
    func checkEnd(_ cluster: ModelCluster) {
        #expect(!isWaiting, "client \(id) has no answer to a create request")
        for (watchID, watch) in watches where !watch.isEnded {
            let missing = cluster.events(watch.request, from: watch.next, through: cluster.revision)
            #expect(missing.isEmpty, "client \(id), watch \(watchID) misses \(missing.map(\.text))")
        }
    }
}

extension Mvccpb.Event {
    /// "put a@3", "delete a@4".
    var text: String { "\(type == .put ? "put" : "delete") \(String(decoding: kv?.key ?? [], as: UTF8.self))@\(kv?.modRevision ?? 0)" }
}
