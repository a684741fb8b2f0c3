import CommandLine
import EtcdClientCore
import EtcdHTTP
import EtcdWire

/// Decides which of several endpoints gives the snapshot: the healthy one that has applied the most.
enum SnapshotChoice {
    /// A lack of space is no reason against a snapshot.
    static func isHealthy(_ answer: EndpointPoll.Answer) -> Bool {
        guard answer.isCurrent, let status = answer.status else { return false }
        let corruption = "memberID:\(status.header?.memberID ?? 0) alarm:CORRUPT"
        return !status.errors.contains { $0.hasPrefix(corruption) || $0 == Etcdserverpb.StatusResponse.diskStalled }
    }

    static func best(of answers: [EndpointPoll.Answer], mayBeOld: Bool) throws(ExitError) -> Endpoint {
        let answered = answers.filter { $0.status != nil && $0.refusal == nil }
        if let other = answered.first(where: { $0.status?.header?.clusterID != answered[0].status?.header?.clusterID }) {
            throw refusal("\(answered[0].endpoint) and \(other.endpoint) belong to different clusters; give the endpoints of one")
        }
        if let best = mostAdvanced(answered.filter(isHealthy)) { return best }
        if let failure = answers.compactMap(\.loginFailure).first { throw refusal("\(failure); check --user and --password") }
        if let best = mostAdvanced(answered) {
            if mayBeOld { return best }
            throw refusal(
                "no endpoint is healthy and has a quorum, so a snapshot could lack acknowledged writes; to save the "
                    + "data of the most up-to-date member, \(best), anyway, \(overrideAdvice)")
        }
        let reasons = answers.map { "\($0.endpoint): \($0.refusal ?? $0.failure?.description ?? "context deadline exceeded")" }
        throw refusal("no endpoint tells its status (\(reasons.joined(separator: "; "))); check --endpoints, and that the members are running")
    }

    /// Sends a linearizable read on the connection that the snapshot will use. A member answers it once it has every acknowledged write.
    /// Returns the member's revision then, or 0 if the user may not read it.
    static func requireCurrent(_ client: BlockingClient) throws(ExitError) -> Int64 {
        var options: GetOptions = GetOptions()
        options.countOnly = true
        // A member that refuses all calls would refuse the snapshot too, so the read is not retried.
        var reason: String?
        let warn: ((Int, GRPCStatus) -> Void)? = client.channel.onAttemptFailed
        client.channel.onAttemptFailed = { attempt, status in
            guard Etcdserverpb.StatusResponse.refusals.contains(status.message) else { return warn?(attempt, status) ?? () }
            reason = status.message
            client.channel.close()
        }
        defer { client.channel.onAttemptFailed = warn }
        do throws(ClientError) { return try client.get(.key(Array("health".utf8)), options).header.revision } catch {
            if let reason { throw refusal(reason) }
            // Permissions are checked behind the read barrier.
            if error.code == GRPCCode.permissionDenied { return 0 }
            if error.code == GRPCCode.invalidArgument || error.code == GRPCCode.unauthenticated { throw refusal(error.description) }
            throw refusal(
                "\(error): \(client.channel.configuration.endpoints[0]) has not confirmed that it has every acknowledged write. Check --endpoints "
                    + "and that the member runs, or ask another member. If the cluster has lost its quorum, "
                    + "\(overrideAdvice) to save what this member has"
            )
        }
    }

    private static let overrideAdvice: String = "add --consistency=s or set ETCDCTL_CONSISTENCY=s"

    /// The first of equals.
    private static func mostAdvanced(_ answers: [EndpointPoll.Answer]) -> Endpoint? {
        answers.max { ($0.status?.raftAppliedIndex ?? 0) < ($1.status?.raftAppliedIndex ?? 0) }?.endpoint
    }

    private static func refusal(_ text: String) -> ExitError { ExitError(ExitError.Status.interrupted, text) }
}
