import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// The cluster, as a source of snapshots. For one thread.
struct SnapshotSource {
    let configuration: ClientConfiguration
    let logger: Logger
    /// How long a call may be without progress.
    private static let silenceMax: Interval = .seconds(5)

    /// The seconds for which a member may be silent while it reads so many bytes, if need be from a slow disk. The last one that can be asked gets longer.
    private static func patience(bytes: Int64, isLast: Bool) -> Double { max(15 + Double(bytes) / 50e6, isLast ? 600 : 0) }

    static let noEndpoint = BackupFailure(.cluster, "no endpoint is given; name the members with --endpoints")

    /// Which cluster it is. Works without a leader.
    func cluster() throws(BackupFailure) -> ClusterID {
        var failure = Self.noEndpoint
        for endpoint in configuration.endpoints {
            do throws(BackupFailure) {
                return try with(endpoint) { client throws(ClientError) in ClusterID(try client.status(of: endpoint).header.clusterID) }
            } catch {
                // A member that is down must not hide that the others reject the login.
                if failure.reason != .login { failure = error }
            }
        }
        throw failure
    }

    /// Sends the report to every endpoint, and returns the members that have answered. Upstream members answer, and ignore the report.
    func send(_ report: Etcdserverpb.BackupReport) -> [MemberID] {
        let request = Etcdserverpb.StatusRequest.with { $0.backup = report }
        return configuration.endpoints.compactMap { endpoint in
            let status: Etcdserverpb.StatusResponse? = try? with(endpoint) { client throws(ClientError) in
                try client.call(.status, request, returning: Etcdserverpb.StatusResponse.self)
            }
            return status?.header.map { MemberID($0.memberID) }
        }
    }

    /// The members in the order in which to ask them for a snapshot. Followers come first: it costs its member disk and processor time, and the
    /// leader has the most to do. Members that do not answer come last. Those of an outdated history are left out.
    func members() -> [Endpoint] {
        guard configuration.endpoints.count > 1, let client = try? BlockingClient(configuration) else { return configuration.endpoints }
        defer { client.close() }
        var histories: KnownHistories = KnownHistories()
        let told: [Endpoint: Etcdserverpb.StatusResponse] = Self.histories(at: configuration.endpoints, client)
        for endpoint in configuration.endpoints { histories[endpoint.text] = told[endpoint] }
        let ranks: [Int?] = configuration.endpoints.map { (endpoint: Endpoint) -> Int? in
            if histories.isOutdated(endpoint.text) { return nil }
            guard let status = histories[endpoint.text], status.leader != 0, !status.isLearner else { return 2 }
            return status.leader == status.header?.memberID ? 1 : 0
        }
        return [0, 1, 2].flatMap { rank in zip(configuration.endpoints, ranks).filter { $0.1 == rank }.map(\.0) }
    }

    /// Asks the members concurrently for the status that has their lineage. A silent member is awaited only briefly once another has answered.
    private static func histories(at endpoints: [Endpoint], _ client: BlockingClient) -> [Endpoint: Etcdserverpb.StatusResponse] {
        var answers: [Endpoint: Etcdserverpb.StatusResponse] = [:]
        var openCalls: Int = endpoints.count
        let began: Instant = Clock.now
        for endpoint in endpoints {
            client.channel(to: endpoint).unary(.status, TrackedCall.statusRequest, deadline: .distantFuture, silenceMax: silenceMax) { outcome in
                openCalls -= 1
                answers[endpoint] = try? Etcdserverpb.StatusResponse(answer: outcome)
            }
        }
        while openCalls > 0, answers.isEmpty { client.loop.turn() }
        var limit: Instant { began + .seconds(2) + (endpoints.map { client.channel(to: $0).connectAllowance }.max() ?? .zero) }
        while openCalls > 0, Clock.now < limit { client.loop.turn(until: limit) }
        return answers
    }

    /// Throws if the member, which is at `revision`, belongs to a site that was taken over before the `last` backup.
    func refuseOldSite(_ member: Endpoint, at revision: Int64, after last: Backup?) throws(BackupFailure) {
        guard let last, revision < last.revision else { return }
        let told: Etcdserverpb.StatusResponse? = try with(member) { client throws(ClientError) in Self.histories(at: [member], client)[member] }
        if told?.isSuperseded(at: revision, byBackupOf: last.revision, seconds: last.seconds) == true { throw Self.outdated(member) }
    }

    static func outdated(_ member: Endpoint) -> BackupFailure {
        BackupFailure(
            .cluster,
            "\(member) has an older history of the cluster, as after a takeover by another site; specify the members of the newer "
                + "history with --endpoints. To back up the older history, give only its members, and another --to")
    }

