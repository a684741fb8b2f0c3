import EtcdWire
import Replica
import Testing

@Suite struct TrackedMethodsTests {
    @Test(arguments: GRPCMethod.allCases)
    func `a proxy tracks exactly the calls that a replica can`(method: GRPCMethod) {
        guard case .replica(let request) = method.handler else {
            #expect(!method.isTrackable)
            return
        }
        #expect(method.isTrackable == request.isTrackable)
    }
}
