import Doctor
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// Has a `MemberSurvey` ask the given endpoints how they are, for a command that needs one of them. Those that are down or hang do not hold it up.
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
    static func ask(_ client: BlockingClient, isEnough: (Answer) -> Bool) -> [Answer] {
        let survey = MemberSurvey(client, .init(silenceMax: client.silenceMax))
        let deadline: Instant = client.deadline
        var answers: [Answer] = survey.given.map { Answer(endpoint: $0.endpoint) }
        let read = Etcdserverpb.RangeRequest.with { ($0.key, $0.countOnly) = (Array("health".utf8), true) }
        for (index, address) in survey.given.enumerated() {
            survey.askStatus(at: address, deadline: deadline) { answer in
                do throws(ClientError) { answers[index].status = try answer.get() } catch { answers[index].failure = error }
            }
            survey.call(.range, read.encoded(), at: address, deadline: deadline) { (answer: MemberSurvey.Answer<Etcdserverpb.RangeResponse>) in
                // Permissions are checked behind the read barrier.
                guard case .failure(let error) = answer, error.code != GRPCCode.permissionDenied else {
                    address.refusal = nil
                    return answers[index].isCurrent = true
                }
                if error.code == GRPCCode.invalidArgument || error.code == GRPCCode.unauthenticated { answers[index].loginFailure = error }
            }
        }
        func isOver() -> Bool { survey.given.allSatisfy(\.openCalls.isEmpty) || survey.given.allSatisfy { $0.refusal != nil } }
        survey.wait(until: deadline) { isOver() || answers.contains(where: isEnough) }
        survey.wait(until: min(deadline, Clock.now + grace), isOver)
        survey.reset()
        for (index, address) in survey.given.enumerated() {
            answers[index].refusal = address.refusal
            // A failure was an answer here, but is worth a warning in the command's next call.
            address.channel.onAttemptFailed = client.channel.onAttemptFailed
        }
        return answers
    }
}
