import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import EtcdWire
import KeyTools
import MemberFlags
import Offline
import Restoration
import Service
import TextFormats

/// `etcd-admin join`: makes this machine a member, by an invitation or after a restore (`MachineRestore`).
struct JoinCommand {
    static var command: Command {
        Command(
            "join [invitation]", "Make this machine a member: by an invitation, or of a cluster that was restored on another machine",
            text: """
                With a file from invite, or - for standard input, it fetches the credentials and adds this machine's member as a learner.
                Start the member afterwards. It promotes itself when it has caught up.

                Without a file, it stops the member and keeps its data for put-back. The member then gets the restored data from the
                other machine. The command changes nothing unless exactly one restored cluster is waiting for this member.
                """, examples: "etcd-admin join m2.invitation\netcd-admin join", flags: [MachineSetup.listenFlag, AdminContext.yesFlag]
        ) { invocation throws(ExitError) in
            guard invocation.arguments.count <= 1 else { throw .arguments("give one invitation, or none to follow a restore") }
            guard let file = invocation.arguments.first else { return try followRestore(invocation) }
            let invitation: Invitation = try read(file, AdminContext(calling: invocation))
            try RestoreInterruption.watching { () throws(ExitError) in
                let setup: MachineSetup = try MachineSetup(invitation.terms.member, AdminContext(calling: invocation))
                try JoinCommand(invitation: invitation, setup: setup, invocation: invocation).run()
            }
        }
    }

    private static func followRestore(_ invocation: Invocation) throws(ExitError) {
        guard !invocation.isGiven("listen") else { throw .arguments("--listen needs an invitation. To change that address, use move") }
        try AdminContext.restoring(invocation, needsEndpoints: false) { admin throws(ExitError) in
            guard let machine = admin.machine else {
                throw .arguments("join is for a cluster with one member on each machine. Here, restore gives all members the data")
            }
            try MachineRestore(admin, machine).joinRestoredCluster()
            return []
        }
    }

    private static func read(_ file: String, _ admin: AdminContext) throws(ExitError) -> Invitation {
        let bytesMax: Int = 1 << 16
        var bytes: [UInt8] = []
        if file == "-" {
            while bytes.count <= bytesMax, case let piece = try StandardStreams.readPiece(), !piece.isEmpty { bytes += piece }
        } else {
            try admin.checkSnapshot(file)
            bytes = (try? Files.read(file, bytesMax: bytesMax).array) ?? []
        }
        let source: String = file == "-" ? "standard input" : file
        do { bytes = try TextEncoding.utf8(ofFile: bytes) } catch { throw .arguments("\(source): \(error)") }
        return try usage { () throws(UsageError) in try Invitation(text: String(decoding: bytes.prefix(bytesMax), as: UTF8.self), source: source) }
    }

    let invitation: Invitation
    let setup: MachineSetup
    let invocation: Invocation

    private var cluster: ClusterID { invitation.terms.cluster }
    private var name: String { setup.settings.name }

