import EtcdBase
import EtcdSystem
import MemberFlags
import Membership
import Service
import Startup

/// How a member without data finds its place in a running cluster (`--initial-cluster-state existing`; formats.md §9, §10).
///
/// Decides the member's id, the cluster's id and whether the member may join, before anything is written. Start-up thread.
package struct JoinDecision<Peers: RemotePeers> {
    let flags: EtcdConfiguration
    let peers: Peers
    let comparison: PeerURLComparison
    let version: Version
    let logger: Logger
    private let timeout = Interval.seconds(10)

    package init(flags: EtcdConfiguration, peers: Peers, comparison: PeerURLComparison, version: Version, logger: Logger) {
        (self.flags, self.peers, self.comparison, self.version, self.logger) = (flags, peers, comparison, version, logger)
    }

    package func place(in local: InitialCluster) throws(StartError) -> JoinPlace {
        let cluster: RemoteCluster
        do throws(StartError) {
            cluster = try RemoteCluster.fetch(
                from: urlsToAsk(local), expecting: local.members.count, through: peers, timeout: timeout, logger: logger)
        } catch {
            throw StartError("cannot fetch cluster info from peer urls: \(error.description)")
        }
        let me = try match(local, with: cluster)
        if !me.clientURLs.isEmpty, let twin = RemoteCluster.twin(at: me.peerURLs, peers) {
            throw StartError("member \(me.id.hex) (\"\(me.name)\") has already been bootstrapped: \(twin)")
        }
        try check(cluster, besides: me.id)
        return JoinPlace(me: me, clusterID: cluster.id, members: cluster.members)
    }

    /// If another member has this member's name, the list has that member's address under the same name.
    private func urlsToAsk(_ local: InitialCluster) -> [String] {
        let advertised: [String] = flags.advertisePeerURLs.map(\.text)
        let hasOwnAddress: Bool = local.me.peerURLs.contains(where: advertised.contains)
        return local.otherURLs + local.me.peerURLs.filter { hasOwnAddress && !advertised.contains($0) }
    }

    /// Whether a member of this release may join, which is `me` if it is listed already.
    func check(_ cluster: RemoteCluster, besides me: MemberID?) throws(StartError) {
        try checkVersions(cluster, me)
        try checkLearners(cluster)
    }

    /// Pairs the listed members with the running cluster's by their addresses. Returns this member.
    ///
    /// Equal texts are paired first. What a name resolves to may be outdated, and is then often the address of another member.
    private func match(_ local: InitialCluster, with cluster: RemoteCluster) throws(StartError) -> MemberRecord {
        let listed = cluster.members.map { "\($0.id.hex) \($0.peerURLs.joined(separator: ","))" }.joined(separator: "; ")
        let correction: String = correction(for: cluster)
        guard cluster.members.count == local.members.count else {
            let advice: String =
                correction.isEmpty ? "; add this member first (etcdctl member add) and use the --initial-cluster that it prints" : correction
            throw StartError(
                "error validating peerURLs: member count is unequal: --initial-cluster has \(local.members.count) members, the cluster "
                    + "\(cluster.id.hex) has \(cluster.members.count) (\(listed))\(advice)")
        }
        var rest = local.members
        var me: MemberRecord?
        var unmatched: [MemberRecord] = []
        for existing in cluster.members {
            guard let position = rest.firstIndex(where: { $0.peerURLs == urls(existing.peerURLs).map(\.text).ordered() }) else {
                unmatched.append(existing)
                continue
            }
            if rest.remove(at: position).name == flags.name { me = existing }
        }
        for existing in unmatched {
            var reason = ""
            let position = rest.firstIndex { candidate in
                guard let difference = comparison.difference(urls(existing.peerURLs), urls(candidate.peerURLs)) else { return true }
                reason = difference
                return false
            }
            guard let position else {
                throw StartError(
                    "error validating peerURLs: PeerURLs: no match found for existing member (\(existing.id.hex), "
                        + "[\(existing.peerURLs.joined(separator: " "))]), last resolver error (\(reason)); --initial-cluster must have the "
                        + "same peer URLs as the cluster (\(listed))\(correction)")
            }
            let candidate = rest.remove(at: position)
            guard candidate.name == flags.name else { continue }
            guard existing.clientURLs.isEmpty else {
                throw StartError(
                    "error validating peerURLs: \(candidate.peerURLs.joined(separator: ",")), the address of this member, resolves to that of member "
                        + "\(existing.id.hex) (\"\(existing.name)\"), which has run before. Check the name's DNS record, and start with exactly the "
                        + "URL that was given to etcdctl member add (\(listed))")
            }
            me = existing
        }
        guard let me else { preconditionFailure("equal numbers of members were paired") }
        return me
    }

    /// The flags with which this member can join, if the cluster has added it. Otherwise empty.
    private func correction(for cluster: RemoteCluster) -> String {
        let own: [String] = flags.advertisePeerURLs.map(\.text).ordered()
        guard let me = cluster.members.first(where: { !$0.isStarted && urls($0.peerURLs).map(\.text).ordered() == own }) else { return "" }
        let isNameTaken: Bool = cluster.members.contains { $0.name == flags.name }
        let ownName: String = isNameTaken ? "\(flags.name)-\(me.id.hex.prefix(4))" : flags.name
        let entries: [String] = cluster.members.flatMap { member in
            let isNameUnique: Bool = !member.name.isEmpty && cluster.members.count(where: { $0.name == member.name }) == 1
            let name: String = member.id == me.id ? ownName : isNameUnique ? member.name : member.id.hex
            return member.peerURLs.map { "\(name)=\($0)" }
        }
        let cause: String = isNameTaken ? "another member has its name" : "its list of the members is out of date"
        let naming: String = isNameTaken ? "--name=\(ownName) " : ""
        return ". This member was added, but \(cause): start it with \(naming)--initial-cluster=\(entries.joined(separator: ","))"
    }

    private func urls(_ texts: [String]) -> [TransportURL] { texts.compactMap { try? TransportURL($0) } }

    /// At least one good answer is needed, and none may be out of range.
    private func checkVersions(_ cluster: RemoteCluster, _ me: MemberID?) throws(StartError) {
        let range = allowedVersions(isDowngrading: isDowngradeEnabled(cluster, me))
        var good = 0
        var failures: [String] = []
        for member in cluster.members where member.id != me {
            guard let found = versions(of: member, failures: &failures) else { continue }
            guard let version = Version(found.cluster) else {
                logger.warn(
                    "failed to parse cluster version of remote member",
                    ["remote-member-id": .string(member.id.hex), "remote-member-cluster-version": .string(found.cluster)])
                failures.append("member \(member.id.hex) has the cluster version \"\(found.cluster)\"")
                continue
            }
            guard range.contains(version) else {
                throw StartError(
                    "incompatible with current running cluster: member \(member.id.hex) has cluster version \(version), which is too "
                        + "\(version < range.lowerBound ? "low" : "high"): this release joins clusters from \(range.lowerBound) to "
                        + "\(range.upperBound)")
            }
            good += 1
        }
        guard good > 0 else {
            throw StartError(
                "incompatible with current running cluster: no member reported a usable cluster version\(RemoteCluster.explanation(failures)); are "
                    + "the peers reachable, and does the cluster have a leader?")
        }
    }

    private func allowedVersions(isDowngrading: Bool) -> ClosedRange<Version> {
        let own = version.minorRelease
        let above = Version(own.major, own.minor + 1)
        return isDowngrading ? above...above : ClusterVersions.minimum...ClusterVersions.newestJoined(by: own)
    }

    private func versions(of member: MemberRecord, failures: inout [String]) -> RemoteVersion? {
        for url in member.peerURLs {
            let reason: String
            switch peers.get("/version", at: url, timeout: timeout) {
            case .failure(let failure): reason = failure.description
            case .success(let answer):
                if answer.status == 200, let versions = try? RemoteVersion(json: answer.body.span) { return versions }
                reason = "no version in the answer with HTTP status \(answer.status)"
            }
            logger.warn(
                "failed to get version of remote member",
                ["remote-member-id": .string(member.id.hex), "address": .string(url + "/version"), "error": .string(reason)])
            failures.append("\(url): \(reason)")
        }
        return nil
    }

    /// The first answer counts. Releases before 3.5 have none.
    private func isDowngradeEnabled(_ cluster: RemoteCluster, _ me: MemberID?) -> Bool {
        for member in cluster.members where member.id != me {
            for url in member.peerURLs {
                guard case .success(let answer) = peers.get("/downgrade/enabled", at: url, timeout: timeout), answer.status == 200 else {
                    continue
                }
                return answer.body.string == "true"
            }
        }
        return false
    }

    private func checkLearners(_ cluster: RemoteCluster) throws(StartError) {
        let learners = cluster.members.filter(\.isLearner).count
        guard learners - (cluster.members.contains { !$0.site.isEmpty } ? Membership.standbysMax : 0) <= flags.maxLearners else {
            throw StartError("cannot join: \(learners) learners are in the cluster, more than --max-learners=\(flags.maxLearners)")
        }
    }
}
