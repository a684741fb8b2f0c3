import CommandLine
import Doctor
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools
import TextFormats

/// Decides which questions a `MemberSurvey` asks for `ClusterHealth`, and how long it waits. They are calls that every etcd has. The client's thread.
final class HealthQuestions {
    private let client: BlockingClient
    private let survey: MemberSurvey
    private let patience: Interval
    private var hasList: Bool = false
    /// The members whose status was asked for again after a linearizable read.
    private var rechecked: Set<UInt64> = []

    /// How long each call may be without progress, unless `--command-timeout` is given.
    private static let usualPatience = Interval.seconds(2)
    /// How often, for each member, an address is asked that may be a proxy's.
    private static let callsPerMember = 4

    init(_ context: CommandContext) throws(ExitError) {
        client = try context.quietClient()
        patience = context.hasOwnTimeout ? context.invocation.duration("command-timeout") : Self.usualPatience
        var options = MemberSurvey.Options(timeout: context.hasOwnTimeout ? patience : nil, silenceMax: patience)
        options.onAttemptFailed = client.channel.onAttemptFailed
        survey = MemberSurvey(client, options)
    }

    func ask() throws(ExitError) -> ClusterHealth {
        for address in survey.addresses {
            askMembers(at: address, linearizable: false)
            ask(address, times: 1)
        }
        survey.wait { !survey.addresses.contains(where: isAwaited) }
        let ids = Set(survey.given.compactMap(\.header?.clusterID))
        guard ids.count < 2 else {
            throw .arguments("the endpoints belong to different clusters: \(ids.ordered().map { GoText.hex($0) }.joined(separator: ", "))")
        }
        var answers: ClusterAnswers = survey.answers
        if answers.statuses.isEmpty, let refusal { throw refusal }
        guard hasList else {
            throw ExitError(ExitError.Status.error, "no endpoint lists the members: " + survey.given.map(failure).joined(separator: "; "))
        }
        if let split = answers.split { throw ExitError(ExitError.Status.error, "\(split.text). \(answers.cureForSplit)") }
        for member in answers.members where !member.clientURLs.isEmpty {
            answers.failures[member.id] = survey.addresses(of: member).map(failure).joined(separator: ", ")
            guard let fencing = survey.addresses(of: member).compactMap(fencing).first else { continue }
            if fencing == Etcdserverpb.StatusResponse.shutOut { answers.shutOut.insert(member.id) }
            answers.reached.insert(member.id)
        }
        return ClusterHealth(answers)
    }

    private func ask(_ address: SurveyAddress, times: Int) {
        for _ in 0..<times { survey.askStatus(at: address) }
        for _ in 0..<times { askMembers(at: address, linearizable: true) }
    }

    private func askMembers(at address: SurveyAddress, linearizable: Bool) {
        survey.askMembers(at: address, linearizable: linearizable) { [self] answer in
            guard let list = try? answer.get(), let member = survey.file(list.header, from: address) else { return }
            // The status may be from an election that has ended since.
            if linearizable, rechecked.insert(member).inserted { survey.askStatus(at: address) }
            for advertised in survey.follow(list.members) { ask(advertised, times: 1) }
            guard !exchange(&hasList, with: true) else { return }
            // A proxy passes calls to the members in turn, also to those whose own URLs are out of reach.
            for other in survey.given where !list.members.contains(where: other.isAdvertised) {
                ask(other, times: list.members.count * Self.callsPerMember)
            }
        }
    }

    private func isAwaited(_ address: SurveyAddress) -> Bool {
        guard fencing(address) == nil, !address.refusesAsLearner || address.openCalls.contains(.status) else { return false }
        return address.isAwaited(mayBeSlow: !hasList || survey.given.contains { $0.channel.allowance > .zero })
    }

    // MARK: Failures

    /// What a fenced member has answered. Its other refusals may pass.
    private func fencing(_ address: SurveyAddress) -> String? {
        [Etcdserverpb.StatusResponse.shutOut, Etcdserverpb.StatusResponse.fenced].first { $0 == address.refusal }
    }

    /// Why a member has given no status at its address.
    private func failure(_ address: SurveyAddress) -> String {
        let endpoint: Endpoint = address.endpoint
        if let error = address.channel.connectionError { return "no answer from \(endpoint) (\(error))" }
        if let fencing = fencing(address) { return "\(endpoint) answers: \(fencing)" }
        if let advice = address.proxyAdvice ?? address.waitReason { return advice }
        if address.refusesAsLearner, !hasList { return "\(endpoint) is a learner, so give a voter's address" }
        if let header = address.header, hasList {
            if header.clusterID != survey.answers.clusterID { return "another cluster answers at \(endpoint)" }
            if survey.answers.statuses[header.memberID] != nil { return "member \(GoText.hex(header.memberID)) answers at \(endpoint)" }
        }
        if let error = address.failure, !error.isTimeout { return "\(endpoint) answers: \(error)" }
        return "no \(address.header == nil ? "answer" : "status") from \(endpoint) within \(patience.text)"
    }

    /// The caller lacks a user, the right password or a permission, or the login gets no answer.
    private var refusal: ExitError? {
        let errors = survey.given.compactMap(\.failure)
        if let error = errors.first(where: \.lacksUser) {
            return ExitError(ExitError.Status.error, "\(error); the cluster has authentication enabled, so give --user")
        }
        let denials = ["permission denied", "invalid auth token"]
        if let error = errors.first(where: { $0.isRefusedLogin || denials.contains(where: $0.message.hasSuffix) }) { return error.exit }
        // Nothing but the login uses the client's own channel.
        guard client.channel.hasMember, client.channel.login.token == nil else { return nil }
        let cause: String = client.channel.waitReason ?? "a login needs a quorum, so the cluster may have none"
        return ExitError(ExitError.Status.error, "cannot sign in within \(patience.text): \(cause)")
    }
}
