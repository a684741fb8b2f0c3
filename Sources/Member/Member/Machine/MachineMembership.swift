import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import EtcdWire
import MemberFlags
import Service
import Synchronization

/// Looks after the entry of a machine's member in the member list: promotes the learner, and stores its URL after a move. It also keeps the
/// credentials' copy of that list.
///
/// It has a thread of its own, because it waits for other machines. Other threads only read from it.
final class MachineMembership: Sendable {
    let credentials: MachineCredentials
    /// The list as this member knows it.
    let members: @Sendable () -> [Etcdserverpb.Member]
    let logger: Logger
    private let id: UInt64
    private let peerURLs: [TransportURL]
    private let dialer: Dialer
    private let waker: Waker = .init()
    private let state: Mutex<(isReady: Bool, wait: SelfPromotion.Wait?, logged: Set<String>)> = .init((false, nil, []))

    /// How long a call may be without progress. Each makes a TLS connection, whose round trips may together take longer.
    private static let silenceMax: Interval = .seconds(8)

    init(
        _ credentials: MachineCredentials, id: MemberID, peerURLs: [TransportURL], dialer: Dialer, logger: Logger,
        members: @escaping @Sendable () -> [Etcdserverpb.Member]
    ) {
        (self.credentials, self.id, self.peerURLs) = (credentials, id.rawValue, peerURLs)
        (self.dialer, self.logger, self.members) = (dialer, logger, members)
    }

    /// The member has caught up with its cluster since it started.
    var isReady: Bool { state.withLock { $0.isReady } }
    var wantsVote: Bool { !credentials.settings.staysLearner && SelfPromotion.isWanted(for: id, among: members()) }
    var promotionWait: SelfPromotion.Wait? { wantsVote ? state.withLock { $0.wait } : nil }

    func noteReady() {
        state.withLock { $0.isReady = true }
        waker.wake()
    }

    /// Ends with the process.
    func run() {
        var stored: [Etcdserverpb.Member] = []
        while true {
            let moves = credentials.moves
            if isReady {
                let current = members()
                if current != stored, (try? keep(current)) != nil { stored = current }
                do { try follow(moves, among: current) } catch { logOnce("the cluster has not stored this member's address yet", "\(error)") }
                if wantsVote { promoteIfDue(among: current) }
            }
            waker.park(until: wantsVote || !moves.isEmpty ? Clock.now + .milliseconds(200) : Clock.now.nextWholeSecond)
        }
    }

    private func logOnce(_ message: String, _ reason: String, isWarning: Bool = true) {
        guard state.withLock({ $0.logged.count < 100 && $0.logged.insert(message + reason).inserted }) else { return }
        if isWarning { logger.warn(message, ["reason": .string(reason)]) } else { logger.info(message, ["reason": .string(reason)]) }
    }

    private func store(_ members: [Etcdserverpb.Member]) throws(FileError) {
        try credentials.store(members.map { EtcdConfiguration.Member(name: $0.name, peerURLs: $0.peerURLs.compactMap { try? TransportURL($0) }) })
    }

    private func keep(_ members: [Etcdserverpb.Member]) throws {
        try store(members)
        guard Files.stamp(credentials.foundingFile) != nil else { return }
        // Root's first password is needed until authentication is enabled.
        guard try credentials.settings.isInsecure || calling({ try $0.authStatus().enabled }) else { throw UsageError("not enabled yet") }
        try Files.remove(credentials.foundingFile)
    }

    private var voterURLs: [String] {
        let urls = members().filter { !$0.isLearner }.flatMap(\.clientURLs)
        return urls.isEmpty ? credentials.settings.clientURLs.map(\.text) : urls
    }

    /// Calls the cluster as root, by default at its voters. Any thread.
    func calling<Value>(at urls: [String]? = nil, _ call: (BlockingClient) throws -> Value) throws -> Value {
        var configuration = ClientConfiguration(endpoints: (urls ?? voterURLs).map { Endpoint($0) })
        if !credentials.settings.isInsecure {
            configuration.security.authoritiesFile = credentials.authoritiesFile
            (configuration.security.certificateFile, configuration.security.keyFile) = (credentials.rootFile, credentials.rootFile)
        }
        let client = try BlockingClient(configuration)
        defer { client.close() }
        (client.timeout, client.silenceMax) = (nil, Self.silenceMax)
        return try call(client)
    }

    // MARK: Moves

    private func follow(_ moves: [String: String], among members: [Etcdserverpb.Member]) throws {
        let rule = MoveRule(moves, members)
        // A member that `etcd-admin move` has stopped must not store its old URL.
        guard moves[credentials.settings.name] ?? credentials.settings.address == credentials.settings.address else { return }
        let (isMoving, finished) = (rule.addresses[MemberID(id)] != nil, rule.finished)
        guard isMoving || !finished.isEmpty, let own = members.first(where: { $0.id == id }) else { return }
        guard let urls = isMoving ? rule.nextURLs(of: id, wanted: peerURLs) : own.peerURLs else { return }
        // Also without a change: this entry makes the log's record of the finished moves durable here, before their addresses are forgotten.
        _ = try calling(at: credentials.settings.clientURLs.map(\.text)) { try $0.memberUpdate(id, urls) }
        if isMoving { logger.info("the cluster has stored this member's peer URLs", ["urls": .strings(urls)]) }
        guard !finished.isEmpty else { return }
        try store(members)
        try credentials.store(moves: credentials.moves.filter { finished[$0.key] != $0.value })
    }

    // MARK: Promotion

    private func promoteIfDue(among members: [Etcdserverpb.Member]) {
        guard let wait = SelfPromotion.wait(of: id, among: members, isReady: isReadyToVote) ?? promote() else {
            return logger.info("this member has caught up, and is now a voter")
        }
        state.withLock { $0.wait = wait }
        let isUsual = if case .learner = wait { false } else { true }
        logOnce("this member stays a learner for now", wait.reason, isWarning: !isUsual)
    }

    private func promote() -> SelfPromotion.Wait? {
        do { _ = try calling { try $0.memberPromote(id) } } catch { return .voters(urls: voterURLs.joined(separator: " "), failure: "\(error)") }
        return nil
    }

    private func isReadyToVote(_ learner: Etcdserverpb.Member) throws -> Bool {
        guard let stored = try learner.peerURLs.first.map(TransportURL.init) else { return false }
        let url = credentials.movedURL(ofMember: learner.name, at: stored) ?? stored
        return try HTTP1ClientRequest(ofPeer: MachinePage.promotion.rawValue, timeout: Self.silenceMax).ask(url, dialer: dialer).get().body.string
            == "true"
    }
}
