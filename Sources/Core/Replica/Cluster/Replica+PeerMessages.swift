import EtcdBase
import EtcdWire
import MVCC
import Membership
import Raft
import Safeguards
import StateMachine
import StoreV2

/// Messages of other members, and which of them may be somebody else's.
///
/// A member sends messages in answer to a connection that this member has opened to its address; these are certainly its own. It sends them by
/// requests of its own (POST /raft) until there is such a connection. Anybody can send such a request under any name. So a proposal that
/// comes in this way is checked like a client's request before it goes on to the leader: what is in the log, every member applies.
extension Replica {
    mutating func receive(_ messages: [Message], isConfirmed: Bool, into effects: inout Effects) {
        refreshSitesIfOutdated(into: &effects)
        if isConfirmed, !monitors.promotions.underWay.isEmpty { monitors.promotions.noteAnswers(messages, now: now) }
        let removed = state.membership.removed
        for message in messages where removed.isEmpty || !removed.contains(message.from) {
            guard passesSafeguards(message, isConfirmed: isConfirmed, into: &effects) else { continue }
            if isConfirmed, message.kind == .proposal, endsQuorum(message, into: &effects) { continue }
            if isConfirmed || message.kind != .proposal {
                raft.step(message, isConfirmed: isConfirmed)
            } else {
                receive(unconfirmedProposal: message, into: &effects)
            }
        }
    }

    /// Whether a forwarded removal would leave this leader without a quorum. Its proposer may reach voters that the leader does not.
    private mutating func endsQuorum(_ proposal: borrowing Message, into effects: inout Effects) -> Bool {
        guard proposal.entries.count == 1, proposal.entries[0].kind == .configurationChange, raft.isLeader,
            let change = try? ConfigurationChange(decoding: proposal.entries[0].data, kind: .configurationChange), change.changes.count == 1,
            case .remove(let id)? = LoggedChange(change.changes[0], context: change.context)
        else { return false }
        do throws(MembershipError) { try monitors.mayRemove(id, state.membership, configuration, now: now) } catch {
            warnOfPeer("refused to remove member \(id.hex) for member \(proposal.from.hex): \(error.status.text)", into: &effects)
            return true
        }
        return false
    }

    private mutating func receive(unconfirmedProposal message: Message, into effects: inout Effects) {
        var accepted = message
        accepted.entries.removeAll()
        for entry in message.entries {
            do throws(CallError) {
                let isFence = message.isFencedProposal && entry.kind == .normal && entry.data.isEmpty
                if !isFence { try check(forwarded: entry, from: message.from) }
                accepted.entries.append(entry)
            } catch {
                warnOfPeer("refused a proposal in the name of member \(message.from.hex): \(error.text)", into: &effects)
            }
        }
        if !accepted.entries.isEmpty { raft.step(accepted, isConfirmed: false) }
    }

    /// At most one such line a second: anybody can cause them.
    mutating func warnOfPeer(_ text: String, into effects: inout Effects) {
        guard monitors.nextPeerWarning <= now else { return }
        monitors.nextPeerWarning = now + .seconds(1)
        effects.warnings.append(text)
    }

    // MARK: Forwarded proposals

    private mutating func check(forwarded entry: Entry, from member: MemberID) throws(CallError) {
        switch entry.kind {
        case .configurationChange: try check(forwardedChange: entry.data)
        // Go members end when they apply one.
        case .configurationChangeV2: throw .other("members forward no ConfChangeV2")
        case .normal: try check(forwardedRequest: entry.data.span, from: member)
        }
    }

    private func check(forwardedChange data: Bytes) throws(CallError) {
        let change: ConfigurationChange
        do throws(RaftError) { change = try ConfigurationChange(decoding: data, kind: .configurationChange) } catch {
            throw .other(error.description)
        }
        let malformed = CallError.other("a membership change does not describe its member")
        guard change.changes.count == 1, let logged = LoggedChange(change.changes[0], context: change.context) else { throw malformed }
        do throws(MembershipError) {
            switch logged {
            case .addVoter(let id, let description), .addLearner(let id, let description):
                // Go members end when they apply a change that describes another one.
                guard description.id == id.rawValue else { throw .malformed }
                // Only the leader knows whether a learner is ready, and proposes this itself.
                if description.isPromotion || description.demotesFrom != nil { throw .learnerNotReady }
                guard !description.isBesideStandby || state.membership.hasSites else { throw .tooManyLearners }
                _ = try MembershipChange.checkedURLs(description.peerURLs)
                try monitors.mayAdd(isLearner: description.isLearner, state.membership, configuration, now: now)
            case .update(let id, let description):
                guard description.id == id.rawValue else { throw .malformed }
                _ = try MembershipChange.checkedURLs(description.peerURLs)
            case .remove(let id): try monitors.mayRemove(id, state.membership, configuration, now: now)
            }
        } catch { throw error == .malformed ? malformed : .grpc(error.status) }
    }

