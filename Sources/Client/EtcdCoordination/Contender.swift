import EtcdBase
import EtcdWire

/// A client that wants to hold a lock or to lead, from its request until it is first in the queue.
///
/// ```
///   granting ──▶ entering ──▶ claiming ──▶ checking ◀──▶ waiting
///  (no lease)       │       (key exists)      │             │ given up
///                   └────────── first ────────┴──▶ over ◀── leaving
/// ```
/// It waits for the deletion of one key only, that of the contender before it, so that the end of one wakes one other. Whether it is
/// first is then decided by a single transaction, which also sees whether its own key still exists: a contender whose lease has ended
/// never wins (etcd issue 11408). It watches its own key too, and fails as soon as that is gone.
///
/// Calls with the same lease share one key: a client may ask again through another member while its first call still waits. Whoever
/// gives up deletes the key only if no other call has written it since, and whoever is given the lock has written it last. So the end
/// of one call never takes away what another has won.
struct Contender: Sendable {
    enum Goal: Sendable {
        case lock
        /// The value is what the leader proclaims.
        case election(value: [UInt8])
    }

    private enum State: Sendable {
        /// The caller has given no lease. Its contender gets one that lives for a minute, as in etcd.
        case granting
        case entering
        /// Another call has written the key. It is written again, with the value of this one.
        case claiming
        case checking
        case waiting
        /// The caller has its answer or is gone; the key is still to be deleted.
        case leaving
        case over
    }

    private let isElection: Bool
    /// Nil once it is stored.
    private var value: [UInt8]?
    private var lease: Int64
    private var state = State.over
    /// Nobody waits for the answer any more.
    private var isAbandoned = false

    /// `NAME/` until the lease is known. It may be long, and there may be many contenders: nothing else keeps the name.
    private var key: [UInt8]
    private let nameCount: Int
    /// At which the key was created: the place in the queue.
    private var revision: Int64 = 0
    /// At which this call has written the key last.
    private var written: Int64 = 0
    /// Of the answer by which the contender entered.
    private var header: Etcdserverpb.ResponseHeader?

    /// The open transaction, and how often it was asked.
    private var question: CoordinationStep?
    private var attempts = 0

    private var watchesOwnKey = false
    /// Numbers of watches; 0 before the first. A number is never used again, because a watch that was compacted keeps its own.
    private var ownWatch: Int64 = 0
    private var predecessorWatch: Int64 = 0
    private var lastWatch: Int64 = 0
    /// Something was deleted while the contender looked who is first. It looks again before it waits.
    private var hasNews = false

    /// limits.tsv, "session TTL of the client concurrency library".
    private static let leaseSeconds: Int64 = 60

    init(_ goal: Goal, name: [UInt8], lease: Int64) {
        switch goal {
        case .lock: isElection = false
        case .election(let proclaimed):
            isElection = true
            value = proclaimed
        }
        self.lease = lease
        key = QueueName(name).prefix
        nameCount = name.count
    }

    private var name: [UInt8] { Array(key.prefix(nameCount)) }
    private var queue: QueueName { QueueName(name) }

    var isOver: Bool { if case .over = state { true } else { false } }

    // MARK: Input

    mutating func begin() -> [CoordinationStep] {
        guard lease == 0 else { return enter() }
        state = .granting
        return [.ask(.leaseGrant, Etcdserverpb.LeaseGrantRequest.with { $0.ttl = Self.leaseSeconds }.encoded())]
    }

    mutating func answered(_ answer: Bytes) throws(WireError) -> [CoordinationStep] {
        question = nil
        switch state {
        case .granting:
            lease = try Etcdserverpb.LeaseGrantResponse(decoding: answer).id
            return isAbandoned ? end() : enter()
        case .entering: return entered(try Etcdserverpb.TxnResponse(decoding: answer))
        case .claiming: return claimed(try Etcdserverpb.TxnResponse(decoding: answer))
        case .checking: return checked(try Etcdserverpb.TxnResponse(decoding: answer))
        case .leaving: return end()
        case .waiting, .over: return []
        }
    }

