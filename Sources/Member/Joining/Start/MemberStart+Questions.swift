import CommandLine
import EtcdBase
import EtcdHTTP
import EtcdSystem
import MemberFlags
import Membership
import Peer
import Service
import Startup

/// Finds the answers to the questions of `StartRule`.
extension MemberStart {
    func ask(_ question: StartQuestion, on loop: EventLoop) throws {
        switch question {
        case .addition: try askWhetherAdded(on: loop)
        case .whetherAwaited: facts.isAwaited = awaitingCluster != nil
        case .initialCluster: facts.initialCluster = try findInitialCluster()
        case .founders(let cluster): try askFounders(of: cluster, on: loop)
        case .place(let cluster):
            let comparison = PeerURLComparison.asking(limit: .seconds(30))
            facts.place = try JoinDecision(flags: flags, peers: peers, comparison: comparison, version: Release.etcdVersion, logger: logger)
                .place(in: cluster)
        case .announcement: try announce()
        }
    }

    /// The cluster that this member joins, if it lists a member at this address that has never started.
    package var awaitingCluster: RemoteCluster? {
        guard rule.joinsByList, let listed = try? InitialCluster(listedMembers, token: flags.initialClusterToken, name: flags.name),
            let cluster = try? RemoteCluster.fetch(from: listed.otherURLs, through: peers, timeout: flags.peerDialTimeout, logger: nil)
        else { return nil }
        return cluster.members.contains { !$0.isStarted && $0.peerURLs.contains(where: listed.me.peerURLs.contains) } ? cluster : nil
    }

    /// After an addition, the members may have changed since the settings were written.
    private var listedMembers: [EtcdConfiguration.Member] {
        guard let members = rule.membersAfterAddition else { return flags.initialCluster }
        let others = members.filter { !rule.isOwn($0) }.map { member in
            EtcdConfiguration.Member(name: member.id.hex, peerURLs: member.peerURLs.compactMap { try? TransportURL($0) })
        }
        return others + [EtcdConfiguration.Member(name: flags.name, peerURLs: flags.advertisePeerURLs)]
    }

    private func findInitialCluster() throws -> InitialCluster {
        var found = (members: listedMembers, token: flags.initialClusterToken)
        if flags.discovery != nil {
            let search = FounderSearch(flags: flags, logger: logger) { [self] in try? show(.discovery(progress: $0)) }
            // A repeated search keeps the reason for which it is repeated.
            if facts.lastWait == nil { search.report("no answer yet") }
            found = try server().interruptible(search.run)
        }
        do throws(UsageError) {
            if flags.discovery == nil, !rule.joinsByList { try flags.checkBootstrap() } else { try flags.checkJoin(among: found.members) }
        } catch { throw StartError(error.message) }
        return try InitialCluster(found.members, token: found.token, name: flags.name)
    }

    private func askWhetherAdded(on loop: EventLoop) throws {
        let urls = flags.initialCluster.filter { $0.name != flags.name }.flatMap(\.peerURLs)
        let answers = try listings(at: urls, on: loop)
        facts.additionAnswers = answers
        guard !hasNamedProxy, answers.allSatisfy(\.members.isEmpty), case .wait = rule.next,
            let note = urls.compactMap({ client?.context.proxyNote(for: $0) }).first(where: { !$0.isEmpty })
        else { return }
        logger.warn("no other member answers" + note)
        hasNamedProxy = true
    }

    /// The other initial members ask the same question, so this member answers it meanwhile.
    private func askFounders(of cluster: InitialCluster, on loop: EventLoop) throws {
        foundersDueAt = foundersDueAt ?? Clock.now + .seconds(3)
        try setOpen(.peers, true)
        try server().update { ($0.founding, $0.servedFrom[.peers]) = (cluster, Clock.now) }
        let answers = try listings(at: cluster.otherURLs.map { try TransportURL($0) }, on: loop)
        facts.founderAnswers = answers
        for member in cluster.others {
            let foreign = answers.filter { member.peerURLs.contains($0.url) }.compactMap(\.clusterID).first { $0 != cluster.id }
            guard let foreign, foreignClusters.updateValue(foreign, forKey: member.id) != foreign else { continue }
            logger.clusterMismatch(peer: member.id, peerCluster: foreign.hex, ownCluster: cluster.id)
        }
    }

    /// Asks all at the same time, because some may be down.
    private func listings(at urls: [TransportURL], on loop: EventLoop) throws -> [MembersAnswer] {
        let client = try client ?? PooledHTTPClient(loop, dialer: peers.dialer)
        self.client = client
        let timeout = max(.seconds(2), flags.peerDialTimeout)
        return try server().interruptible {
            let outcomes = client.askPeers(at: urls, timeout: timeout) { rule.isSettled(by: MembersAnswer("", .success($0))) }
            return urls.map { url in
                var answer = MembersAnswer(url.text, outcomes[url] ?? .failure(RemoteFailure(description: "no answer yet")))
                guard !answer.members.isEmpty, !answer.hasStarted, answer.clusterID != facts.initialCluster?.id, !rule.isSettled(by: answer)
                else { return answer }
                // Only a stand-in reports no version.
                answer.isWaiting = (try? client.askPeers("/version", at: [url], timeout: timeout)[url]?.get().status) == 503
                return answer
            }
        }
    }

    private func announce() throws {
        guard case .cluster(let running) = flags.discovery else { preconditionFailure("only --join announces a member") }
        announcement =
            try announcement
            ?? SelfAnnouncement(flags: flags, cluster: running, peers: peers, version: Release.etcdVersion, logger: logger) {
                [flags] urls throws(DiscoveryError) in try MembershipClient(urls, flags, running)
            }
        if facts.lastWait == nil { try show(.cluster(obstacle: "no answer yet")) }
        do throws(SelfAnnouncement<HTTPRemotePeers>.Obstacle) {
            switch try announcement?.attempt() {
            case .member(let place): facts.place = place
            case .founder(let cluster): facts.initialCluster = cluster
            case nil: break
            }
        } catch {
            facts.obstacle = error.text
            pod?.note(obstacle: error.text)
        }
    }
}

extension MembersAnswer {
    fileprivate init(_ url: String, _ outcome: RemoteAnswer.Outcome) {
        self.init(url: url)
        switch RemoteCluster.read(outcome) {
        case .success(let cluster): (clusterID, members) = (cluster.id, cluster.members)
        case .failure(let error): failure = error.description
        }
    }
}
