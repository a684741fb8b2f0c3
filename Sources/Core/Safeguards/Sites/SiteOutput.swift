import EtcdBase
import EtcdWire
import Raft
import StateMachine

/// What `SiteTracking` asks the member to do after an event.
package struct SiteOutput {
    /// The changed record, which has to be durable before anything else is done.
    package internal(set) var memory: Sitepb.Memory?
    package internal(set) var messages: [Message] = []
    /// The peers to ask for their state. Each answer goes to `SiteTracking.surveyAnswered`.
    package internal(set) var questions: [(peer: MemberID, survey: UInt64)] = []
    /// The responses have no header yet.
    package internal(set) var answers: [(call: SiteCall, result: Result<Sitepb.SiteResponse, CallError>)] = []
    /// For the log.
    package internal(set) var warnings: [String] = []
    package internal(set) var errors: [String] = []
}

extension SiteOutput {
    init(answering call: SiteCall, _ response: Sitepb.SiteResponse) { answers = [(call, .success(response))] }
}
