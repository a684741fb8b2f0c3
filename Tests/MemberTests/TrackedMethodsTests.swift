import Replica
import Service
import Testing

@testable import Member

@Suite struct TrackedMethodsTests {
    @Test(arguments: ServedMethod.allCases)
    func `a proxy tracks exactly the calls that a replica can`(method: ServedMethod) {
        guard case .replica(let request) = method.handler else {
            #expect(!method.isTrackable)
            return
        }
        #expect(method.isTrackable == request.isTrackable)
    }
}
