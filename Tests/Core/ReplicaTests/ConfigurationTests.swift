import StateMachine
import Testing

@testable import Replica

@Suite struct ConfigurationTests {
    @Test func `an offline replay applies entries with the default settings of a member`() {
        #expect(ReplicaConfiguration().state == ReplicatedState.Configuration())
    }
}
