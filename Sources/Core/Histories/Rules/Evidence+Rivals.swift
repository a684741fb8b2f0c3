import EtcdBase
import EtcdWire

/// How an operator overrules `HistoryRule`: the rules do not get to see the histories against which `etcdctl cluster keep` has decided.
extension Evidence {
    /// The other histories with which this member is in contact.
    package var rivals: [Sitepb.Rival] {
        let others: [Meeting] = (answers + callers).filter(\.dial.showsOtherHistory) + successors
        return others.map { meeting in
            var rival = Sitepb.Rival()
            rival.fingerprint = own.mark(ofRival: meeting.peer)
            rival.voterMark = own.voterMark(ofRival: meeting.peer)
            rival.address = meeting.encounter.address.map { String($0.prefix(200)) } ?? "member \(meeting.peer.id.hex)"
            rival.hasTakenOver = meeting.peer.hasTakenOver(from: own)
            rival.requiresLogin = meeting.peer.requiresLogin
            return rival
        }
    }

    func isOverruled(_ meeting: Meeting) -> Bool {
        meeting.dial.showsOtherHistory && own.marks(fitting: meeting.peer).contains(where: standing.overruledRivals.contains)
    }

    /// The input of the rules. Split brain is still reported from the full evidence.
    var withoutOverruledRivals: Evidence {
        guard !standing.overruledRivals.isEmpty else { return self }
        func isHeard(_ meeting: Meeting) -> Bool { !isOverruled(meeting) || meeting.peer.hasTakenOver(from: own) }
        return Evidence(
            standing: standing, callers: callers.filter(isHeard), answers: answers.filter(isHeard), lastAnswers: lastAnswers,
            contradictions: contradictions, isJoiningServingPeers: isJoiningServingPeers,
            successors: successors.filter { !standing.overruledRivals.contains($0.peer.fingerprint) })
    }

    /// What the rules would decide if the operator kept this member's data against `rivals`.
    package func verdict(overruling rivals: [UInt64]) -> Verdict {
        var kept: Evidence = self
        kept.standing.overruledRivals += rivals
        kept.standing.supersededAt = nil
        kept.standing.history.isFenced = false
        return HistoryRule.decide(kept)
    }
}

/// Clones, old disk images and empty starts of one cluster share a fingerprint, and so do the members that the kept side adds later. Such a rival is
/// therefore known by one of its voters. Otherwise an image of the kept member would overrule the cluster that has grown from it.
extension MemberHistory {
    /// What this member stores to recognize the peer's history.
    fileprivate func mark(ofRival peer: MemberHistory) -> UInt64 {
        guard peer.fingerprint == fingerprint, let voter = peer.voters.subtracting(voters).min() else { return peer.fingerprint }
        return fingerprint ^ voter.rawValue
    }

    /// Upstream members tell no fingerprint, so only a voter connects them with the other members of their history. The mark is inverted if it is
    /// meant for upstream members, because two restores with different fingerprints may have the same voters.
    fileprivate func voterMark(ofRival peer: MemberHistory) -> UInt64 {
        // An upstream member lists its voters only when it has been asked.
        guard let voter = (peer.voters.isEmpty ? [peer.id] : peer.voters).subtracting(voters).min() else { return 0 }
        return peer.program == .upstream ? voter.rawValue : ~voter.rawValue
    }

    /// The marks that this member may have stored for the peer's history, which may have removed the voter since.
    package func marks(fitting peer: MemberHistory) -> [UInt64] {
        let formerVoters: Set<MemberID> = (peer.removed ?? []).filter { !lists($0) && !hasRemoved($0) }
        let ids: [UInt64] = peer.voters.union(formerVoters).map(\.rawValue)
        let marks: [UInt64] = [peer.fingerprint] + (peer.fingerprint == fingerprint ? ids.map { fingerprint ^ $0 } : [])
        if peer.program == .upstream { return marks + ids.map { ~$0 } }
        // A recovery may have been made with the same voters after the operator's choice.
        return !peer.isRecovery || isLater(than: peer) ? marks + ids : marks
    }
}

extension [Sitepb.Rival] {
    /// Anybody can dial under any fingerprint.
    package static var storedMax: Int { 16 }

    /// What a member stores when the operator overrules these rivals.
    package var marks: [UInt64] { Set(map(\.fingerprint) + map(\.voterMark).filter { $0 != 0 }).ordered() }

    /// Adds the rivals that are not listed yet, and drops the oldest ones if there are too many.
    package func adding(_ found: [Sitepb.Rival]) -> [Sitepb.Rival] {
        var all: [Sitepb.Rival] = self
        for rival in found.prefix(Self.storedMax) where !all.contains(rival) { all.append(rival) }
        return all.suffix(Self.storedMax)
    }

    package var addresses: String { Set(map(\.address)).ordered().joined(separator: ", ") }
}
