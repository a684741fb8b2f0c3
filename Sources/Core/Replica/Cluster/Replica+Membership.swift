import EtcdBase
import EtcdWire
import Lease
import MVCC
import Membership
import Raft
import Safeguards
import StateMachine
import Storage

/// Configuration entries, as they come out of the log, and what this member says about itself.
///
/// A change is validated when it is applied, by every member alike. One that fails has no effect, in Raft neither (formats.md §2.7).
extension Replica {
    mutating func applyConfigurationChange(_ entry: Entry, into effects: inout Effects) -> EntryOutcome {
        let change: ConfigurationChange
        // Every member reads the same bytes, so that all of them skip an entry that cannot be decoded.
        do throws(RaftError) { change = try ConfigurationChange(decoding: entry.data, kind: entry.kind) } catch {
            applyNothing(id: 0, entry, into: &effects)
            return .ignored
        }
        if let takeover = change.takeover {
            apply(takeover, entry, into: &effects)
            return .ignored
        }
        // A change of several steps does not describe each member. No etcd makes one, or any other that leads to a joint configuration.
        let isSingle = change.changes.count == 1 && !change.isJoint
        let logged = isSingle ? LoggedChange(change.changes[0], context: change.context) : nil
        var refusal: MembershipError? = change.leavesJoint ? nil : .malformed
        if let logged { refusal = state.refusal(of: logged, at: entry.index) }
        let before = raft.confState
        if refusal == nil {
            do throws(RaftError) { _ = try raft.applyConfigurationChange(change) } catch {
                // The same on every member: it would remove the last voter, or another change is not complete.
                refusal = .notEnoughStartedMembers
            }
        }
        if refusal != nil { applyNothing(id: change.id, entry, into: &effects) }
        if refusal == nil, let logged { state.apply(logged, at: entry.index) }
        let outcome: EntryOutcome = refusal == nil ? .membershipChanged : .ignored
        guard !state.isReplayed(entry.index) else { return outcome }
        if refusal == nil, let logged { state.noteSpares(after: logged, context: change.context) }
        if raft.confState != before { state.storeConfiguration(raft.confState) }
        if refusal == nil, case .remove(let id)? = logged { monitors.link(id, isUp: false, now: now) }
        guard let waiter = proposals.take(change.id) else { return outcome }
        if let refusal {
            counted.noteRefusedPromotion(refusal, waiter)
            effects.refuseChange(waiter, refusal)
        } else {
            counted.notePromotion(waiter)
            answerChange(waiter, added: logged.flatMap { state.membership[$0.member] }, into: &effects)
        }
        return outcome
    }

    /// Tells Raft of a second voter that has not started. During a replay the membership is ahead of Raft's configuration.
    mutating func noteNewcomer() {
        #if PLANTED_BUGS
            if PlantedBug.isActive(.eitherOfTwoDecidesAlone) {
                return raft.setNewcomer(raft.confState.voters.first { $0 != configuration.memberID } ?? .zero)
            }
        #endif
        guard state.newcomer != .zero || raft.newcomer != .zero, state.applied >= state.consistentIndex else { return }
        raft.setNewcomer(state.newcomer)
    }

    /// Raft must see that the change is over, or the leader accepts no other.
    private mutating func applyNothing(id: UInt64, _ entry: Entry, into effects: inout Effects) {
        let nothing = ConfigurationChange(id: id, [.init(.updateMember, .zero)])
        do throws(RaftError) { _ = try raft.applyConfigurationChange(nothing) } catch {
            effects.warnings.append("log entry \(entry.index) holds a configuration change that cannot be applied: \(error)")
        }
    }

    /// Part of every turn. After its start a member proposes its name and client URLs until they are applied, since a proposal may be
    /// lost with its leader.
    mutating func announce() {
        guard !leadership.isAnnounced, raft.leader != .zero, leadership.nextAnnouncement <= now,
            state.membership[configuration.memberID] != nil, state.applied >= state.consistentIndex, isClearedOfOlderPeers()
        else { return }
        leadership.nextAnnouncement = now + configuration.electionTimeout.scaled(by: 2)
        // Only the newer form has a place for these two settings.
        guard ClusterVersions.usesInternalRequests(state.membership.version) || !configuration.site.isEmpty || configuration.neverLeads else {
            var me = MemberRecord(id: configuration.memberID, name: configuration.name, peerURLs: [])
            me.clientURLs = configuration.clientURLs
            return proposeBare(path: "/0/members/\(me.id.hex)/attributes", value: me.attributesJSON)
        }
        var attributes = Membershippb.Attributes()
        attributes.name = configuration.name
        attributes.clientURLs = configuration.clientURLs
        var request = Membershippb.ClusterMemberAttrSetRequest()
        request.memberID = configuration.memberID.rawValue
        request.memberAttributes = attributes
        request.hasV2 = true
        (request.site, request.neverLeads) = (configuration.site, configuration.neverLeads)
        proposeInternally(request, field: RequestField.clusterMemberAttrSet, .memberList)
    }

    /// Proposes a PUT of the v2 store, which members up to 3.4 understand.
    mutating func proposeBare(path: String, value: String) {
        var request = Etcdserverpb.Request()
        request.id = proposals.nextID
        request.method = "PUT"
        request.path = path
        request.val = value
        proposals.add(encoded: request.encoded(), for: noClient(.memberList))
    }
}
