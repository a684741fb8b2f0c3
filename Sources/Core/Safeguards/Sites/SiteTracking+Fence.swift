import EtcdBase
import EtcdWire
import Histories
import Membership

/// What `HistoryWatch` needs to know about the stored fence.
package struct FenceState {
    /// The member is fenced or shut out.
    var isActive: Bool = false
    /// The member will never take part in its former cluster with this data again.
    var isForGood: Bool = false
    var isByTakeover: Bool = false
    /// Empty unless another history has fenced the member for good.
    var reason: String = ""
    /// The member at whose address a recovery was found. Such a fence can be lifted.
    var supersededAt: MemberID?
    /// The histories that have caused the fence.
    var rivals: [Sitepb.Rival] = []
}

/// Stores what `HistoryWatch` decides, and reminds the operator of a fence.
extension SiteTracking {
    package var fence: FenceState {
        FenceState(
            isActive: isFenced, isForGood: isFencedForGood, isByTakeover: isFencedByTakeover, reason: memory.fencedBecause,
            supersededAt: memory.supersededAt == 0 ? nil : MemberID(memory.supersededAt), rivals: memory.fencedBy)
    }

    /// Earlier releases did not store who caused a permanent fence. For a member with a site, it may have been a takeover.
    private var isFencedByTakeover: Bool {
        guard isFencedForGood else { return false }
        let hasUnknownCause: Bool = memory.fencedBy.isEmpty
        return isShutOut || memory.fencedBy.contains(where: \.hasTakenOver) || (hasUnknownCause && !configuration.site.isEmpty)
    }

    package mutating func apply(_ change: HistoryChange, now: Instant) -> SiteOutput {
        var output = SiteOutput()
        switch change {
        case .record(let record): remember(into: &output) { record.write(to: &$0) }
        case .fence(let reason, let rivals, let revision):
            noteFence(by: rivals, into: &output)
            fence(because: reason, sharedRevision: revision, now: now, into: &output)
        case .supersede(let member, let rivals, let revision):
            noteFence(by: rivals, into: &output)
            fence(supersededAt: member, sharedRevision: revision, now: now, into: &output)
        case .liftFence: liftFence(into: &output)
        case .overrule(let rivals): overrule(rivals, into: &output)
        }
        return output
    }

    /// Remembers who causes a fence, because the operator may overrule it when the other side no longer runs.
    private mutating func noteFence(by rivals: [Sitepb.Rival], into output: inout SiteOutput) {
        let all: [Sitepb.Rival] = (memory.isFenced ? memory.fencedBy : []).adding(rivals)
        if all != memory.fencedBy { remember(into: &output) { $0.fencedBy = all } }
    }

    private mutating func overrule(_ rivals: [Sitepb.Rival], into output: inout SiteOutput) {
        memory.fencedBecause = ""
        memory.fencedBy = []
        endFence(into: &output)
        let other: String = rivals.isEmpty ? "" : ", and not the data at \(rivals.addresses)"
        output.warnings.append("an operator has chosen to keep this member's data\(other)")
    }

    private mutating func fence(because reason: String, sharedRevision: Int64, now: Instant, into output: inout SiteOutput) {
        remember(into: &output) { memory in
            memory.fencedBecause = reason
            memory.sharedRevision = sharedRevision
        }
        remind(now: now, into: &output)
    }

    /// Sets the fence that `liftFence` ends.
    private mutating func fence(supersededAt member: MemberID, sharedRevision: Int64, now: Instant, into output: inout SiteOutput) {
        guard memory.supersededAt == 0 else { return }
        remember(into: &output) { memory in
            memory.supersededAt = member.rawValue
            memory.sharedRevision = sharedRevision
        }
        nextReminder = now
        remind(now: now, into: &output)
    }

    private mutating func liftFence(into output: inout SiteOutput) {
        guard memory.supersededAt != 0 else { return }
        endFence(into: &output)
        output.warnings.append(
            "this member is no longer fenced: the recovered member runs on its original data again, or this member's own cluster is in service")
    }

    private mutating func endFence(into output: inout SiteOutput) {
        nextReminder = Instant(nanoseconds: .min)
        // The fence has set this, and `remember` sets it again if sites need it.
        isInUse = !configuration.site.isEmpty || configuration.neverLeads
        remember(into: &output) { memory in
            memory.supersededAt = 0
            memory.sharedRevision = 0
        }
    }

    mutating func remind(now: Instant, into output: inout SiteOutput) {
        guard isFenced, nextReminder <= now else { return }
        nextReminder = now + .seconds(60)
        guard isFencedForGood else {
            let member = MemberID(memory.supersededAt)
            let address: String = membership[member].map { " at " + $0.peerURLs.joined(separator: ",") } ?? ""
            let loss: String = memory.sharedRevision == 0 ? "" : ", without the writes that this member has after revision \(memory.sharedRevision)"
            return output.errors.append(
                "this member is fenced and serves nothing: the cluster was restored or forced at the address of member \(member.hex)\(address)\(loss). "
                    + "Its data is kept. To keep the recovered cluster, add this member to it again with etcdctl member add, "
                    + "and an empty --data-dir and --wal-dir. "
                    + "To undo the recovery, stop the recovered members, and run \(configuration.keepCommand). "
                    + "See docs/reference/histories.md, \"A member is fenced\""
            )
        }
        guard isShutOut else {
            let keeping: String = isFencedByTakeover ? "" : "run \(configuration.keepCommand); or "
            return output.errors.append(
                "this member is fenced and serves nothing: \(memory.fencedBecause). Its data is kept. To keep the other members' data, replace "
                    + "this member: etcdctl member remove, etcdctl member add, then start it with an empty --data-dir and --wal-dir, and "
                    + "--initial-cluster-state=existing. To keep this member's data, \(keeping)stop all members, and "
                    + "\(Advice.restoreFromMember). See docs/reference/histories.md, \"A member is fenced\""
            )
        }
        let cause: String =
            known.last.map { "site \($0.site) has taken over" } ?? "its takeover was interrupted, and the cluster continued without it"
        output.errors.append(
            "this member is shut out and serves nothing: \(cause). Its writes after revision \(memory.sharedRevision) may exist nowhere else. Run "
                + "etcdctl site rejoin --output lost-writes.json, which saves them and makes this member a learner")
    }
}
