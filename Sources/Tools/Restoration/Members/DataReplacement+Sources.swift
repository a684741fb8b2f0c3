import CommandLine
import DataFiles
import EtcdBase
import EtcdSystem
import EtcdWire
import Histories
import MemberFlags
import Membership
import Offline
import StateMachine

/// Where the new data of a whole cluster comes from.
extension DataReplacement {
    /// Builds a new cluster with the data of a snapshot. Members that are in neither list get no data, and those on other machines get it
    /// from the leader. A `revisionBump` also marks all earlier revisions as compacted. Without a token, the members get a `RestoredIdentity`.
    /// `replaces`: the members of that cluster are fenced when they meet the new one. Nothing is built unless `isApproved` returns true.
    package func prepare(
        snapshot: String, voters: [EtcdConfiguration.Member], learners: [EtcdConfiguration.Member], token given: String?, revisionBump: UInt64,
        replacedRevision: Int64, skipsHashCheck: Bool, identityPath: String?, takesUncommitted: Bool, replaces: ClusterID? = nil,
        isApproved: (DataSummary?) -> Bool = { _ in true }
    ) throws(ToolError) {
        // A restore begins another history. By the id, backups and members of the earlier one are kept apart from it.
        let clusterID = ClusterID(Entropy.number())
        let token: String = given ?? RestoredIdentity.token(of: clusterID)
        let founders = (voters + learners).map { member in
            let urls = member.peerURLs.map(\.text).ordered()
            let isLearner = learners.contains { $0.name == member.name }
            return MemberRecord(id: Identity.member(peerURLs: urls, token: token), name: member.name, peerURLs: urls, isLearner: isLearner)
        }
        guard Set(founders.map(\.id)).count == founders.count else { throw ToolError("two members have the same peer URLs: give each its own") }
        let source = try OpenedDatabase(
            StoredFiles(snapshot: snapshot, logFlag: nil, takesUncommitted: takesUncommitted), identityPath: identityPath,
            scratch: names.first.map { Files.directory(of: staging($0)) })
        let summary: DataSummary? = directories.announce(source)
        if summary?.hasNeverServed == true, directories.contains(directory: snapshot) {
            throw ToolError("\(snapshot) has never had the cluster's data. Nothing was changed. Restore from a member that has its data, or a backup")
        }
        guard isApproved(summary) else { return }
        for founder in founders where names.contains(founder.name) {
            var restore = SnapshotRestore(
                snapshot: snapshot, name: founder.name, dataDirectory: staging(founder.name), walDirectory: nil,
                founders: founders.ordered { $0.id < $1.id }, token: token, skipsHashCheck: skipsHashCheck, revisionBump: revisionBump,
                marksCompacted: revisionBump > 0, logger: Logger(level: .error), chosenClusterID: clusterID)
            restore.replacedRevision = replacedRevision
            restore.bboltPurpose = try RestoredCheckpoint.purpose()
            try restore.run(from: source) { _, _ in }
            guard let replaces else { continue }
            try noteSuccession(of: founder.name, after: replaces, memberRevision: directories.contains(directory: snapshot) ? summary?.revision : nil)
        }
        source.findings.tell()
    }

    /// A machine may have been switched off during several restores.
    private func noteSuccession(of name: String, after cluster: ClusterID, memberRevision: Int64?) throws(ToolError) {
        let built: String = DataPaths(staging(name)).member
        var descent: Descent = DataDirectory.descent(inMember: built) ?? Descent().child
        let earlier: [UInt64] = DataDirectory.descent(inMember: directories.paths(name).member)?.replacedClusters ?? []
        descent.replacedClusters = [cluster.rawValue] + earlier.prefix(7)
        descent.memberRevision = memberRevision ?? 0
        try reported { try DataDirectory.write(descent, inMember: built) }
    }

    /// Builds an empty cluster whose only member is `member`.
    package func prepare(founding member: EtcdConfiguration.Member) throws(ToolError) {
        let urls: [String] = member.peerURLs.map(\.text)
        let founder = MemberRecord(id: Identity.member(peerURLs: urls, token: "founded-\(Entropy.number())"), name: member.name, peerURLs: urls)
        let log: FoundLog = .init(founders: [founder], me: founder.id)
        try RejoiningData(self, name: member.name).finish(
            memberID: founder.id.rawValue, clusterID: log.clusterID.rawValue, entries: log.entries, state: log.state)
    }

    /// Copies what an earlier restore of the whole cluster has kept. That stays where it is.
    package func prepare(kept: String, founders: [String]) throws(ToolError) {
        let members = try directories.members(keepingData: kept)
        if let missing = founders.first(where: { !members.contains($0) }) {
            throw ToolError(
                "\(kept) has the data of \(members.joined(separator: ", ")), and not of \(missing): only what was kept of a whole cluster can be "
                    + "put back")
        }
        StandardStreams.errorLine("\(kept) has \(directories.describe(kept: kept))")
        for name in members {
            let (source, target) = (directories.keptData(name, kept), DataPaths(staging(name)).member)
            try reported {
                guard try Files.kind(source) != nil else { return }
                // The copy begins another history than the original may have had since. So it gets other numbers (`BoltOrigin`).
                try Self.copyTree(source, to: target, without: ["incarnation", "incarnations"])
                // Clients have seen later revisions than these.
                let copy = DataPaths(member: target)
                guard var origin = try copy.readOrigin().flatMap({ Origin(text: $0) }) else { return }
                origin.rewoundAt = Clock.wallNanoseconds / 1_000_000_000
                try Files.replace(copy.originFile, with: Bytes(origin.text + "\n"))
            }
        }
    }

    /// Has `commit` move a kept copy into place. Members on other machines then find the very data directory that they know, and the copy
    /// cannot be put back a second time, when it would lack what the member has acknowledged since.
    package func prepare(moving kept: String) throws(ToolError) {
        _ = try directories.members(keepingData: kept)
        StandardStreams.errorLine("\(kept) has \(directories.describe(kept: kept))")
        movedCopy = kept
    }

    /// To be called after `stopMembers`, for the one member of a machine. The members that still have the data which is put aside must not fence
    /// the copy. That is safe, because the two clusters cannot both have a majority of the same machines.
    package func overruleCurrentData(inKept kept: String) throws(ToolError) {
        let (current, copy): (String, String) = (directories.paths(names[0]).member, directories.keptData(names[0], kept))
        guard let descent = DataDirectory.descent(inMember: current), let cluster = directories.owner(ofKeptLog: names[0], kept)?.cluster,
            descent.replacedClusters.contains(cluster.rawValue)
        else { return }
        try reported {
            try DataDirectory.overrule(descent.origin ^ descent.number, inMember: copy)
            try directories.owner?.takeTree(copy)
        }
    }

    static func copyTree(_ source: String, to target: String, without: Set<String> = []) throws {
        guard try Files.kind(source) == .directory else { return try Files.copy(source, to: target) }
        try Files.makeDirectory(target)
        for name in try Files.list(source) where !without.contains(name) {
            try copyTree("\(source)/\(name)", to: "\(target)/\(name)", without: without)
        }
        try Files.syncDirectory(target)
    }

}