    /// The open question was refused; `failure` is what the caller gets. `isUnclear`: it may have been carried out, or may still be.
    mutating func failed(_ failure: CoordinationStep, isUnclear: Bool) -> [CoordinationStep] {
        if isUnclear, let question, attempts < attemptsMax {
            attempts += 1
            return [question]
        }
        question = nil
        switch state {
        case .granting, .entering, .claiming: return end(failure)
        case .checking, .waiting: return [failure] + leave()
        case .leaving: return end()
        case .over: return []
        }
    }

    /// Each attempt takes until the member gives up, which is some seconds. A caller should hear soon that its member is cut off; a key
    /// with nobody behind it holds up all others.
    private var attemptsMax: Int { if case .leaving = state { 5 } else { 2 } }

    mutating func watched(_ response: Etcdserverpb.WatchResponse) -> [CoordinationStep] {
        let isRefusal = response.canceled && response.watchID == -1
        guard isRefusal || response.watchID == ownWatch || response.watchID == predecessorWatch else { return [] }
        if response.canceled {
            // The history was compacted past the watch: the present state tells as much.
            guard response.isCompaction else { return [.fail(code: 2, text: response.cancelReason)] + abandon() }
            if response.watchID == ownWatch { watchesOwnKey = false }
        } else if response.events.isEmpty {
            return []
        }
        guard case .waiting = state else {
            hasNews = true
            return []
        }
        return check()
    }

    /// Nobody waits for an answer any more. Others must not wait for this contender.
    mutating func abandon() -> [CoordinationStep] {
        isAbandoned = true
        switch state {
        // The answer to the open question comes first. It tells whether there is a key to delete.
        case .granting, .entering, .claiming, .checking, .leaving: return []
        case .waiting: return leave()
        case .over: return []
        }
    }

    // MARK: The queue

    /// All these transactions can be repeated when it is not known what became of them.
    private mutating func ask(_ request: Etcdserverpb.TxnRequest) -> [CoordinationStep] {
        let step = CoordinationStep.ask(.txn, request.encoded())
        question = step
        attempts = 1
        return [step]
    }

    private mutating func enter() -> [CoordinationStep] {
        state = .entering
        key = queue.key(of: lease)
        var request = Etcdserverpb.TxnRequest(ifOwned: key, since: 0, then: .init(put: key, value ?? [], lease: lease), holder)
        request.failure = [ownKey]
        return ask(request)
    }

    private var ownKey: Etcdserverpb.RequestOp {
        .init(
            range: .with {
                $0.key = key
                $0.keysOnly = true
            })
    }

    /// A range that finds who has the lock or leads.
    private var holder: Etcdserverpb.RequestOp {
        var range = Etcdserverpb.RangeRequest.oldest(in: queue)
        range.keysOnly = true
        return .init(range: range)
    }

    private mutating func entered(_ response: Etcdserverpb.TxnResponse) -> [CoordinationStep] {
        guard let header = response.header, let last = response.responses.last else { return end(Self.strangeAnswer) }
        self.header = header
        if response.succeeded {
            revision = header.revision
            return stand(response)
        }
        guard let present = last.keyValues.first else { return end(Self.strangeAnswer) }
        revision = present.createRevision
        // The key is left to the call that has written it.
        return isAbandoned ? end() : claim()
    }

    private mutating func claim() -> [CoordinationStep] {
        state = .claiming
        return ask(Etcdserverpb.TxnRequest(ifOwned: key, since: revision, then: .init(put: key, value, lease: lease), holder))
    }

    private mutating func claimed(_ response: Etcdserverpb.TxnResponse) -> [CoordinationStep] {
        if response.succeeded { return stand(response) }
        // The key of a call that had failed was deleted before this call could take it over. If the lease has ended, entering fails too.
        return written == 0 && !isAbandoned ? enter() : end(.fail(code: 2, text: expiredText))
    }

