import EtcdBase
import EtcdSystem
import Histories
import MemberFlags
import Membership
import Service
import Startup

/// How a member without data joins a cluster in which nobody has announced it (`--join`): it asks the members to add it, as a learner.
/// So a pod of Kubernetes that is new, or has lost its volume, needs no operator.
///
/// Decides what has to change in the list of members, and whether there is a cluster at all. It keeps to these rules:
///
/// - An earlier member with this one's address has lost its data, its votes and what it acknowledged. It is removed, and this member gets
///   another id.
/// - The majority stays as it is until the learner is promoted. So any number of members may come at once: while the cluster has as many
///   learners as it may have, the next one waits.
/// - No answer is no proof that there is no cluster: after a power cut the others may only come later. A cluster is founded only if somebody
///   writes so to the founding file while this member waits, and by one member alone. A word that was there before may be a forgotten one.
///
/// An attempt that fails, or whose answer is lost, is made anew from the beginning: what it has left in the list has this member's address.
/// Start-up thread.
package struct SelfAnnouncement<Peers: RemotePeers> {
    let flags: EtcdConfiguration
    let cluster: EtcdConfiguration.RunningCluster
    let peers: Peers
    let version: Version
    let logger: Logger
    /// Another member has answered at the address of this one. So it has its data, also when it does not answer for a while: it may be restarted.
    var hasTwin = false
    /// What the founding file has said since before this member started.
    var earlierFoundingText: String
    /// Opens connections to the members at these client URLs.
    var connect: ([String]) throws(DiscoveryError) -> any MembershipCalls

    package init(
        flags: EtcdConfiguration, cluster: EtcdConfiguration.RunningCluster, peers: Peers, version: Version, logger: Logger,
        connect: @escaping ([String]) throws(DiscoveryError) -> any MembershipCalls
    ) {
        (self.flags, self.cluster, self.peers, self.version, self.logger, self.connect) = (flags, cluster, peers, version, logger, connect)
        earlierFoundingText = cluster.foundingText
    }

    package enum Outcome {
        case member(JoinPlace)
        case founder(InitialCluster)
    }

    /// Why this attempt has failed. A later one may succeed.
    struct Obstacle: Error, Equatable {
        var text: String
        init(_ text: String) { self.text = text }
    }

    mutating func attempt() throws(Obstacle) -> Outcome {
        try refuseTwin()
        var failures: [String] = []
        guard let running = try findCluster(&failures) else { return .founder(try founding(failures)) }
        let urls = running.members.filter { !$0.isLearner && !hasOwnAddress($0) }.flatMap(\.clientURLs)
        guard !urls.isEmpty else { throw Obstacle("no member of cluster \(running.id.hex) has announced an address for clients yet") }
        do {
            let calls = try connect(urls)
            defer { calls.close() }
            return .member(try enter(running.id, calls))
        } catch { throw Obstacle("\(error)") }
    }

    // MARK: Is there a cluster?

    /// What the members say. All are asked: two answers from different clusters mean that somebody has to decide.
    private func findCluster(_ failures: inout [String]) throws(Obstacle) -> RemoteCluster? {
        var found: (url: String, cluster: RemoteCluster)?
        var isRefused: Bool = false
        for url in otherURLs {
            let answer: RemoteCluster
            do throws(RemoteFailure) { answer = try RemoteCluster.ask(url, peers, flags.peerDialTimeout).get() } catch {
                failures.append("\(url): \(error)")
                isRefused = isRefused || error.isOfTLS
                continue
            }
            guard !answer.members.isEmpty else { throw Obstacle("\(url) has only just started and does not know its cluster yet") }
            if let found, found.cluster.id != answer.id {
                throw Obstacle(
                    "\(found.url) and \(url) belong to different clusters, \(found.cluster.id.hex) and \(answer.id.hex); stop the members of one of them"
                )
            }
            found = found ?? (url, answer)
        }
        guard found != nil || !isRefused else {
            throw Obstacle(
                "a member runs, but TLS fails\(RemoteCluster.explanation(failures)). Check --peer-trusted-ca-file, and that --peer-cert-file names "
                    + "this member's address")
        }
        return found?.cluster
    }

    private var otherURLs: [String] { cluster.peerURLs.map(\.text).filter { !ownURLs.contains($0) } }
    private var ownURLs: [String] { flags.advertisePeerURLs.map(\.text) }

    private func founding(_ failures: [String]) throws(Obstacle) -> InitialCluster {
        let advice = "no member answers\(RemoteCluster.explanation(failures)). If there has never been a cluster, "
        guard let file = cluster.foundingFile else { throw Obstacle(advice + "found one with a member that is started without --join") }
        guard let first = cluster.peerURLs.first, ownURLs.contains(first.text) else {
            throw Obstacle(advice + "the member with the first address of --join has to bootstrap it")
        }
        let text = cluster.foundingText
        guard text.split(whereSeparator: \.isWhitespace).first == "new" else { throw Obstacle(advice + "write the word new to \(file)") }
        guard text != earlierFoundingText else {
            throw Obstacle(
                advice
                    + "write \"new again\" to \(file): the word new has been there since before this member started, and may have been left there by "
                    + "mistake")
        }
        // Members that still have data of an earlier cluster with these addresses must not take this one for theirs.
        let token = flags.initialClusterToken + "-" + Incarnations.hex16(Entropy.number())
        logger.info("bootstrapping a cluster, as requested in the founding file", ["file": .string(file), "token": .string(token)])
        let me = MemberRecord(id: Identity.member(peerURLs: ownURLs.ordered(), token: token), name: flags.name, peerURLs: ownURLs.ordered())
        return InitialCluster([me], me: me)
    }

    /// Another process that serves this member's address is a member which has its data. This member does not listen there yet.
    private mutating func refuseTwin() throws(Obstacle) {
        for url in ownURLs {
            guard case .success = RemoteCluster.ask(url, peers, flags.peerDialTimeout) else { continue }
            hasTwin = true
            throw Obstacle(
                "another member answers at \(url), the address of this one: correct --initial-advertise-peer-urls, or stop the other member")
        }
    }

    // MARK: Changes of the members

    private func enter(_ id: ClusterID, _ calls: any MembershipCalls) throws -> JoinPlace {
        var running = RemoteCluster(try calls.list())
        guard running.id == id else {
            throw StartError("the members' addresses for clients lead to another cluster, \(running.id.hex), not \(id.hex)")
        }
        while let earlier = running.members.first(where: hasOwnAddress) {
            guard !hasTwin else {
                throw StartError(
                    "member \(earlier.id.hex) (\(earlier.name)) has this one's address, and has answered there lately: correct "
                        + "--initial-advertise-peer-urls. If its data is lost, start this member again, and it takes the other's place")
            }
            running = RemoteCluster(try calls.remove(earlier.id))
            logger.warn(
                "removed the earlier member with this address, whose data is lost",
                ["member-id": .string(earlier.id.hex), "name": .string(earlier.name), "was-learner": .bool(earlier.isLearner)])
        }
        if let twin = running.members.first(where: { $0.name == flags.name }) {
            throw StartError(
                "member \(twin.id.hex) at \(twin.peerURLs.joined(separator: ",")) is called \(flags.name) too: choose another --name. "
                    + "Only if that member is permanently lost, remove it (etcdctl member remove \(twin.id.hex)). \(Advice.keepData)")
        }
        let decision = JoinDecision(flags: flags, peers: peers, comparison: .asking(limit: .seconds(30)), version: version, logger: logger)
        try decision.check(running, besides: nil)
        let added = try calls.add(peerURLs: ownURLs)
        running = RemoteCluster(added.listing)
        guard let me = running[added.id] else { throw StartError("the cluster has added member \(added.id.hex) and does not list it") }
        logger.info("the cluster has added this member as a learner", ["local-member-id": .string(me.id.hex), "cluster-id": .string(id.hex)])
        return .init(me: me, clusterID: id, members: running.members)
    }

    private func hasOwnAddress(_ member: MemberRecord) -> Bool { member.peerURLs.contains { ownURLs.contains($0) } }
}

extension RemoteCluster {
    init(_ listing: MemberListing) {
        self.init(id: listing.clusterID, members: listing.members.map(MemberRecord.init).ordered { $0.id < $1.id })
    }
}
