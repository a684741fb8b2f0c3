import EtcdBase
import EtcdWire

extension Examination {
    /// Asks one of our members what takes the space, if that is short. The official etcd lacks the call, and earlier releases its part about history.
    func surveySpace() {
        let diagnosis = Diagnosis(facts)
        let ours = diagnosis.answering.filter { $0.metrics?.isOurs != false }
        guard diagnosis.isShortOfSpace, let member = ours.first(where: { $0.metrics != nil }) ?? ours.first, let address = survey.route(to: member.id)
        else {
            return
        }
        var space = SpaceSurvey()
        while let request = space.next {
            let answer: Usagepb.ChildrenResponse? = response(survey.ask(.children, request.encoded(), at: address), to: .space, at: address)
            // The keys that the caller may read say nothing about the whole.
            guard let answer, !answer.partial else { return }
            space.take(answer)
        }
        facts.spaceSurvey = space
    }
}