    private func run() throws(ExitError) {
        let current: (member: MemberID, cluster: ClusterID)? = setup.directories.owner(ofLog: name)
        if let present = setup.present, let current, current.cluster == cluster, present.settings.peerURL == setup.settings.peerURL,
            members(as: present, at: invitation.peerURLs)?.contains(where: { $0.id == current.member.rawValue }) == true
        {
            try offline { () throws(ToolError) in try setup.replacement.markFinished() }
            return Terminal.print("\(name) has already joined cluster \(cluster.hex). If it does not run, start it with \(setup.startCommand)\n")
        }
        guard !invitation.isExpired else {
            throw .refusal("the invitation expired at \(invitation.expiry). Ask for a new one, or correct this machine's clock")
        }
        let (answer, url): (String, TransportURL) = try fetch()
        var settings: MachineSettings = setup.settings
        settings.isInsecure = [String: String](labelledIn: answer)["insecure"] == "true"
        settings.shared = try usage { () throws(UsageError) in try SharedMachineSettings(text: answer, source: url.text) }
        try setup.checkRevocations(of: settings.shared)
        let authorities = try withFiles { try MachineAuthorities(text: answer, source: url.text) }
        let credentials: MachineCredentials = try setup.stage(authorities, as: settings)
        guard let listed = members(as: credentials, at: [url]) else { throw .refusal("\(url.text) no longer answers. Try again") }
        let admin: AdminContext = calling(listed, credentials)
        if current != nil { try confirmReplacement(admin) } else { try confirmLoss(ofAuthoritiesOtherThan: authorities, admin) }
        reportUnreachable(listed, credentials)
        let awaited: Etcdserverpb.Member? = listed.first { $0.peerURLs.contains(settings.peerURL.text) && $0.isAwaited(in: cluster) }
        if awaited != nil {
            let known: [TransportURL] = listed.flatMap(\.peerURLs).compactMap { try? TransportURL($0) }
            try Rebuild(at: url, PeerSurvey(as: credentials), known: known)?.approve(own: nil, admin)
        }
        let id: UInt64 = if let awaited { awaited.id } else { try addLearner(admin) }
        try offline { () throws(ToolError) in
            let known: [EtcdConfiguration.Member] = listed.map { .init(name: $0.name, peerURLs: $0.peerURLs.compactMap { try? TransportURL($0) }) }
            try reported { try credentials.store(known) }
            try RejoiningData(setup.replacement, name: name).finish(memberID: id, clusterID: cluster.rawValue)
        }
        let kept: String? = try setup.install()
        Terminal.print("\(name) joins cluster \(cluster.hex) as member \(GoText.hex(id)). Start it with \(setup.startCommand)\n")
        if let kept { Terminal.print("Its earlier data and credentials are kept as \(kept)\n") }
        if awaited == nil, !settings.staysLearner, listed.count == 1 {
            Terminal.print("It stays a learner until a third machine has joined, because two voters tolerate no failure\n")
        }
    }

    // MARK: The peer port

    private func members(as machine: MachineCredentials, at urls: [TransportURL]) -> [Etcdserverpb.Member]? {
        PeerSurvey(as: machine).ask(urls).first { $0.cluster == cluster && !$0.members.isEmpty }?.members
    }

    /// Returns the CA's key and the cluster's settings, and who has sent them. Asks again only while a member has no quorum.
    private func fetch() throws(ExitError) -> (String, TransportURL) {
        let limit: Instant = Clock.now + invocation.duration("wait")
        while true {
            var (failures, statuses): ([String], Set<Int>) = ([], [])
            for url in invitation.peerURLs {
                let outcome: RemoteAnswer.Outcome = PeerSurvey(as: invitation.tls, from: setup.settings.source)
                    .send("POST", MachinePage.join.rawValue, body: Bytes(MachinePage.versionLine), to: url)
                do throws(RemoteFailure) { return (try outcome.get().accepted().body.string, url) } catch { failures.append("\(url.text): \(error)") }
                statuses.insert((try? outcome.get().status) ?? 0)
            }
            guard statuses.contains(503), !statuses.contains(403), Clock.now < limit else {
                throw .refusal(
                    "no member has accepted the invitation (\(failures.joined(separator: "; "))). Check that this machine reaches "
                        + "port \(setup.settings.shared.peerPort) from \(setup.settings.address), or ask for a new invitation")
            }
            Waker().park(until: Clock.now + .milliseconds(500))
        }
    }

    /// This is no refusal, because a machine must be able to replace another while a third is down.
    private func reportUnreachable(_ members: [Etcdserverpb.Member], _ credentials: MachineCredentials) {
        let others = members.filter { !$0.peerURLs.contains(credentials.settings.peerURL.text) }
        let peers = PeerSurvey(as: credentials)
        _ = peers.ask(others.flatMap(\.peerURLs).compactMap { try? TransportURL($0) })
        for (url, failure) in peers.failures.ordered(by: { $0.key.text < $1.key.text }) {
            let hasStarted = others.contains { $0.peerURLs.contains(url.text) && !$0.clientURLs.isEmpty }
            guard hasStarted || !failure.lowercased().contains("connection refused") else { continue }
            Terminal.error(
                "This machine cannot reach the member at \(url.text) (\(failure)). Unless that machine is down, open its port \(url.port) to all members\n"
            )
        }
    }

