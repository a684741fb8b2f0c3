import EtcdBase
import EtcdWire
import MVCC
import Membership
import Raft
import StateMachine

/// Keys of the Lock and Election services whose callers got an error or have left. Decides when this member deletes them. Owned by the replica's thread.
///
/// Without a quorum, the transaction that creates such a key may be applied after it has timed out, and the one that deletes it may fail. The key
/// would then block the lock for as long as its lease lives. It is deleted unless it has been written again: in our members, a call that wins the
/// lock with the same lease always writes the key. An upstream member does not, so nothing is deleted in a cluster that may have one.
struct AbandonedLocks {
    private struct Orphan {
        let revision: Int64
        var nextAttempt: Instant
    }

    /// The request IDs of the transactions that have timed out, and their order.
    private var overdue: Set<UInt64> = []
    private var order: Queue<UInt64> = .init()
    private var orphans: [[UInt8]: Orphan] = [:]
    /// The peers that ran this program when they last answered.
    private var ownPeers: Set<MemberID> = []

    /// Nothing says that a transaction was lost, so the oldest are forgotten.
    private static let overdueMax: Int = 1 << 16

    var hasOrphans: Bool { !orphans.isEmpty }

    mutating func notePeer(_ id: MemberID, isUpstream: Bool) { if isUpstream { ownPeers.remove(id) } else { ownPeers.insert(id) } }

    mutating func noteTimeout(of id: UInt64) {
        overdue.insert(id)
        order.append(id)
        if order.count > Self.overdueMax, let oldest = order.popFirst() { overdue.remove(oldest) }
    }

    /// Whether an entry without a waiting client is a transaction that has timed out. It is then forgotten.
    @inline(__always)
    mutating func takeOverdue(_ id: UInt64) -> Bool { !overdue.isEmpty && overdue.remove(id) != nil }

    /// A transaction that had timed out has made `revision`.
    @inline(never)
    mutating func noteLateWrite(_ transaction: RawSpan, revision: Int64, now: Instant) {
        guard let compare = Self.condition(of: transaction), compare.targetUnion == .createRevision(0) else { return }
        orphans[compare.key] = Orphan(revision: revision, nextAttempt: now)
    }

    /// One of the services has sent a transaction. Only a contender that gives up its place compares the revision of its last write.
    @inline(never)
    mutating func noteRequest(_ transaction: RawSpan, retryAt: Instant) {
        guard let compare = Self.condition(of: transaction), case .modRevision(let revision)? = compare.targetUnion else { return }
        if orphans[compare.key]?.revision ?? 0 < revision { orphans[compare.key] = Orphan(revision: revision, nextAttempt: retryAt) }
    }

    private static func condition(of transaction: RawSpan) -> Etcdserverpb.Compare? {
        (try? Etcdserverpb.TxnRequest(decoding: transaction))?.compare.first
    }

    /// The deletions to propose now. Each is repeated after `pause`, until its key is gone or has been written again.
    mutating func takeDeletions(in store: borrowing Store, peers: [MemberID], now: Instant, pause: Interval) -> [Etcdserverpb.TxnRequest] {
        let mayHaveUpstreamPeer: Bool = !ownPeers.isSuperset(of: peers)
        var deletions: [Etcdserverpb.TxnRequest] = []
        for (key, orphan) in orphans.filter({ $0.value.nextAttempt <= now }).ordered(by: { $0.value.revision < $1.value.revision }) {
            let isUnchanged: Bool = store.revision(of: Bytes(key).span, at: store.currentRevision)?.main == orphan.revision
            guard isUnchanged, !mayHaveUpstreamPeer else {
                orphans[key] = nil
                continue
            }
            orphans[key]?.nextAttempt = now + pause
            deletions.append(Self.deletion(of: key, ifWrittenAt: orphan.revision))
        }
        return deletions
    }

    private static func deletion(of key: [UInt8], ifWrittenAt revision: Int64) -> Etcdserverpb.TxnRequest {
        .with { request in
            request.compare = [.with { ($0.key, $0.target, $0.result, $0.targetUnion) = (key, .mod, .equal, .modRevision(revision)) }]
            request.success = [.with { $0.request = .requestDeleteRange(.with { $0.key = key }) }]
        }
    }
}

extension Replica {
    /// With every tick.
    mutating func releaseAbandonedLocks() {
        guard abandonedLocks.hasOrphans, raft.leader != .zero, !isInstalling else { return }
        let peers: [MemberID] = state.membership.sorted.filter { $0.isStarted && $0.id != configuration.memberID }.map(\.id)
        for deletion in abandonedLocks.takeDeletions(in: state.store, peers: peers, now: now, pause: configuration.requestTimeout) {
            proposeInternally(deletion, field: RequestField.txn, .txn, asRoot: true)
        }
    }
}
