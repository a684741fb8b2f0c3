import EtcdBase
import EtcdWire
import Histories
import MVCC
import Membership
import StateMachine

/// The way back for a member that is shut out.
extension SiteTracking {
    private static var lostPageBytes: Int { 2 << 20 }

    package func lostWrites(after revision: Int64, in store: borrowing Store, isApplied: Bool) throws(CallError) -> Sitepb.SiteResponse {
        guard isFenced else { throw .site("this member is not shut out", mayPass: false) }
        guard isApplied else { throw .site("this member is still applying its log", mayPass: true) }
        var response: Sitepb.SiteResponse = Sitepb.SiteResponse()
        do throws(StoreError) {
            (response.kvs, response.revision) = try store.latestChanges(
                after: max(revision, memory.sharedRevision), bytesMax: Self.lostPageBytes)
        } catch { throw CallError(error) }
        (response.done, response.compactRevision) = (response.revision == store.currentRevision, store.compactRevision)
        return response
    }

    /// The driver puts the data aside, and starts this member again without any.
    package mutating func rejoin(_ call: SiteCall, _ states: [MemberID: Sitepb.MemberState], unixSeconds: Int64) throws(CallError) -> SiteOutput {
        guard isShutOut else { throw .site("this member is not shut out", mayPass: false) }
        // No survey reaches the members that were added since, or that this site has removed. They dial this one.
        let callers: [Sitepb.MemberState] = peers.values.filter { theirs in
            theirs.listed.contains { $0.id == theirs.id && $0.peerURLs != membership[MemberID($0.id)]?.peerURLs }
        }
        let led: [Sitepb.MemberState] = (states.values + callers).filter { theirs in
            theirs.leader != 0 && !theirs.shutOut && !theirs.lacksData && known.last.map { theirs.takeovers.contains(where: $0.isSame) } ?? true
        }
        guard !led.isEmpty else { throw .site("it reaches no member of the new site that has a leader", mayPass: true) }
        guard call.message.dryRun || led.contains(where: { $0.members.contains(configuration.memberID.rawValue) }) else {
            throw .site("it is no member of the cluster any more; stop it, move its data directory away, and add it as a learner", mayPass: false)
        }
        var output = SiteOutput(answering: call, .with { $0.done = true })
        if !call.message.dryRun, phase != .leaving {
            let newest: [Etcdserverpb.Member] = led.max { ($0.appliedIndex, $0.id) < ($1.appliedIndex, $1.id) }?.listed ?? []
            (memory.clusterID, memory.memberID) = (configuration.clusterID.rawValue, configuration.memberID.rawValue)
            memory.members = newest.isEmpty ? states[configuration.memberID]?.listed ?? [] : newest
            remember(into: &output) { $0.rejoinSeconds = max(1, unixSeconds) }
        }
        return output
    }
}

extension Sitepb.Memory {
    /// What a member knows once its data is put aside.
    package var rejoined: Sitepb.Memory {
        var memory = Sitepb.Memory()
        memory.takeovers = takeovers
        memory.members = members
        memory.forcedAt = forcedAt
        memory.descent = descent
        return memory
    }
}
