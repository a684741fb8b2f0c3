import Testing

@testable import EtcdSystem

@Suite struct ProcessorsTests {
    @Test func `processors are counted by the mask and the control group's share`() {
        #expect(Processors.permitted(status: "Name:\tx\nCpus_allowed:\t3,0000000f\nCpus_allowed_list:\t0-3,32-33\n") == 6)
        #expect(Processors.quota("150000 100000\n") == 2 && Processors.quota("max 100000\n") == nil)
        #expect(Processors.count >= 1)
    }
}
