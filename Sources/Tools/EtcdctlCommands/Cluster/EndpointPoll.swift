import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// Asks several endpoints at once how they are, for a command that needs one of them. Those that are down or hang do not hold it up.
enum EndpointPoll {
    struct Answer {
        let endpoint: Endpoint
        var status: Etcdserverpb.StatusResponse?
        /// It has answered a linearizable read, so it has every write that was acknowledged before the poll.
        var isCurrent = false
        /// Why there is no status.
        var failure: ClientError?
        /// An official member may tell its status to a client whose read it refuses for want of a valid login.
        var loginFailure: ClientError?
        /// Why the member serves no client, as when it is fenced.
        var refusal: String?

        var leads: Bool { status.map { $0.leader != 0 && $0.leader == $0.header?.memberID } ?? false }
    }

    /// How long the others may take once an answer is good enough.
    private static let grace = Interval.seconds(1)

    /// The answers in the order of the endpoints, as far as they have come within the client's timeout.
    static func ask(_ endpoints: [Endpoint], _ client: BlockingClient, isEnough: (Answer) -> Bool) -> [Answer] {
        var answers = endpoints.map { Answer(endpoint: $0) }
        var open = 2 * endpoints.count
        var calls: [UnaryCall] = []
        var deadline = client.deadline
        let read = Etcdserverpb.RangeRequest.with { ($0.key, $0.countOnly) = (Array("health".utf8), true) }
        for (index, endpoint) in endpoints.enumerated() {
            let channel = client.channel(to: endpoint)
            // A failure here is an answer, and not worth a warning.
            channel.onAttemptFailed = { if Etcdserverpb.StatusResponse.refusals.contains($1.message) { answers[index].refusal = $1.message } }
            calls.append(
                channel.unary(.status, Etcdserverpb.StatusRequest().encoded(), deadline: deadline, silenceMax: client.silenceMax) { outcome in
                    open -= 1
                    do throws(ClientError) { answers[index].status = try Etcdserverpb.StatusResponse(answer: outcome) } catch {
                        answers[index].failure = error
                    }
                })
            calls.append(
                channel.unary(.range, read.encoded(), deadline: deadline, silenceMax: client.silenceMax) { outcome in
                    open -= 1
                    // Permissions are checked behind the read barrier.
                    guard case .failure(let status) = outcome, status.code != GRPCCode.permissionDenied else {
                        answers[index].refusal = nil
                        return answers[index].isCurrent = true
                    }
                    if status.code == GRPCCode.invalidArgument || status.code == GRPCCode.unauthenticated {
                        answers[index].loginFailure = ClientError(status: status)
                    }
                })
        }
        while open > 0, Clock.now < deadline, answers.contains(where: { $0.refusal == nil }) {
            if answers.contains(where: isEnough) { deadline = min(deadline, Clock.now + grace) }
            client.loop.turn(until: deadline == .distantFuture ? nil : deadline)
        }
        for call in calls { call.cancel() }
        for endpoint in endpoints { client.channel(to: endpoint).onAttemptFailed = client.channel.onAttemptFailed }
        return answers
    }
}