    /// The key is as this call has written it.
    private mutating func stand(_ response: Etcdserverpb.TxnResponse) -> [CoordinationStep] {
        written = response.header?.revision ?? 0
        value = nil
        let first = response.responses.last?.keyValues.first
        let isFirst = first == nil || first?.createRevision == revision
        if isAbandoned {
            // Who holds the lock already, by an earlier call, keeps it.
            return isFirst && written != revision ? end() : leave()
        }
        return isFirst ? win() : check()
    }

    /// Asks who is before this contender, and whether it is still in the queue.
    private mutating func check() -> [CoordinationStep] {
        state = .checking
        hasNews = false
        let predecessor = Etcdserverpb.RequestOp(range: .predecessor(of: revision, in: queue))
        return ask(Etcdserverpb.TxnRequest(ifOwned: key, since: revision, then: ownKey, predecessor))
    }

    private mutating func checked(_ response: Etcdserverpb.TxnResponse) -> [CoordinationStep] {
        guard response.succeeded, let own = response.responses.first?.keyValues.first else { return end(.fail(code: 2, text: expiredText)) }
        guard !isAbandoned else { return leave() }
        guard let predecessor = response.responses.last?.keyValues.first else {
            if !isElection { header = response.header }
            return own.modRevision == written ? win() : claim()
        }
        if hasNews { return check() }
        state = .waiting
        let next = (response.header?.revision ?? 0) + 1
        var steps: [CoordinationStep] = []
        if !watchesOwnKey {
            watchesOwnKey = true
            steps += watch(key, from: next, insteadOf: ownWatch)
            ownWatch = lastWatch
        }
        steps += watch(predecessor.key, from: next, insteadOf: predecessorWatch)
        predecessorWatch = lastWatch
        return steps
    }

    private mutating func watch(_ key: [UInt8], from next: Int64, insteadOf old: Int64) -> [CoordinationStep] {
        lastWatch += 1
        let watch = CoordinationStep.watch(.deletion(of: key, from: next, id: lastWatch))
        return old == 0 ? [watch] : [.watch(.cancellation(of: old)), watch]
    }

    // MARK: The end

    private mutating func win() -> [CoordinationStep] {
        state = .over
        let answer: Bytes
        if isElection {
            let leader = V3electionpb.LeaderKey.with {
                $0.name = name
                $0.key = key
                $0.rev = revision
                $0.lease = lease
            }
            answer = V3electionpb.CampaignResponse.with {
                $0.header = header
                $0.leader = leader
            }.encoded()
        } else {
            answer = V3lockpb.LockResponse.with {
                $0.header = header
                $0.key = key
            }.encoded()
        }
        return [.send(answer), .end]
    }

    /// Gives the place up.
    private mutating func leave() -> [CoordinationStep] {
        state = .leaving
        return ask(Etcdserverpb.TxnRequest(ifWritten: key, at: written, then: .init(delete: key)))
    }

    private mutating func end(_ last: CoordinationStep? = nil) -> [CoordinationStep] {
        state = .over
        return last.map { [$0] } ?? []
    }

    private var expiredText: String { isElection ? CoordinationError.electionSessionExpired : CoordinationError.lockSessionExpired }

    private static let strangeAnswer = CoordinationStep.fail(code: 13, text: "the answer to the transaction lacks results")
}

extension Bytes {
    /// A request for the deletions of one key.
    static func deletion(of key: [UInt8], from revision: Int64, id: Int64) -> Bytes {
        watch(id, key: key, from: revision) { $0.filters = [.noput] }
    }

    static func watch(
        _ id: Int64, key: [UInt8], from revision: Int64, _ fill: (inout Etcdserverpb.WatchCreateRequest) -> Void = { _ in }
    ) -> Bytes {
        var create = Etcdserverpb.WatchCreateRequest()
        create.key = key
        create.startRevision = revision
        create.watchID = id
        fill(&create)
        return Etcdserverpb.WatchRequest.with { $0.requestUnion = .createRequest(create) }.encoded()
    }

    static func cancellation(of id: Int64) -> Bytes {
        Etcdserverpb.WatchRequest.with { $0.requestUnion = .cancelRequest(.with { $0.watchID = id }) }.encoded()
    }
}
