import EtcdWire
import Replica
import Testing

@Suite struct ServiceStatusTests {
    @Test(arguments: ServiceStatus.allCases)
    func `a member answers probes in every status, and refuses clients in words on which they try another`(status: ServiceStatus) {
        #expect(status.admission(of: .control) == .serve)
        #expect((status.admission(of: .client) == .serve) == (status == .serving))
        #expect(status.refusal.map(Etcdserverpb.StatusResponse.refusals.contains) ?? [.starting, .serving].contains(status))
        #expect(status.mayBecome(.serving) == (status != .shutOut))
    }
}
