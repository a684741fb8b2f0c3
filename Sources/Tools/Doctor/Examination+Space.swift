import EtcdBase
import EtcdSystem
import EtcdWire

extension Examination {
    /// Asks one of our members what takes the space, if that is short. The official etcd lacks the call, and earlier releases its part about history.
    func surveySpace() {
        let diagnosis = Diagnosis(facts)
        let ours = diagnosis.answering.filter { $0.metrics?.isOurs != false }
        guard diagnosis.isShortOfSpace, let member = ours.first(where: { $0.metrics != nil }) ?? ours.first, let address = route(to: member.id) else {
            return
        }
        var survey = SpaceSurvey()
        while let request = survey.next {
            var answer: Usagepb.ChildrenResponse?
            var isOver = false
            call(.children, request, .space, at: address) { (response: Usagepb.ChildrenResponse?) in (answer, isOver) = (response, true) }
            wait(until: Clock.now + patience) { isOver }
            // The keys that the caller may read say nothing about the whole.
            guard let answer, !answer.partial else { return }
            survey.take(answer)
        }
        facts.spaceSurvey = survey
    }
}
