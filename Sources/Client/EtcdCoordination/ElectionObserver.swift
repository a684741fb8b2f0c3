import EtcdBase
import EtcdWire

/// Tells a client who leads, from its request until the stream ends: each leader, and each new value that it proclaims.
///
/// ```
///   looking ──nobody leads──▶ awaiting ──first key──▶ following ──key deleted──▶ looking
///      └──────────────── a leader ──────────────────────▲
/// ```
/// A leader that is gone before it can be reported may be left out, as in etcd; the last one is always reported.
struct ElectionObserver: Sendable {
    private enum State: Sendable { case looking, awaiting, following }

    private let queue: QueueName
    private var state = State.looking
    /// The number of the present watch; the ones before it have ended.
    private var watch: Int64 = 0

    init(name: [UInt8]) { queue = QueueName(name) }

    func begin() -> [CoordinationStep] { [question] }

    private var question: CoordinationStep { .ask(.range, Etcdserverpb.RangeRequest.oldest(in: queue).encoded()) }

    mutating func answered(_ answer: Bytes) throws(WireError) -> [CoordinationStep] {
        guard case .looking = state else { return [] }
        let response = try Etcdserverpb.RangeResponse(decoding: answer)
        let next = (response.header?.revision ?? 0) + 1
        if let leader = response.kvs.first {
            return [.send(V3electionpb.LeaderResponse(response.header, leader).encoded())] + follow(leader.key, from: next)
        }
        state = .awaiting
        let ending = endWatch()
        let firstKey = Bytes.watch(watch, key: queue.prefix, from: next) {
            $0.rangeEnd = queue.rangeEnd
            $0.filters = [.nodelete]
        }
        return ending + [.watch(firstKey)]
    }

    private mutating func follow(_ key: [UInt8], from revision: Int64) -> [CoordinationStep] {
        state = .following
        return endWatch() + [.watch(.watch(watch, key: key, from: revision))]
    }

    /// Ends the present watch; `watch` is the number of the next.
    private mutating func endWatch() -> [CoordinationStep] {
        defer { watch += 1 }
        return watch == 0 ? [] : [.watch(.cancellation(of: watch))]
    }

    mutating func watched(_ response: Etcdserverpb.WatchResponse) -> [CoordinationStep] {
        guard response.watchID == watch || response.canceled && response.watchID == -1 else { return [] }
        if response.canceled {
            guard response.isCompaction else { return [.fail(code: 2, text: response.cancelReason)] }
            // The history was compacted past the watch: what counts is who leads now.
            return look()
        }
        switch state {
        case .looking: return []
        case .awaiting:
            guard let leader = response.events.first?.kv else { return [] }
            // The response may contain later events.
            var header = response.header
            header?.revision = leader.modRevision
            return [.send(V3electionpb.LeaderResponse(header, leader).encoded())] + follow(leader.key, from: leader.modRevision + 1)
        case .following:
            var steps: [CoordinationStep] = []
            for event in response.events {
                guard event.type != .delete, let leader = event.kv else { return steps + look() }
                steps.append(.send(V3electionpb.LeaderResponse(response.header, leader).encoded()))
            }
            return steps
        }
    }

    private mutating func look() -> [CoordinationStep] {
        state = .looking
        return [question]
    }
}
