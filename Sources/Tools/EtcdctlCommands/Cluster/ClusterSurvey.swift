import CommandLine
import Doctor
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import KeyTools
import TextFormats

/// Asks the given endpoints and all members' client URLs at once, with calls that every etcd has. Decides whom to ask and how long to wait,
/// and leaves the judgement to `ClusterHealth`. The client's thread.
final class ClusterSurvey {
    /// What is known of one address.
    private struct Address {
        /// The calls that have not ended.
        var openCalls: [GRPCMethod] = []
        /// A learner of etcd 3.5 refuses the member list as "unavailable", so the client would try until the time is up.
        var refusesAsLearner = false
        /// What a fenced member has answered. The client would try until the time is up.
        var fencing: String?
        var failure: ClientError?
        /// A proxy with --advertise-client-url answers for the member list itself, without a header.
        var listsProxies = false
        /// The header of its last answer.
        var header: Etcdserverpb.ResponseHeader?

        var isAwaited: Bool { fencing == nil && (refusesAsLearner ? openCalls.contains(.status) : !openCalls.isEmpty) }
    }

    private let client: BlockingClient
    private let given: [Endpoint]
    private let patience: Interval
    private var addresses: [Endpoint: Address] = [:]
    /// By cluster id: a client URL such as localhost:2379 may lead to another cluster from here.
    private var clusters: [UInt64: ClusterAnswers] = [:]
    /// That of the first member list.
    private var clusterID: UInt64?

    /// How long each call may be without progress, unless `--command-timeout` is given.
    private static let usualPatience = Interval.seconds(2)
    /// How often, for each member, an address is asked that may be a proxy's.
    private static let callsPerMember = 4

    static func health(_ context: CommandContext) throws(ExitError) -> ClusterHealth {
        let client = try context.client()
        // The result names each failure once.
        if !context.bool("debug") { client.channel.onAttemptFailed = nil }
        let patience = context.hasOwnTimeout ? context.invocation.duration("command-timeout") : usualPatience
        client.timeout = context.hasOwnTimeout ? patience.seconds : nil
        return ClusterHealth(try ClusterSurvey(client, context.endpoints, patience).run())
    }

    private init(_ client: BlockingClient, _ given: [Endpoint], _ patience: Interval) {
        self.client = client
        self.given = given
        self.patience = patience
    }

    private func run() throws(ExitError) -> ClusterAnswers {
        for endpoint in given where addresses[endpoint] == nil {
            askMembers(endpoint, linearizable: false)
            ask(endpoint, times: 1)
        }
        while addresses.contains(where: { $0.value.isAwaited && !hasFailedToConnect($0.key) }) { client.loop.turn() }
        let ids = Set(given.compactMap { addresses[$0]?.header?.clusterID })
        guard ids.count < 2 else {
            throw .arguments("the endpoints belong to different clusters: \(ids.ordered().map { GoText.hex($0) }.joined(separator: ", "))")
        }
        if clusters.values.allSatisfy(\.statuses.isEmpty), let refusal { throw refusal }
        guard let clusterID, var answers = clusters[clusterID] else {
            throw ExitError(ExitError.Status.error, "no endpoint lists the members: " + given.map(failure).joined(separator: "; "))
        }
        if let split = answers.split { throw ExitError(ExitError.Status.error, "\(split.text). \(answers.cureForSplit)") }
        for member in answers.members where !member.clientURLs.isEmpty {
            answers.failures[member.id] = member.clientURLs.map { failure(Endpoint($0)) }.joined(separator: ", ")
            guard let fencing = member.clientURLs.compactMap({ addresses[Endpoint($0)]?.fencing }).first else { continue }
            if fencing == Etcdserverpb.StatusResponse.shutOut { answers.shutOut.insert(member.id) }
            answers.reached.insert(member.id)
        }
        return answers
    }

    // MARK: Questions

    private func ask(_ endpoint: Endpoint, times: Int) {
        for _ in 0..<times { askStatus(endpoint) }
        for _ in 0..<times { askMembers(endpoint, linearizable: true) }
    }

    private func askStatus(_ endpoint: Endpoint) {
        call(.status, Etcdserverpb.StatusRequest(), at: endpoint) { [self] (status: Etcdserverpb.StatusResponse) in
            let header = note(status.header, from: endpoint)
            clusters[header.clusterID]?.statuses[header.memberID] = status
            guard status.leader == header.memberID, clusters[header.clusterID]?.committed == nil else { return }
            clusters[header.clusterID]?.committed = status.raftIndex
        }
    }

