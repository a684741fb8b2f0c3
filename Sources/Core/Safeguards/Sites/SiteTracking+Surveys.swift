import EtcdBase
import EtcdWire
import Membership
import StateMachine

/// A member asks all others for their state when it starts, and before a call changes something.
extension SiteTracking {
    /// The survey at the start has not ended.
    package var awaitsFirstSurvey: Bool { surveys.awaitsFirst }

    /// To be called once, at the start, after `refresh`. Another site may have taken over while this member was down.
    package mutating func requireFirstSurvey() {
        surveys.awaitsFirst = isInUse && !isFenced && membership.members.values.contains { !$0.site.isEmpty }
    }

    package var isFirstSurveyDue: Bool { surveys.awaitsFirst && surveys.begun == 0 }

    package mutating func beginFirstSurvey(own: Sitepb.MemberState, now: Instant) -> SiteOutput {
        surveys.begin(for: nil, own: own, electionTimeout: configuration.electionTimeout, now: now)
    }

    /// `takeSurveyedCall` returns the call when the members have answered, or after half an election timeout.
    package mutating func beginSurvey(for call: SiteCall, own: Sitepb.MemberState, now: Instant) throws(CallError) -> SiteOutput {
        guard isInUse else { throw .site("this member has no site; start every member with --site", mayPass: false) }
        guard !surveys.isFull else { throw .grpc(.requestTooManyRequests) }
        return surveys.begin(for: call, own: own, electionTimeout: configuration.electionTimeout, now: now)
    }

    /// Returns the peer's state if `body` has it. That state counts as a greeting, which the member passes to `take`.
    package mutating func surveyAnswered(_ survey: UInt64, by peer: MemberID, _ body: Bytes?) -> Sitepb.MemberState? {
        surveys.answered(survey, by: peer, body)
    }

    /// The next call whose survey has ended, with the states of the peers that have answered.
    package mutating func takeSurveyedCall(now: Instant) -> (call: SiteCall, states: [MemberID: Sitepb.MemberState])? {
        while let survey = surveys.takeFinished(electionTimeout: configuration.electionTimeout, now: now) {
            if let call = survey.call { return (call, survey.states) }
        }
        return nil
    }
}