    /// Downloads a snapshot to a new file at `path`. Returns which cluster it is of, and a revision that the snapshot must have: that of a
    /// linearizable read before it. Behind a proxy, another member may give the snapshot, one that has not applied so much.
    func download(from member: Endpoint, to path: String, isLast: Bool) throws(BackupFailure) -> ResponseHeader {
        var failure: FileError?
        var size = 0
        var steadySync: SteadySync?
        let copy = try BackupFailure.reporting { () throws(FileError) in try BackupCopy(path) }
        let before = try with(member) { client throws(ClientError) -> ResponseHeader in
            let before = try client.get(.key([0])).header
            let stored: Int64 = isLast ? 0 : (try? client.status(of: member))?.message.dbSizeInUse ?? 0
            do throws(ClientError) {
                try client.snapshot(silenceMax: Self.patience(bytes: stored, isLast: isLast)) { bytes, remaining in
                    // A member on the same disk must not wait for a long download.
                    if size == 0, remaining > SteadySync.worthwhileBytes { steadySync = SteadySync() }
                    do throws(FileError) { try Self.write(bytes, to: copy.file, at: size, &steadySync) } catch { failure = error }
                    size += bytes.count
                    return failure == nil
                }
            } catch { if failure == nil { throw error } }
            return before
        }
        if let failure { throw BackupFailure(failure) }
        return before
    }

    private static func write(_ bytes: [UInt8], to file: borrowing FileDescriptor, at offset: Int, _ sync: inout SteadySync?) throws(FileError) {
        let code = try sync?.write(bytes.count, to: file.descriptor) { part throws(FileError) in
            try file.write(bytes.rawSpan.extracting(part), at: offset + part.lowerBound)
        }
        guard let code else { return try file.write(bytes.rawSpan, at: offset) }
        if code != 0 { throw FileError("sync", file.path, code: code) }
    }

    /// The hash of all data up to a revision, as the first of the `members` that answers has it. Nil if the cluster has compacted that revision.
    func hash(
        at revision: Int64, in cluster: ClusterID, of members: [Endpoint], bytes: Int
    ) throws(BackupFailure) -> (member: Endpoint, answer: Etcdserverpb.HashKVResponse)? {
        var failure = Self.noEndpoint
        for member in members {
            let seconds: Double = Self.patience(bytes: Int64(bytes), isLast: member == members.last)
            do throws(BackupFailure) { return try hash(at: revision, in: cluster, of: member, seconds).map { (member, $0) } } catch {
                failure = error
                logger.warn("a member could not compare its data", ["endpoint": .string(member.text), "error": .string(error.description)])
            }
        }
        throw failure
    }

    private func hash(at revision: Int64, in cluster: ClusterID, of member: Endpoint, _ seconds: Double) throws(BackupFailure) -> Etcdserverpb
        .HashKVResponse?
    {
        try with(member) { client throws(ClientError) -> Etcdserverpb.HashKVResponse? in
            // It answers this when it has applied all that the snapshot holds, compactions too.
            let present = try client.get(.key([0])).header
            guard present.clusterID == cluster.rawValue else {
                throw ClientError(code: GRPCCode.failedPrecondition, message: "it belongs to another cluster, \(ClusterID(present.clusterID).hex)")
            }
            client.silenceMax = .milliseconds(Int64(seconds * 1000))
            do throws(ClientError) {
                // For the revision of a compaction, a member has the hash of what was there before it. With 0 it computes that of what is there now.
                if present.revision == revision {
                    let answer = try client.hashResponse(member, 0)
                    if answer.header?.revision == revision { return answer }
                }
                return try client.hashResponse(member, revision)
            } catch {
                guard error.isCompacted else { throw error }
                return nil
            }
        }
    }

    private func with<R>(_ endpoint: Endpoint, _ body: (BlockingClient) throws(ClientError) -> R) throws(BackupFailure) -> R {
        var configuration = configuration
        configuration.endpoints = [endpoint]
        do throws(ClientError) {
            let client = try BlockingClient(configuration)
            defer { client.close() }
            client.timeout = nil
            client.silenceMax = Self.silenceMax
            return try body(client)
        } catch { throw Self.explained(error, endpoint, user: configuration.user) }
    }

    static func explained(_ error: ClientError, _ endpoint: Endpoint, user: String) -> BackupFailure {
        switch error.known {
        case .authFailed?: return BackupFailure(.login, "the cluster refuses user \"\(user)\" (\(error)); check --user and --password")
        case .userEmpty?, .permissionDenied?:
            let who = user.isEmpty ? "a client without --user" : "user \"\(user)\""
            let need = "a backup needs a user with the role root, or with a role that may read the key __etcd/right/snapshot"
            return BackupFailure(.login, "the cluster gives \(who) no snapshot (\(error)); \(need)")
        default:
            let problem = error.code == GRPCCode.deadlineExceeded ? "does not answer" : "is of no use for a backup (\(error))"
            return BackupFailure(.cluster, "\(endpoint) \(problem); check --endpoints, and whether the cluster has a leader")
        }
    }
}
