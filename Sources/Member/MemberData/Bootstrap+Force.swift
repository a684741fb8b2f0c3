import DataFiles
import EtcdBase
import EtcdSystem
import EtcdWire
import Histories
import Joining
import MemberFlags
import Membership
import Replica
import Startup
import StateMachine
import Storage

/// `--force-new-cluster`: whether it takes effect, which is decided before any file changes, and what it then writes.
extension Bootstrap {
    /// Returns whether the flag takes effect.
    mutating func checkForce(_ memory: Sitepb.Memory, _ directory: DataDirectory) throws -> Bool {
        // The start reports a log that cannot be read.
        guard let found = try? FoundLog(directory.paths.inspectLog()) else { return true }
        let check = ForceCheck(found, memory, origin: try storedOrigin(directory), flags, directory)
        let obstacle = try start.waiting(for: .formerPeers) {
            try check.obstacle(probe, isFlagLeftOver: wasForcedLast(memory), patience: replicaConfiguration.patience)
        }
        guard let obstacle else {
            replicaConfiguration.listeningTime = .zero
            forcesCopy = check.isAtOtherAddress || SyncedEnd.isCopy(in: directory.log)
            return true
        }
        logger.warn(
            "--force-new-cluster is ignored, because \(Self.text(obstacle)). Nothing was changed, and this member starts as an ordinary member. "
                + "Next time, start it without --force-new-cluster: the setting takes effect again at a start that finds no majority")
        if !wasForcedLast(memory) { try noteFlag(wasRefused: true, memory, directory) }
        return false
    }

    func noteAbsenceOfFlag(_ memory: Sitepb.Memory, _ directory: DataDirectory) throws {
        if !flags.forceNewCluster, wasForcedLast(memory) { try noteFlag(wasRefused: false, memory, directory) }
    }

    /// A copy at another address is forced for the first time.
    private func wasForcedLast(_ memory: Sitepb.Memory) -> Bool { memory.forcedAt == flags.advertisePeerURLs.map(\.text) }

    private static func text(_ obstacle: Verdict.ForceObstacle) -> String {
        switch obstacle {
        case .peerWasRecovered(let peer): "member \(peer.hex) has already been forced or restored, and is running"
        case .peerHasFlag(let peer): "member \(peer.hex) is starting with the same setting"
        case .flagIsLeftOver: "it was also set at the previous start, and the cluster has a majority"
        case .dataIsStale: "it was refused before, and this member has been fenced since. One start without the setting enables it again"
        case .majorityRuns(let peer): "a majority of the cluster is running, including member \(peer.hex)"
        }
    }

    /// Records that the flag was refused, or that it is no longer set.
    private func noteFlag(wasRefused: Bool, _ memory: Sitepb.Memory, _ directory: DataDirectory) throws(FileError) {
        var memory: Sitepb.Memory = memory
        memory.forcedAt = wasRefused ? flags.advertisePeerURLs.map(\.text) : []
        memory.forceWasRefused = wasRefused
        // On a full disk the next start tries again.
        do throws(FileError) { try directory.write(memory) } catch { guard error.isDiskFull else { throw error } }
    }

    /// Begins a provisional history, and returns its origin. After a crash between two of the writes, it is still provisional, or has not begun.
    func force(
        _ found: inout FoundLog, _ wal: inout WALWriter, _ database: borrowing Backend, after former: Origin?, _ directory: DataDirectory
    ) throws -> Origin {
        // This reads all of the database. What is forced stays in the log, so that it has to be readable before.
        let origin: Origin = try forcedOrigin(of: database, after: former)
        var memory: Sitepb.Memory = try siteMemory(directory)
        if memory.shutOut, let revision = memory.takeovers.last?.revision {
            logger.warn(
                "this member was shut out, and clients of the other site have seen later revisions than it has; restart them",
                ["revision-of-takeover": .int(revision)])
        }
        var descent: Descent = memory.descent(of: former).child
        descent.begin(origin, number: Entropy.number(), after: max(found.state.term, found.entries.last?.term ?? .zero))
        descent.forcedOnCopy = forcesCopy
        descent.forcedAfterShutOut = memory.shutOut
        descent.forcedAfterRefusal = memory.forceWasRefused
        memory.forcedOut = memory.provisionallyRemoved(former).union(found.members.map(\.id)).map(\.rawValue).ordered()
        memory.descent = descent
        try directory.write(memory)
        try directory.write(origin: origin.text)
        logger.info("this member begins a cluster with its own data", ["generation": .uint(descent.generation)])
        try forceLog(&found, &wal, removed: (try? Membership(clusterID: found.clusterID, from: database).removed) ?? [])
        // A forced cluster owes nothing to another history.
        var cleared = Sitepb.Memory()
        cleared.descent = descent
        cleared.forcedOut = memory.forcedOut
        cleared.forcedAt = flags.advertisePeerURLs.map(\.text)
        try directory.write(cleared)
        return origin
    }

    private func forceLog(_ found: inout FoundLog, _ wal: inout WALWriter, removed: Set<MemberID>) throws {
        let forced = try ForcedCluster(
            found.memberID, peerURLs: flags.advertisePeerURLs.map(\.text), configuration: found.snapshot?.configuration,
            base: found.base.index, entries: found.entries, state: found.state, removed: removed, spareID: MemberID(Entropy.number() | 1),
            raisesRevision: flags.forceRaisesRevision)
        found.entries += forced.added
        found.state = forced.state
        if forced.me == found.memberID {
            try wal.save(forced.added, forced.state, sync: true)
        } else {
            logger.warn(
                "this member had been removed from its cluster, and bootstraps the new cluster with a different member ID",
                ["former-member-id": .string(found.memberID.hex), "local-member-id": .string(forced.me.hex)])
            found.memberID = forced.me
            try wal.rewrite(
                as: WALMetadata(memberID: forced.me, clusterID: found.clusterID), after: found.snapshot?.record ?? WALSnapshot(),
                entries: found.entries, forced.state)
        }
        logger.info(
            "forcing restart member",
            [
                "cluster-id": .string(found.clusterID.hex), "local-member-id": .string(found.memberID.hex),
                "commit-index": .uint(found.state.commit.rawValue), "removed-and-added": .int(Int64(forced.added.count)),
            ])
    }
}