    // MARK: The client port

    private func calling(_ members: [Etcdserverpb.Member], _ credentials: MachineCredentials) -> AdminContext {
        var connected: Invocation = invocation
        let voters: [Etcdserverpb.Member] = members.filter { !$0.isLearner && !$0.peerURLs.contains(setup.settings.peerURL.text) }
        let derived = voters.flatMap(\.peerURLs).compactMap { (try? TransportURL($0)).flatMap(credentials.settings.clientURL(ofPeer:))?.text }
        // An adopted member may serve clients elsewhere.
        _ = connected.supply("endpoints", Set(derived + voters.flatMap(\.clientURLs)).ordered().joined(separator: ","))
        let files: [(String, String)] = [("cacert", credentials.authoritiesFile), ("cert", credentials.rootFile), ("key", credentials.rootFile)]
        for (flag, file) in files where !credentials.settings.isInsecure { _ = connected.supply(flag, file) }
        return AdminContext(calling: connected)
    }

    private func confirmReplacement(_ admin: AdminContext) throws(ExitError) {
        let state: Sitepb.MemberState? = setup.present.flatMap { PeerSurvey(as: $0).states(at: [$0.settings.peerURL]).values.first }
        let own: String =
            (state.flatMap(StoredAmount.init) ?? StoredAmount(directory: setup.directories.root))?.description ?? "data that cannot be read"
        let other: String = StoredAmount.ask(try admin.command.client()).map { " The inviting cluster has \($0.amount)" } ?? ""
        Terminal.error("This machine's member \(setup.present?.settings.name ?? name) has \(own).\(other)\n")
        try admin.confirm("Put this machine's data aside?", otherwise: "put this machine's data aside, and join")
    }

    /// Credentials are kept together with data, so those of a member without data are deleted.
    private func confirmLoss(ofAuthoritiesOtherThan joined: MachineAuthorities, _ admin: AdminContext) throws(ExitError) {
        guard let present = setup.present, let own = try? present.authorities(), !joined.continues(Array(own.certificatesText.utf8)) else { return }
        Terminal.error("\(present.keysFile) has the key of another CA, \"\(own.newest.owner.commonName)\". Copy that file if you need it\n")
        try admin.confirm("Delete it?", otherwise: "delete that key, and join")
    }

    /// An earlier member at this address has forgotten what it acknowledged, so the new one gets another ID.
    private func addLearner(_ admin: AdminContext) throws(ExitError) -> UInt64 {
        let url: String = setup.settings.peerURL.text
        let advice = "Check that this machine reaches port \(setup.settings.shared.clientPort) of the members"
        let members = try admin.patiently("ask for the members", whenDown: advice) { client throws(ClientError) in try client.memberList().members }
        if let earlier = members.first(where: { $0.peerURLs.contains(url) }) {
            guard earlier.clientURLs.isEmpty || earlier.id == invitation.terms.replaced.rawValue else {
                throw .refusal("member \(GoText.hex(earlier.id)) has started at \(url) meanwhile")
            }
            let turn: MemberStopTurn = try MemberStopTurn(admin)
            defer { turn.end() }
            try admin.patiently("remove the earlier \(name)") { client throws(ClientError) in
                if try client.memberList().members.contains(where: { $0.id == earlier.id }) { _ = try client.memberRemove(earlier.id) }
            }
        }
        return try admin.patiently("add \(name)", whenDown: "Start or remove the members that `etcdctl doctor` reports as down") {
            client throws(ClientError) in
            if let added = try client.memberList().members.first(where: { $0.peerURLs.contains(url) }) { return added.id }
            return try client.memberAdd([url], learner: true).member?.id ?? 0
        }
    }
}
