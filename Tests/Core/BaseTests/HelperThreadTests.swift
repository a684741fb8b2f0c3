import EtcdBase
import Synchronization
import Testing

@Suite struct HelperThreadTests {
    @Test func `waiting for a helper, or dropping it, ends after its work`() {
        let sum = Atomic(0)
        let helper = HelperThread { for _ in 0..<100_000 { sum.wrappingAdd(1, ordering: .relaxed) } }
        helper.wait()
        #expect(sum.load(ordering: .relaxed) == 100_000)
        do { _ = HelperThread { for _ in 0..<100_000 { sum.wrappingAdd(1, ordering: .relaxed) } } }
        #expect(sum.load(ordering: .relaxed) == 200_000)
    }

    @Test(arguments: [false, true]) func `both pieces of work are done on return`(isLong: Bool) {
        var (first, second) = (0, 0)
        HelperThread.run({ first = 1 }, beside: { second = 2 }, isLong: isLong)
        #expect(first == 1 && second == 2)
    }
}
