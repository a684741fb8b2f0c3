import EtcdBase
import Testing

@Suite struct BackoffTests {
    @Test func `a pause doubles up to its limit`() {
        let pauses = (0..<7).map { Interval.milliseconds(50).backedOff(times: $0, upTo: .seconds(1)).milliseconds }
        #expect(pauses == [50, 100, 200, 400, 800, 1000, 1000])
        #expect(Interval.seconds(2).backedOff(upTo: .seconds(30)) == .seconds(4))
    }

    @Test(arguments: [62, 63, 64, Int.max])
    func `any number of failures gives the limit`(times: Int) {
        #expect(Interval.seconds(1).backedOff(times: times, upTo: .seconds(30)) == .seconds(30))
    }
}
