import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire

/// Gets the members' hashes of one revision. This comes after the observation, which the work of hashing would disturb.
extension Examination {
    private static let attemptsMax = 4
    /// How often, for each member behind it, an address is asked.
    private static let callsPerMember = 3

    /// Asks again if a compaction came in between, and to confirm a difference.
    func compareHashes() {
        let diagnosis = Diagnosis(facts)
        // A learner of the official etcd refuses the call.
        let asked = diagnosis.answering.filter { $0.votes || $0.metrics?.isOurs == true && !diagnosis.failed.contains($0.id) }
        let current = asked.filter { !diagnosis.failed.contains($0.id) }
        for (position, member) in facts.members.enumerated() {
            let late = "no hash within \(patience.text)" + (facts.isForConsole ? "" : "; raise --command-timeout")
            let ofAsked = asked.count > 1 ? late : "no other member gives a hash"
            let isAsked = asked.contains { $0.id == member.id }
            facts.members[position].failures[.hash] =
                isAsked ? ofAsked : "a learner is compared only if it keeps up, and its metrics show that it runs etcd-swift"
        }
        guard asked.count > 1 else { return }
        let deadline = Clock.now + patience
        var revision = current.compactMap(\.status?.header?.revision).min() ?? 0
        var best = facts
        var hasDiffered = false
        for _ in 0..<Self.attemptsMax where Clock.now < deadline {
            let newest = askHashes(of: Set(asked.map(\.id)), at: revision, deadline: deadline)
            let hashes = facts.comparableHashes
            if hashes.count >= best.comparableHashes.count { best = facts }
            let differs = Set(hashes.values.map(\.value)).count > 1
            if current.allSatisfy({ hashes[$0.id] != nil }) {
                if !differs || hasDiffered { break }
                hasDiffered = true
            } else {
                // Revision 0 is each member's newest. It is never compacted, and the answers tell a revision for the next attempt.
                revision = revision == 0 ? newest ?? 0 : 0
            }
        }
        facts = best
    }

    /// Returns the highest revision that all who answered have.
    private func askHashes(of members: Set<UInt64>, at revision: Int64, deadline: Instant) -> Int64? {
        var open = 0
        var revisions: [Int64] = []
        var isOver = false
        func ask(_ address: SurveyAddress, callsLeft: Int) {
            let isNeeded = facts.members.contains { members.contains($0.id) && $0.hash == nil && survey.route(to: $0.id) === address }
            guard isNeeded, callsLeft > 0 else { return }
            open += 1
            survey.call(.hashKV, Etcdserverpb.HashKVRequest.with { $0.revision = revision }.encoded(), at: address) { [self] in
                let answer: Etcdserverpb.HashKVResponse? = response($0, to: .hash, at: address)
                open -= 1
                guard !isOver else { return }
                if let answer, let header = answer.header, let position = position(header, from: address) {
                    // Before 3.6, only the header tells which revision is the newest.
                    let hashed = revision != 0 ? revision : answer.hashRevision != 0 ? answer.hashRevision : header.revision
                    facts.members[position].hash = .init(revision: hashed, compactRevision: max(0, answer.compactRevision), value: answer.hash)
                    revisions.append(header.revision)
                }
                if address.members.count > 1 { ask(address, callsLeft: callsLeft - 1) }
            }
        }
        for position in facts.members.indices { facts.members[position].hash = nil }
        for address in survey.addresses { ask(address, callsLeft: address.members.count * Self.callsPerMember) }
        survey.wait(until: deadline) { open == 0 }
        isOver = true
        return revisions.min()
    }
}
