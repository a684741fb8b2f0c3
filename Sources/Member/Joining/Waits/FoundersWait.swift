import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import Membership
import Peer
import Service

/// Holds a member without data back until every other initial member has answered, and gives `FoundingCheck` the answers. Start-up thread.
///
/// A silent member may have the cluster's data. If a majority with empty volumes did not wait for it, they would serve an empty cluster. Meanwhile
/// this member answers the same question from the others, and writes no file.
package struct FoundersWait {
    let cluster: InitialCluster
    let probe: StartProbe
    /// The time to connect, and each silence afterwards.
    let timeout: Interval

    package init(cluster: InitialCluster, probe: StartProbe, timeout: Interval) {
        (self.cluster, self.probe, self.timeout) = (cluster, probe, timeout)
    }

    private static let retryPause: Interval = .milliseconds(100)
    /// Until then, clients are left waiting, because members that start together need only moments.
    private static let firstReport: Interval = .seconds(3)
    private static let reportInterval: Interval = .seconds(10)

    /// What is known about one address.
    private final class Question {
        let member: MemberRecord
        let url: TransportURL
        var answer: FoundingCheck.Answer?
        var failure: String?
        /// Nil while the answer is awaited.
        var askAt: Instant? = Clock.now

        init(_ member: MemberRecord, _ url: TransportURL) {
            self.member = member
            self.url = url
        }
    }

    /// Returns when all have answered, or when one answers for this cluster and knows a member that has started. Such a cluster is running, and its
    /// list shows whether this member has run in it. One answer that forbids a founding is enough too.
    package func answers() throws -> [FoundingCheck.Answer] {
        let questions: [Question] = try cluster.others.flatMap { member in try member.peerURLs.map { Question(member, try TransportURL($0)) } }
        guard !questions.isEmpty else { return [] }
        let loop = try EventLoop()
        let signals: Signals = try FounderSearch.endOnSignal(loop, probe.logger)
        defer { signals.cancel() }
        let server: HTTPServer = try serveMembers(on: loop)
        defer { server.shutDown() }
        let client = PooledHTTPClient(loop, dialer: probe.dialer)
        defer { client.close() }
        let notice = WaitNotice("this member has no data, and waits for the other initial members; its log lists them")
        defer { notice.shutDown() }
        var nextReport: Instant = Clock.now + Self.firstReport
        while true {
            let answers: [FoundingCheck.Answer] = questions.compactMap(\.answer)
            let silent: [Question] = questions.filter { question in !questions.contains { $0.member.id == question.member.id && $0.answer != nil } }
            let isRunning: Bool = answers.contains { $0.clusterID == cluster.id && $0.members.contains { !$0.clientURLs.isEmpty } }
            let isRefused: Bool = answers.contains { answer in
                if case .refusal = FoundingCheck.judge(me: cluster.me, cluster: cluster.id, dataDirectory: "", answer) { true } else { false }
            }
            if silent.isEmpty || isRunning || isRefused { return answers }
            // Those that have answered are asked again too, because they may have become a running cluster.
            for question in questions where question.askAt.map({ $0 <= Clock.now }) == true { ask(question, client) }
            if nextReport <= Clock.now {
                if !notice.isServing { try notice.serve(probe.clientListeners, on: loop) }
                report(silent)
                nextReport = Clock.now + Self.reportInterval
            }
            loop.turn(until: Clock.now + Self.retryPause)
        }
    }

    private func ask(_ question: Question, _ client: PooledHTTPClient) {
        question.askAt = nil
        client.askPeer(at: question.url, timeout: timeout) { [id = cluster.id, logger = probe.logger] outcome in
            switch RemoteCluster.read(outcome) {
            case .failure(let failure): question.failure = failure.description
            case .success(let running) where running.id == id && running.members.isEmpty: question.failure = "it has not read its members yet"
            case .success(let running):
                if running.id != id, running.id != question.answer?.clusterID {
                    logger.clusterMismatch(peer: question.member.id, peerCluster: running.id.hex, ownCluster: id)
                }
                question.answer = .init(url: question.url.text, clusterID: running.id, members: running.members)
            }
            question.askAt = Clock.now + (question.answer == nil ? Self.retryPause : .seconds(1))
        }
    }

    private func report(_ silent: [Question]) {
        let silentIDs: [MemberID] = silent.map(\.member.id)
        let rest: [String] = cluster.members.filter { !silentIDs.contains($0.id) }.flatMap { member in
            member.peerURLs.map { "\(member.name.isEmpty ? "NAME" : member.name)=\($0)" }
        }
        probe.logger.warn(
            "this member has no data, and bootstraps the cluster only after every initial member has answered, because one of them may have the "
                + "cluster's data. If this member should have data, check that its volume is mounted. To create a new cluster without the missing "
                + "members, start all others without discovery and with --initial-cluster=\(rest.joined(separator: ",")), and add the missing "
                + "members later",
            ["waiting-for": .strings(silent.map { "\($0.member.name) at \($0.url.text): \($0.failure ?? "no answer yet")" })])
    }

    private func serveMembers(on loop: EventLoop) throws -> HTTPServer {
        let list = Bytes("[" + cluster.members.map(\.json).joined(separator: ",") + "]\n")
        let pages = PageService([
            HTTPRoute("/members") { [id = cluster.id] _, reply in reply.send(200, "application/json", list, [("X-Etcd-Cluster-ID", id.hex)]) },
            HTTPRoute("/*") { _, reply in reply.sendText(503, "this member waits for the other initial members\n") },
        ])
        let server = HTTPServer(loop: loop, limits: .forScrapers(connections: 256), group: ServerGroup(), http: pages)
        pages.server = server
        for listener in probe.listeners {
            try listener.listen()
            try server.serve(listener)
        }
        return server
    }
}
