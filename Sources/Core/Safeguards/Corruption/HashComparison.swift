import EtcdBase

/// Finds out from the members' hashes whose data is damaged (etcd's corruption checks).
package enum HashComparison {
    package struct Answer: Sendable, Equatable {
        package var member: MemberID
        /// Nil if the member did not answer or does not have the revision.
        package var report: HashReport?

        package init(member: MemberID, report: HashReport?) {
            self.member = member
            self.report = report
        }
    }

    /// Members for which the alarm has to be raised. Zero means that it is not clear whose data is damaged.
    package struct Verdict: Sendable, Equatable {
        package var corrupt: [MemberID]
        /// Every member was compared.
        package var isComplete: Bool

        package init(corrupt: [MemberID], isComplete: Bool) {
            self.corrupt = corrupt
            self.isComplete = isComplete
        }
    }

    /// The check before a member serves clients: counts the members with other data at the same revision.
    package static func mismatches(own: HashReport, _ answers: [Answer]) -> [MemberID] {
        answers.compactMap { answer in
            guard let report = answer.report, report.compactRevision == own.compactRevision, report.hash != own.hash else { return nil }
            return answer.member
        }
    }

    /// The leader's periodic check. `own` is the leader's hash before the other members answered. `again` is its hash after that, when it
    /// had applied all entries that it then knew to be committed. If nothing was written in between, both cover the same data. Returns
    /// one member at most, as etcd does.
    package static func periodic(leader: MemberID, own: HashReport, again: HashReport, _ answers: [Answer]) -> Verdict {
        let checked = answers.filter { $0.report != nil }
        let isSameData = again.hashRevision == own.hashRevision && again.compactRevision == own.compactRevision
        if isSameData, again.hash != own.hash { return Verdict(corrupt: [leader], isComplete: checked.count == answers.count) }
        for answer in checked {
            guard let report = answer.report else { continue }
            let isAhead = report.revision > again.hashRevision || report.compactRevision > again.compactRevision
            let differs = report.compactRevision == own.compactRevision && report.hash != own.hash
            if isAhead || differs { return Verdict(corrupt: [answer.member], isComplete: checked.count == answers.count) }
        }
        return Verdict(corrupt: [], isComplete: checked.count == answers.count)
    }

    /// Compares the hashes of one compaction. If a majority agrees, the others are damaged. Otherwise it is not clear which are.
    package static func compaction(leader: MemberID, own: HashReport, _ answers: [Answer]) -> Verdict {
        var holders: [UInt32: [MemberID]] = [own.hash: [leader]]
        var compared = 0
        for answer in answers {
            guard let report = answer.report, report.compactRevision == own.compactRevision else { continue }
            compared += 1
            holders[report.hash, default: []].append(answer.member)
        }
        let isComplete = compared == answers.count
        guard holders.count > 1 else { return Verdict(corrupt: [], isComplete: isComplete) }
        let quorum = (answers.count + 1) / 2 + 1
        guard let right = holders.first(where: { $0.value.count >= quorum })?.key else {
            return Verdict(corrupt: [.zero], isComplete: isComplete)
        }
        return Verdict(corrupt: holders.filter { $0.key != right }.flatMap(\.value).ordered(), isComplete: isComplete)
    }
}
