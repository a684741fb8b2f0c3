import EtcdBase
import Testing

@testable import Simulation

@Suite struct SteadyConditionTests {
    static let conditions: [(founders: Int, condition: SteadyCondition)] = [
        (5, SteadyCondition(roundTrip: .milliseconds(300))),
        (3, SteadyCondition(roundTrip: .milliseconds(700), onlySlot: 0)),
        (3, SteadyCondition(heartbeatInterval: .seconds(1), roundTrip: .milliseconds(1500))),
        (3, SteadyCondition(roundTrip: .milliseconds(40), bitsPerSecond: 1_000_000, queueTime: .milliseconds(500))),
        (3, SteadyCondition(syncTime: .milliseconds(1200))),
        (3, SteadyCondition(syncTime: .milliseconds(1200), onlySlot: 0)),
    ]

    @Test(arguments: conditions)
    func `requests finish while the condition lasts`(founders: Int, condition: SteadyCondition) {
        var options = World.Options(seed: 1, duration: condition.heartbeatInterval.scaled(by: 1500))
        options.profile = .slow
        options.founders = founders
        options.condition = condition
        let run = Run(options)
        #expect(run.violations == [])
        #expect(run.progressRounds >= 2)
    }
}