    /// The linearizable list is the read that proves a quorum: unlike a key, it needs no permission.
    private func askMembers(_ endpoint: Endpoint, linearizable: Bool) {
        let request = Etcdserverpb.MemberListRequest.with { $0.linearizable = linearizable }
        call(.memberList, request, at: endpoint) { [self] (list: Etcdserverpb.MemberListResponse) in
            guard list.header != nil else {
                addresses[endpoint]?.listsProxies = true
                return
            }
            let header = note(list.header, from: endpoint)
            let isFirst = clusterID == nil
            guard isFirst || header.clusterID == clusterID else { return }
            clusterID = header.clusterID
            if isFirst || linearizable { clusters[header.clusterID]?.members = list.members }
            if linearizable { clusters[header.clusterID]?.note(list.members, by: header.memberID) }
            // The status may be from an election that has ended since.
            if linearizable, clusters[header.clusterID]?.confirmed.insert(header.memberID).inserted == true { askStatus(endpoint) }
            let advertised = list.members.flatMap(\.clientURLs).map { Endpoint($0) }
            for url in advertised where addresses[url] == nil { ask(url, times: 1) }
            guard isFirst else { return }
            // A proxy passes calls to the members in turn, also to those whose own URLs are out of reach.
            for other in given where !advertised.contains(where: { $0.place == other.place }) {
                ask(other, times: list.members.count * Self.callsPerMember)
            }
        }
    }

    private func call<Response: WireMessage>(
        _ method: GRPCMethod, _ request: some WireMessage, at endpoint: Endpoint, _ answered: @escaping (Response) -> Void
    ) {
        addresses[endpoint, default: Address()].openCalls.append(method)
        let channel = client.channel(to: endpoint)
        channel.onAttemptFailed = { [self] attempt, status in
            client.channel.onAttemptFailed?(attempt, status)
            if status.message == GRPCError.notSupportedForLearner.text { addresses[endpoint]?.refusesAsLearner = true }
            if [Etcdserverpb.StatusResponse.shutOut, Etcdserverpb.StatusResponse.fenced].contains(status.message) {
                addresses[endpoint]?.fencing = status.message
            }
        }
        channel.unary(method, request.encoded(), deadline: client.deadline, silenceMax: patience) { [self] outcome in
            if let position = addresses[endpoint]?.openCalls.firstIndex(of: method) { addresses[endpoint]?.openCalls.remove(at: position) }
            switch outcome {
            case .success(let bytes):
                if let response = try? Response(decoding: bytes) { return answered(response) }
                addresses[endpoint]?.failure = ClientError(code: GRPCCode.internal, message: "malformed answer")
            case .failure(let status):
                if addresses[endpoint]?.failure == nil { addresses[endpoint]?.failure = ClientError(status: status) }
            }
        }
    }

    private func note(_ header: Etcdserverpb.ResponseHeader?, from endpoint: Endpoint) -> Etcdserverpb.ResponseHeader {
        let header = header ?? .init()
        addresses[endpoint]?.header = header
        clusters[header.clusterID, default: ClusterAnswers(clusterID: header.clusterID)].reached.insert(header.memberID)
        return header
    }

    // MARK: Failures

    /// Why the last attempt to connect has failed. Calls would wait for the next attempt; the survey does not.
    private func connectionError(_ endpoint: Endpoint) -> String? { client.channel(to: endpoint).connectionError }

    private func hasFailedToConnect(_ endpoint: Endpoint) -> Bool {
        let mayBeSlow: Bool = clusterID == nil || given.contains { client.channel(to: $0).allowance > .zero }
        return client.channel(to: endpoint).hasFailedToConnect(mayBeSlow: mayBeSlow)
    }

    /// Why a member has given no status at its address.
    private func failure(_ endpoint: Endpoint) -> String {
        if let error = connectionError(endpoint) { return "no answer from \(endpoint) (\(error))" }
        let address = addresses[endpoint] ?? Address()
        if let fencing = address.fencing { return "\(endpoint) answers: \(fencing)" }
        if address.listsProxies { return "\(endpoint) is a proxy that lists itself instead of the members, so give a member's address" }
        if address.refusesAsLearner, clusterID == nil { return "\(endpoint) is a learner, so give a voter's address" }
        if let header = address.header, let clusterID, header.clusterID != clusterID { return "another cluster answers at \(endpoint)" }
        if let header = address.header, clusters[header.clusterID]?.statuses[header.memberID] != nil, clusterID != nil {
            return "member \(GoText.hex(header.memberID)) answers at \(endpoint)"
        }
        if let error = address.failure, !error.isTimeout { return "\(endpoint) answers: \(error)" }
        return "no \(address.header == nil ? "answer" : "status") from \(endpoint) within \(patience.text)"
    }

    /// The caller lacks a user, the right password or a permission, or the login gets no answer.
    private var refusal: ExitError? {
        let errors = given.compactMap { addresses[$0]?.failure }
        if let error = errors.first(where: { $0.message.hasSuffix("user name is empty") }) {
            return ExitError(ExitError.Status.error, "\(error); the cluster has authentication enabled, so give --user")
        }
        let denials = ["permission denied", "invalid auth token"]
        if let error = errors.first(where: { $0.isRefusedLogin || denials.contains(where: $0.message.hasSuffix) }) { return error.exit }
        // Nothing but the login uses the client's own channel.
        guard client.channel.hasMember, client.channel.login.token == nil else { return nil }
        return ExitError(ExitError.Status.error, "cannot sign in within \(patience.text): a login needs a quorum, so the cluster may have none")
    }
}
