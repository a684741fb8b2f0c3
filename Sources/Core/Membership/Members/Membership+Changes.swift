import EtcdBase
import EtcdWire

/// The changes that may be proposed, and the changes that are valid when they are applied (etcd's rules; limits.tsv, "raft"). When
/// a change is applied, all members must decide alike, Go members too.
extension Membership {
    package var voters: [MemberRecord] { sorted.filter { !$0.isLearner } }
    package var learners: [MemberRecord] { sorted.filter(\.isLearner) }

    /// Whether the voters without these are still a quorum.
    package func hasQuorum(without ids: [MemberID]) -> Bool { voters.count { !ids.contains($0.id) } * 2 > voters.count }

    // MARK: At apply

    /// Why the change cannot take effect; nil if it can.
    package func refusal(of change: LoggedChange, maxLearners: Int) -> MembershipError? {
        if removed.contains(change.member) { return .idRemoved }
        switch change {
        case .addVoter(let id, let description), .addLearner(let id, let description):
            guard description.id == id.rawValue else { return .malformed }
            if description.isPromotion { return refusal(ofPromoting: id) }
            if let sum = description.demotesFrom { return refusal(ofDemoting: id, from: sum) }
            if members[id] != nil { return .idExists }
            if isTaken(description.peerURLs, except: nil) { return .peerURLExists }
            guard case .addLearner = change, description.isLearner else { return nil }
            return learners.count + 1 - (description.isBesideStandby ? Self.standbysMax : 0) > maxLearners ? .tooManyLearners : nil
        case .remove(let id):
            return members[id] == nil ? .idNotFound : nil
        case .update(let id, let description):
            if members[id] == nil { return .idNotFound }
            guard description.id == id.rawValue else { return .malformed }
            return isTaken(description.peerURLs, except: id) ? .peerURLExists : nil
        }
    }

    private func refusal(ofPromoting id: MemberID) -> MembershipError? {
        guard let member = members[id] else { return .idNotFound }
        return member.isLearner ? nil : .memberNotLearner
    }

    /// Two demotions that are each safe alone must not both have effect.
    private func refusal(ofDemoting id: MemberID, from sum: UInt64) -> MembershipError? {
        guard members[id]?.isLearner == false else { return .idNotFound }
        return sum == votersSum && voters.count > 1 ? nil : .unhealthy
    }

    private func isTaken(_ urls: [String], except id: MemberID?) -> Bool {
        members.values.contains { member in member.id != id && member.peerURLs.contains { urls.contains($0) } }
    }

    /// Requires that `refusal(of:)` is nil for this change.
    package mutating func apply(_ change: LoggedChange) {
        let (before, waiting): ([MemberID], MemberID?) = (voters.map(\.id), newcomer)
        carryOut(change)
        let after: [MemberID] = voters.map(\.id)
        let isSecond: Bool = before.count == 1 && after.count == 2 && self[change.member]?.isStarted == false
        setNewcomer(isSecond ? change.member : before == after ? waiting : nil)
    }

    private mutating func carryOut(_ change: LoggedChange) {
        switch change {
        case .addVoter(let id, let description), .addLearner(let id, let description):
            if description.isPromotion {
                promote(id)
            } else if description.demotesFrom != nil {
                demote(id)
            } else {
                var member = MemberRecord(description)
                member.name = description.name
                add(member)
            }
        case .remove(let id): remove(id)
        case .update(let id, let description):
            update(id, peerURLs: description.peerURLs, isLearner: description.isLearner)
        }
    }

    // MARK: With --strict-reconfig-check, before a proposal

    /// Members that have never started count for the size of the majority, but cannot be part of it.
    package var isReadyToAddVoter: Bool {
        let started = voters.count(where: \.isStarted)
        let count = voters.count + 1
        // A cluster of one may always grow, since this is how lost members are replaced.
        if started == 1, count == 2 { return true }
        return started >= count / 2 + 1
    }

    package func isReadyToRemoveVoter(_ id: MemberID) -> Bool {
        let rest = voters.filter { $0.id != id }
        return rest.count(where: \.isStarted) >= rest.count / 2 + 1
    }

    /// The learner that is promoted counts as started.
    package var isReadyToPromote: Bool {
        voters.count(where: \.isStarted) + 1 >= (voters.count + 1) / 2 + 1
    }

    /// Whether the connected voters are a majority of a cluster with one more voter. The new member does not count as connected, and
    /// learners are added under the same rule (etcd #21640). A cluster of one may always grow. `connected` holds the members that `me`
    /// is connected to.
    package func keepsQuorumAfterAddition(me: MemberID, connected: Set<MemberID>) -> Bool {
        let voters = voters
        return voters.count == 1 || connectedCount(voters, me, connected) >= (voters.count + 1) / 2 + 1
    }

    /// Whether the connected voters are a majority of a cluster without `id`. Unlike in etcd, that also applies to a member that `me` cannot reach,
    /// because the others may still depend on it.
    package func keepsQuorum(without id: MemberID, me: MemberID, connected: Set<MemberID>) -> Bool {
        guard members[id] != nil else { return true }
        let rest: [MemberRecord] = voters.filter { $0.id != id }
        return connectedCount(rest, me, connected) >= rest.count / 2 + 1
    }

    private func connectedCount(_ voters: [MemberRecord], _ me: MemberID, _ connected: Set<MemberID>) -> Int {
        voters.count { $0.id == me || connected.contains($0.id) }
    }

    // MARK: Promotion

    /// etcd's rule: the learner has at least 90 % of the leader's entries.
    package static func isInSync(learner: LogIndex, leader: LogIndex) -> Bool {
        Double(learner.rawValue) / Double(max(1, leader.rawValue)) >= 0.9
    }
}
