import EtcdBase
import EtcdWire
import Raft

/// Observes everything that happens in a run, and checks it.
///
/// The committed entries, in log order, drive a `Model`. Every answer is compared with the model at the answer's position in the
/// log: for a write that is its entry's position, for a read any position with the revision at which it was answered. Operations
/// that do not overlap in time must have positions in their order. This decides linearizability in one pass: the log orders the
/// writes, and the earliest possible position is the best choice for each read.
///
/// Entries must be reported before the answers that they lead to. One per run, not shared between threads.
package final class Witness: WorldObserver {
    package private(set) var model: Model
    package private(set) var raft = RaftCheck()
    package private(set) var operations: [Operation] = []
    /// In the order in which they were found.
    package private(set) var violations: [Violation] = []

    private var leases: LeaseCheck
    private var byTag: [OperationTag: Int] = [:]
    /// By log position: the revision, and the revision of the last compaction, after that entry. Position 0 is the empty log.
    private var revisions: [Int64] = [1]
    private var compactions: [Int64] = [-1]
    /// By revision: the first log position at which it is current.
    private var positions: [Int] = [0, 0]
    var logins: LoginCheck
    /// The latest position that an answered operation proves to be committed.
    var acknowledged = 0
    var users = UserHistory()
    var restarts = RestartCheck()
    /// Nil in a run without clients of the v2 API.
    var v2: V2Witness?
    private struct HashKey: Hashable {
        var revision: Int64
        var compacted: Int64
    }
    private var hashes: [HashKey: (hash: UInt32, slot: Int)] = [:]
    private var members: [Int: MemberID] = [:]

    package init(minimumLeaseTTL: Int64 = 1, tokenLifetime: Interval = .seconds(300), clocks: ClockRules = ClockRules()) {
        model = Model(minimumTTL: minimumLeaseTTL)
        leases = LeaseCheck(clocks: clocks)
        logins = LoginCheck(lifetimeMin: clocks.shortest(tokenLifetime))
    }

    package var position: Int { revisions.count - 1 }

    package func report(_ violation: Violation) { violations.append(violation) }

    private var leaseHistory: LeaseHistory = .init()

    private func guarding(_ body: () throws(Violation) -> Void) {
        do throws(Violation) { try body() } catch { violations.append(error) }
    }

    // MARK: What members do

    package func started(_ slot: Int, id: MemberID, at now: Instant) {
        members[slot] = id
        restarts.started(id, at: now)
        logins.forgotten(slot, at: now)
    }

    package func stoodStill(from start: Instant, for time: Interval) { leases.stoodStill(from: start, for: time) }

    package func status(_ slot: Int, isLeader: Bool, term: Term, at now: Instant) {
        guard isLeader, let id = members[slot] else { return }
        guarding { () throws(Violation) in try raft.led(id, term: term, at: now) }
    }

    package func sent(_ message: borrowing Message, at now: Instant) {
        switch message.kind {
        case .vote, .voteResponse:
            do throws(Violation) { try raft.sent(message, at: now) } catch { violations.append(error) }
        default: break
        }
    }

    package func installed(_ slot: Int, index: LogIndex, at now: Instant) {
        logins.forgotten(slot, at: now)
        guard index.rawValue > UInt64(position) else { return }
        report(Violation(.logMatching, "member \(slot) installs a snapshot of \(index), but \(position) is the last applied entry", at: now))
    }

    package func applied(_ slot: Int, _ entry: Entry, at now: Instant) {
        guarding { () throws(Violation) in
            guard try raft.applied(entry, by: slot, at: now) else { return }
            var reply: Model.Reply?
            var request: Etcdserverpb.InternalRaftRequest?
            if entry.kind == .normal, !entry.data.isEmpty {
                request = try? Etcdserverpb.InternalRaftRequest(decoding: entry.data)
                if let request { reply = model.apply(request, at: position + 1) }
            }
            revisions.append(model.revision)
            compactions.append(model.compactRevision)
            if model.revision >= positions.count { positions.append(position) }
            if request?.leaseGrant != nil || request?.leaseRevoke != nil { leaseHistory.note(Set(model.leases.keys), at: position) }
            if request?.authenticate != nil { logins.applied(at: position, now) }
            if let request, let reply { try settle(request, reply, at: now) }
            if request == nil, entry.kind == .normal, !entry.data.isEmpty { v2?.applied(entry.data, at: position, now: now) }
        }
    }

    private func settle(_ request: Etcdserverpb.InternalRaftRequest, _ reply: Model.Reply, at now: Instant) throws(Violation) {
        if case .leaseGrant(let grant) = reply { leases.granted(grant.id, ttl: grant.ttl, at: now) }
        guard let tag = OperationTag(request) else { return users.applied(request, reply, model.users, at: position) }
        guard let number = byTag[tag] else {
            switch tag {
            // A leader also ends leases and compacts without a client's request.
            case .revoke, .compact: break
            case .put, .deleteRange, .txn, .grant: throw Violation(.durability, "entry \(position) is \(tag), which no client requested", at: now)
            }
            if case .leaseRevoke = reply, case .revoke(let id) = tag { try leases.ended(id, at: now) }
            return
        }
        if case .leaseRevoke = reply, case .revoke(let id) = tag { try leases.ended(id, at: now) }
        if operations[number].position != nil, !mayRepeat(operations[number]) {
            // Members may also end a lease on their own; then one of the two requests is refused.
            if case .revoke = tag { return }
            if case .compact = tag { return }
            throw Violation(
                .durability, "entry \(position) repeats entry \(operations[number].position ?? 0): \(operations[number])", at: now)
        }
        operations[number].position = position
        operations[number].reply = reply
        if position <= operations[number].floor {
            throw Violation(.linearizability, "its entry precedes one that was acknowledged before it was requested: \(operations[number])", at: now)
        }
    }

    // MARK: What clients do

    /// Returns the operation's number.
    package func invoked(_ request: OperationRequest, by user: ClientIdentity = .root, client: Int, slot: Int, at now: Instant) -> Int {
        let number = operations.count
        operations.append(Operation(client: client, user: user, slot: slot, request: request, invoked: now, floor: acknowledged))
        if let tag = OperationTag(request) { byTag[tag] = number }
        if case .leaseRevoke(let revoke) = request { leases.revocationRequested(revoke.id) }
        return number
    }

    package func answered(_ number: Int, _ outcome: Outcome, at now: Instant) {
        guard operations[number].outcome == nil else { return }
        operations[number].outcome = outcome
        operations[number].answered = now
        let operation = operations[number]
        guarding { () throws(Violation) in
            try restarts.answered(operation, at: now)
            do throws(Wrong) {
                switch outcome {
                case .unknown: return
                case .failure(let text): try failed(operation, text)
                case .range, .put, .deleteRange, .txn, .compact, .leaseGrant, .leaseRevoke:
                    logins.used(operation.user, operation.slot, at: operation.invoked)
                    try judge(operation, outcome)
                case .leaseTimeToLive(let response): try judge(operation, response)
                case .hashKV(let response): try judge(operation, response)
                case .leaseKeepAlive(let response):
                    guard response.ttl > 0 else { return try judge(operation, lease: response.id, exists: false) }
                    leases.renewed(response.id, ttl: response.ttl, invoked: operation.invoked)
                case .authenticate:
                    if case .authenticate(let request) = operation.request { try judgeLogin(operation, request, succeeded: true) }
                case .changeUsers: if case .changeUsers(let change) = operation.request { try judgeChange(operation, change, refusal: nil) }
                case .leaseLeases(let response):
                    let listed: Set<Int64> = Set(response.leases.map(\.id))
                    guard leaseHistory.held(since: operation.floor, { $0 == listed }) else { throw Wrong(.linearizability, "a stale list of leases") }
                case .memberList: return
                }
            } catch {
                throw Violation(error.rule, "\(error.text): \(operation)", at: now)
            }
        }
    }

    struct Wrong: Error {
        var rule: Violation.Rule
        var text: String
        init(_ rule: Violation.Rule, _ text: String) {
            self.rule = rule
            self.text = text
        }
    }

    private func judge(_ operation: Operation, _ outcome: Outcome) throws(Wrong) {
        switch (operation.request, outcome) {
        case (.range(let request), .range(var response)):
            let revision = response.header?.revision ?? 0
            response.header = model.header(revision)
            let positions = try read(operation, at: revision, isLinearizable: !request.serializable, asked: request.revision)
            try checkRights(operation, positions) { $0.refusal(reading: request.key, request.rangeEnd) }
            let expected = model.range(request, visible: revision)
            guard response == expected else { throw Wrong(.linearizability, "should be \(Outcome.range(expected).summary)") }
        case (.txn(let request), .txn(var response)) where operation.position == nil && isReadOnly(request):
            let revision = response.header?.revision ?? 0
            response.header = model.header(revision)
            let positions = try read(operation, at: revision, isLinearizable: !isSerializable(request), asked: 0)
            try checkRights(operation, positions) { [model] in model.refusal(request, $0) }
            let expected = model.read(request, visible: revision)
            guard response == expected else { throw Wrong(.linearizability, "should be \(expected)") }
        default:
            guard let position = operation.position, let reply = operation.reply else {
                throw Wrong(.durability, "acknowledged, but no member has applied it")
            }
            acknowledged = max(acknowledged, position)
            guard let expected = Outcome(reply) else { throw Wrong(.linearizability, "should have failed: \(reply)") }
            guard outcome.plain == expected || isLateCompaction(outcome, expected, operation) else {
                throw Wrong(.linearizability, "should be \(expected)")
            }
        }
    }

    /// A physical compaction is answered after the rows are deleted, so the header may name a later revision.
    private func isLateCompaction(_ outcome: Outcome, _ expected: Outcome, _ operation: Operation) -> Bool {
        guard case .compact(let request) = operation.request, request.physical, case .compact(let answered) = outcome.plain,
            case .compact(let due) = expected
        else { return false }
        let revision = answered.header?.revision ?? 0
        return revision >= due.header?.revision ?? 0 && revision <= model.revision
    }

    /// Where in the log `revision` is the present one. Requires a revision that the log has reached.
    func positions(at revision: Int64) -> ClosedRange<Int> {
        positions[Int(revision)]...(revision == model.revision ? position : positions[Int(revision) + 1] - 1)
    }

    /// Finds the possible positions for a read that was answered at `revision`. The first one counts.
    private func read(_ operation: Operation, at revision: Int64, isLinearizable: Bool, asked: Int64) throws(Wrong) -> ClosedRange<Int> {
        guard revision > 0, revision <= model.revision else {
            throw Wrong(.linearizability, "answered at revision \(revision), but the log is at \(model.revision)")
        }
        guard asked <= revision else { throw Wrong(.linearizability, "should have been refused: revision \(asked) is in the future") }
        let possible = positions(at: revision)
        var place = possible.lowerBound
        if isLinearizable {
            place = max(place, operation.floor)
            guard place <= possible.upperBound else {
                throw Wrong(
                    .linearizability,
                    "stale: revision \(revision) ended at \(possible.upperBound), but position \(operation.floor) (revision \(revisions[operation.floor])) was acknowledged before"
                )
            }
            acknowledged = max(acknowledged, place)
        }
        guard asked <= 0 || asked >= compactions[place] else {
            throw Wrong(.linearizability, "should have been refused: compacted at \(compactions[place])")
        }
        return place...possible.upperBound
    }

    private func failed(_ operation: Operation, _ text: String) throws(Wrong) {
        if text == GRPCError.invalidAuthToken.rawValue { try checkToken(operation.user, operation.slot, at: operation.answered ?? operation.invoked) }
        switch operation.request {
        case .range(let request):
            if text == GRPCError.compacted.rawValue, request.revision >= model.compactRevision {
                throw Wrong(.linearizability, "refused, but the last compaction is at \(model.compactRevision)")
            }
            if text == GRPCError.permissionDenied.rawValue, !request.serializable {
                try checkRefusal(operation) { $0.refusal(reading: request.key, request.rangeEnd) }
            }
            if text == GRPCError.futureRev.rawValue, !request.serializable, request.revision <= revisions[operation.floor] {
                throw Wrong(.linearizability, "refused, but revision \(revisions[operation.floor]) was acknowledged before")
            }
        // The leader may have ended the lease first.
        case .leaseRevoke where text == GRPCError.leaseNotFound.rawValue: return
        case .put, .deleteRange, .txn, .compact, .leaseGrant, .leaseRevoke:
            guard Witness.isFinal(text), case .failure(let expected)? = operation.reply else {
                if Witness.isFinal(text), operation.position != nil { throw Wrong(.linearizability, "refused, but applied") }
                return
            }
            guard expected.rawValue == text else { throw Wrong(.linearizability, "should have failed with \(expected.rawValue)") }
            if let position = operation.position { acknowledged = max(acknowledged, position) }
        case .authenticate(let request):
            if text == GRPCError.authFailed.rawValue { try judgeLogin(operation, request, succeeded: false) }
        case .changeUsers(let change): try judgeChange(operation, change, refusal: text)
        case .leaseKeepAlive, .leaseTimeToLive, .leaseLeases, .hashKV, .memberList: return
        }
    }

    /// The error texts of operations that were applied without effect.
    private static func isFinal(_ text: String) -> Bool {
        [GRPCError.compacted, .futureRev, .leaseNotFound, .leaseExist, .keyNotFound, .permissionDenied, .authOldRevision, .userEmpty].contains {
            $0.rawValue == text
        }
    }

    private func judge(_ operation: Operation, lease: Int64, exists: Bool) throws(Wrong) {
        guard !leaseHistory.held(since: operation.floor, { $0.contains(lease) == exists }) else { return }
        throw Wrong(.linearizability, "stale: the lease \(exists ? "had ended before the call" : "existed during the whole call")")
    }

    private func judge(_ operation: Operation, _ response: Etcdserverpb.LeaseTimeToLiveResponse) throws(Wrong) {
        try judge(operation, lease: response.id, exists: response.grantedTTL > 0)
        guard response.ttl >= 0, case .leaseTimeToLive(let request) = operation.request else { return }
        let revision = response.header?.revision ?? 0
        guard revision <= model.revision else { throw Wrong(.lease, "answered at revision \(revision), but the log is at \(model.revision)") }
        if let granted = model.leases[response.id], granted != response.grantedTTL { throw Wrong(.lease, "\(granted) s were granted") }
        guard request.keys else { return }
        // The keys come from the leader, the header from the member that was asked: they may be some revisions apart.
        var place = max(1, revision - 100)
        while place <= model.revision {
            if response.keys == model.keys(attachedTo: response.id, at: place) { return }
            place += 1
        }
        throw Wrong(.lease, "should have \(model.keys(attachedTo: response.id, at: revision).map(readable)) attached")
    }

    private func judge(_ operation: Operation, _ response: Etcdserverpb.HashKVResponse) throws(Wrong) {
        // For an empty store, the hash of a compaction differs from one made on request, as in etcd (formats.md §5.1).
        guard model.sorted.contains(where: { model.live($0, at: response.hashRevision) != nil }) else { return }
        let key = HashKey(revision: response.hashRevision, compacted: response.compactRevision)
        guard let known = hashes[key] else {
            hashes[key] = (response.hash, operation.slot)
            return
        }
        guard known.hash == response.hash else { throw Wrong(.hash, "member \(known.slot) has \(known.hash) there") }
    }

    func isReadOnly(_ txn: Etcdserverpb.TxnRequest) -> Bool {
        (txn.success + txn.failure).allSatisfy { operation in
            switch operation.request {
            case .requestRange: true
            case .requestTxn(let nested): isReadOnly(nested)
            case .requestPut, .requestDeleteRange, nil: false
            }
        }
    }

    /// The API promises linearizability unless the client gives it up, which it can do only in a range. Any part that does not give it up binds the whole.
    private func isSerializable(_ txn: Etcdserverpb.TxnRequest) -> Bool {
        let operations: [Etcdserverpb.RequestOp] = txn.success + txn.failure
        let allowing: Int = operations.count { operation in
            guard case .requestRange(let range) = operation.request else { return false }
            return range.serializable
        }
        let readsNoKey: Bool = operations.isEmpty && txn.compare.isEmpty
        return readsNoKey || (allowing > 0 && allowing == operations.count)
    }

    /// The last operations, for reports.
    package func tail(_ count: Int = 40) -> String {
        operations.suffix(count).map(\.description).joined(separator: "\n")
    }
}

