import EtcdBase
import Safeguards
import StateMachine

/// What the answer to a question to another member is for.
enum PeerCallPurpose {
    /// The number of a `V2Clearance.Round`.
    case v2(round: UInt64)
    /// The number of a `ForwardedLeaseCall`.
    case lease(UInt64)
    /// The term whose deadlines are asked for.
    case leaseDeadlines(Term)
    /// The number of the leader's `VersionMonitor.Round`.
    case version(round: UInt64)
    /// The number of a pending promotion.
    case promotion(UInt64)
    /// The number of a comparison (`CorruptionMonitor.Step.ask`).
    case hash(comparison: UInt64)
    /// The number of a survey (`SiteOutput.questions`).
    case state(survey: UInt64)
    /// A question of `RaisedRevisionCheck`.
    case raisedRevision
}

/// Questions to other members that are not answered yet.
struct PeerCalls {
    private var waiting: [UInt64: (to: MemberID, purpose: PeerCallPurpose)] = [:]
    private var next: UInt64 = 1

    mutating func ask(
        _ to: MemberID, _ question: RequestMethod, _ body: Bytes = Bytes(), token: Bytes = Bytes(), for purpose: PeerCallPurpose,
        into effects: inout Effects
    ) {
        waiting[next] = (to, purpose)
        effects.calls.append(PeerCall(id: next, to: to, question, body, token: token))
        next += 1
    }

    mutating func take(_ id: UInt64) -> (to: MemberID, purpose: PeerCallPurpose)? { waiting.removeValue(forKey: id) }
}

extension Replica {
    mutating func callAnswered(_ id: UInt64, _ answer: PeerAnswer, into effects: inout Effects) {
        guard let (member, purpose) = monitors.calls.take(id) else { return }
        switch purpose {
        case .lease(let question): leaseCalls.answered(question, answer, &state, stamp: stamp, now: now, effects.responses)
        case .leaseDeadlines(let term): leaseLeadership.deadlinesAnswered(of: term, answer, &state.lessor, now: now)
        case .v2(let round): v2Answered(round, from: member, answer, into: &effects)
        case .version(let round): versionAnswered(round, from: member, answer)
        case .promotion(let promotion): promotionAnswered(promotion, answer, into: &effects)
        case .hash(let comparison): corruption.answered(comparison, by: member, answer.successfulBody, raft)
        case .raisedRevision: raisedRevisionAnswered(by: member, answer, into: &effects)
        case .state(let survey): surveyAnswered(survey, by: member, answer, into: &effects)
        }
    }
}
