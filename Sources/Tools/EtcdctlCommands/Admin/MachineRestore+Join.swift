import CommandLine
import EtcdBase
import EtcdSystem
import EtcdWire
import KeyTools
import MemberFlags
import Offline
import Restoration

/// `etcd-admin join` without a file: this machine follows a restore on another machine.
extension MachineRestore {
    func joinRestoredCluster() throws(ExitError) {
        guard let restored = try awaitRestoredCluster(), let place = restored.members.first(where: machine.isOwn) else {
            try offline { () throws(ToolError) in try replacement.markFinished() }
            return Terminal.print("\(machine.name) has already joined, and gets the restored data when it runs\n")
        }
        let state: Sitepb.MemberState? = machine.peers.states(at: [restored.url])[restored.url]
        let rebuild: Rebuild? = .init(at: restored.url, machine.peers, known: machine.knownURLs)
        let offered: StoredAmount? =
            rebuild?.offered
            ?? state.map {
                StoredAmount(revision: $0.descent?.ancestors.first?.sharedRevision ?? $0.revision, keys: $0.descent == nil ? nil : $0.keys)
            }
        let isConfirmed: Bool = try rebuild?.approve(own: nil, admin) ?? false
        try offline { () throws(ToolError) in
            try RejoiningData(replacement, name: machine.name).finish(memberID: place.id, clusterID: restored.cluster.rawValue)
        }
        try stop()
        // Only a stopped member shows the writes that it has stored and not applied.
        let own: StoredAmount? = StoredAmount(directory: machine.settings.dataDirectory)
        if let own, let offered { Terminal.error("\(machine.name) has \(own). The restored data has \(offered)\n") }
        if let rebuild, !isConfirmed, rebuild.replaced == current?.cluster { try rebuild.approve(own: own, admin) }
        try commit("\(machine.name) joins cluster \(restored.cluster.hex), and gets the restored data from \(restored.url.text)")
    }

    /// Nil if this member has its place in the restored cluster, but has not started there yet. The restored member may still be starting.
    private func awaitRestoredCluster() throws(ExitError) -> PeerSurvey.Answer? {
        let limit: Instant = Clock.now + admin.wait
        let others: [TransportURL] = machine.knownURLs.filter { !machine.member.peerURLs.contains($0) }
        var hasToldOfWait: Bool = false
        while true {
            let answers: [PeerSurvey.Answer] = machine.survey()
            let waiting: [PeerSurvey.Answer] = waitingClusters(in: answers)
            guard Set(waiting.map(\.cluster)).count < 2 else {
                throw .refusal(
                    "different restores are waiting at \(waiting.map(\.url.text).joined(separator: ", ")). "
                        + "First run join on the machine whose restore you do not want")
            }
            if let restored = waiting.first { return restored }
            if answers.contains(where: { $0.cluster == current?.cluster && awaitsThisMember($0) }) { return nil }
            if hasJoinedByItself(answers) { return nil }
            // A member that has only just started lists nobody yet.
            let silent: [String] = others.filter { url in !answers.contains { $0.url == url && !$0.members.isEmpty } }.map(\.text)
            guard !silent.isEmpty, Clock.now < limit else { throw .refusal(absenceOfRestore(answers)) }
            if !hasToldOfWait { Terminal.error("waiting for a restored member at \(silent.joined(separator: " or "))\n") }
            hasToldOfWait = true
            Waker().park(until: Clock.now + .milliseconds(250))
        }
    }

    /// A member without data takes its place in a restored cluster by itself if it runs (`--join-when-added`). Only `join` keeps a copy.
    private func hasJoinedByItself(_ answers: [PeerSurvey.Answer]) -> Bool {
        guard let current, machine.settings.joinsWhenAdded, replacement.directories.kept.isEmpty else { return false }
        let others: [PeerSurvey.Answer] = answers.filter { $0.cluster == current.cluster && !machine.member.peerURLs.contains($0.url) }
        guard let other = others.first(where: { $0.members.contains { $0.id == current.member.rawValue && $0.isRestored(in: current.cluster) } })
        else { return false }
        // Long after that restore, the user is more likely to have skipped a new one.
        return Clock.wallNanoseconds / 1_000_000_000 - (machine.peers.states(at: [other.url])[other.url]?.rewoundAt ?? 0) < 86_400
    }

    private func absenceOfRestore(_ answers: [PeerSurvey.Answer]) -> String {
        let lead: String = "no restored cluster is waiting for \(machine.name)"
        func size(of cluster: ClusterID?) -> Int { answers.count { $0.cluster == cluster } }
        if let other = answers.first(where: { size(of: $0.cluster) > max(1, size(of: current?.cluster)) }) {
            return "\(lead). If restore has run on this machine, run join on the others. To make \(machine.name) a member of cluster "
                + "\(other.cluster.hex) at \(other.url.text), run: restore-member \(machine.name)"
        }
        let state: String = current.map { ", which belongs to cluster \($0.cluster.hex)" } ?? ""
        let finding: String = machine.settings.credentials == nil ? ". If that machine was added later, list it in ETCD_INITIAL_CLUSTER here" : ""
        return "\(lead)\(state)\(machine.silenceNote). Unless it has already joined, run restore on another machine first, and start the member there"
            + finding
    }

    /// The answers from restored clusters other than this member's, in which this member is listed and has never run.
    func waitingClusters(in answers: [PeerSurvey.Answer]) -> [PeerSurvey.Answer] {
        answers.filter { $0.cluster != current?.cluster && awaitsThisMember($0) }
    }

    private func awaitsThisMember(_ answer: PeerSurvey.Answer) -> Bool {
        let isFromOtherMachine: Bool = !machine.member.peerURLs.contains(answer.url)
        guard isFromOtherMachine, let place = answer.members.first(where: machine.isOwn) else { return false }
        return place.isAwaited(in: answer.cluster)
    }
}
