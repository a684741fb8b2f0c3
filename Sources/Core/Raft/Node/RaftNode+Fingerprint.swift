#if DEBUG || PLANTED_BUGS
    import EtcdBase

    extension RaftNode {
        /// What tells two nodes apart whose output is taken, besides their entries and their writes under way. Shipped programs do not contain it.
        /// `FingerprintTests` lists the properties that are left out, with the reasons.
        package func describeState(numbers: ([UInt64]) -> Void, flags: ([Bool]) -> Void, value: (Any?) -> Void) {
            numbers([term, lastFencedTerm, hardStateWritten.term, log.base.term].map(\.rawValue))
            numbers([vote, leader, transferee, newcomer, membership.uncounted, contact.unreachable].map(\.rawValue))
            numbers([pendingChange, lastFence, heldByAll, hardStateWritten.commit].map(\.rawValue))
            numbers([log.base.index, log.committed, log.applied, log.durable, log.snapshotInstalling ?? .zero].map(\.rawValue))
            numbers([Int(role.rawValue), electionElapsed, readTicks, refusalsInTick, contact.unansweredTicks].map { UInt64(truncatingIfNeeded: $0) })
            flags([retained != nil, mayNotLead, membership.autoLeave, contact.isToldByHeartbeats, contact.lacksEntries])
            for peer in membership.members {
                numbers([peer.id.rawValue, UInt64(peer.ballot.rawValue)])
                flags([peer.isVoter, peer.isOutgoing, peer.isLearner, peer.isLearnerNext])
                // A new leader resets the rest.
                guard isLeader else { continue }
                numbers([peer.match, peer.confirmedMatch, peer.next, peer.pendingSnapshot, peer.commitSent].map(\.rawValue))
                numbers([UInt64(peer.state.rawValue), UInt64(peer.silentTicks), peer.readAcknowledged])
                flags([peer.isProbeSent, peer.isLargeProbeSent, peer.isRecentlyActive, peer.confirmsReads, peer.needsAppend])
            }
            for part in [takeover, succession, difference, offered, reads, held.isEmpty ? nil : held] as [Any?] { value(part) }
        }
    }
#endif