extension Outcome {
    /// The answer that the client receives for the model's reply; nil for a failure.
    init?(_ reply: Model.Reply) {
        switch reply {
        case .range(let response): self = .range(response)
        case .put(let response): self = .put(response)
        case .deleteRange(let response): self = .deleteRange(response)
        case .txn(let response): self = .txn(response)
        case .compaction(let response): self = .compact(response)
        case .leaseGrant(let response): self = .leaseGrant(response)
        case .leaseRevoke(let response): self = .leaseRevoke(response)
        case .failure, .other: return nil
        }
    }

    /// The answer with only the revision in its header: the rest depends on the member that was asked.
    var plain: Outcome {
        func plain(_ header: Etcdserverpb.ResponseHeader?) -> Etcdserverpb.ResponseHeader? {
            header.map { header in .with { $0.revision = header.revision } }
        }
        switch self {
        case .put(var response):
            response.header = plain(response.header)
            return .put(response)
        case .deleteRange(var response):
            response.header = plain(response.header)
            return .deleteRange(response)
        case .txn(var response):
            response.header = plain(response.header)
            return .txn(response)
        case .compact(var response):
            response.header = plain(response.header)
            return .compact(response)
        case .leaseGrant(var response):
            response.header = plain(response.header)
            return .leaseGrant(response)
        case .leaseRevoke(var response):
            response.header = plain(response.header)
            return .leaseRevoke(response)
        case .range, .leaseKeepAlive, .leaseTimeToLive, .leaseLeases, .hashKV, .memberList, .authenticate, .changeUsers, .failure, .unknown:
            return self
        }
    }
}