    private mutating func check(forwardedRequest data: RawSpan, from member: MemberID) throws(CallError) {
        guard let request = CommittedRequest(decoding: data) else { return try V2Request.check(forwarded: data, from: member) }
        let body = data.subscripted(request.body)
        switch request.kind {
        case .put:
            let put: Etcdserverpb.PutRequest.View
            do throws(WireError) { put = try .init(decoding: body) } catch { throw .malformed(error) }
            do throws(StoreError) { try RequestValidation.check(put) } catch { throw CallError(error) }
            try space.check(cost: Quota.cost(ofPut: put), state, now: now)
        case .deleteRange:
            let delete: Etcdserverpb.DeleteRangeRequest.View
            do throws(WireError) { delete = try .init(decoding: body) } catch { throw .malformed(error) }
            do throws(StoreError) { try RequestValidation.check(delete) } catch { throw CallError(error) }
        case .txn: try checkTxn(body)
        case .leaseGrant:
            _ = try decoded(Etcdserverpb.LeaseGrantRequest.self, body)
            try space.check(cost: Quota.leaseGrantCost, state, now: now)
        case .clusterMemberAttrSet:
            let attributes = try decoded(Membershippb.ClusterMemberAttrSetRequest.self, body)
            guard attributes.memberID == member.rawValue else { throw .other("a member announces only its own name and URLs") }
        case .downgradeInfoSet:
            let downgrade = try decoded(Membershippb.DowngradeInfoSetRequest.self, body)
            guard downgrade.enabled else { return }
            do throws(GRPCError) {
                try DowngradeRules.validate(
                    try DowngradeRules.target(downgrade.ver), cluster: state.membership.version, underWay: state.membership.downgradeTarget)
            } catch { throw .grpc(error) }
        case .v2: try V2Request.check(forwarded: body, from: member)
        case .compaction, .leaseRevoke, .alarm, .range, .authEnable, .authDisable, .authenticate, .authStatus, .authUserAdd, .authUserDelete,
            .authUserGet, .authUserChangePassword, .authUserGrantRole, .authUserRevokeRole, .authUserList, .authRoleList, .authRoleAdd,
            .authRoleDelete, .authRoleGet, .authRoleGrantPermission, .authRoleRevokePermission:
            do throws(WireError) { _ = try Etcdserverpb.InternalRaftRequest(decoding: data) } catch { throw .malformed(error) }
        // Only leaders propose these, and Go members end at a request without content.
        case .none, .leaseCheckpoint, .clusterVersionSet, .downgradeVersionTest: throw .other("members do not forward \(request.kind)")
        }
    }

    private mutating func checkTxn(_ body: RawSpan) throws(CallError) {
        do throws(WireError) { try state.plan.decode(body) } catch { throw .malformed(error) }
        do throws(StoreError) {
            try RequestValidation.check(state.plan, in: body, operationsMax: configuration.maxTxnOps)
        } catch { throw CallError(error) }
        guard isAffordable(false, in: body) else { throw .transactionTooCostly }
        try space.check(cost: Quota.cost(of: state.plan), state, now: now)
    }

}

extension V2Request {
    /// Releases up to 3.5 forward requests of the v2 API, and up to 3.4 a member's announcement has this form too.
    fileprivate static func check(forwarded data: RawSpan, from member: MemberID) throws(CallError) {
        let request: V2Request
        do throws(WireError) { request = try V2Request(decoding: data) } catch { throw .malformed(error) }
        if request.clusterVersion != nil { throw .other("members do not forward the cluster's version") }
        if let (id, _) = request.memberAttributes {
            guard id == member else { throw .other("a member announces only its own name and URLs") }
        } else if let problem = Replica.problem(request.path) {
            throw .other(problem.cause)
        }
    }
}
