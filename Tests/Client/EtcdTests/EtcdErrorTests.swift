import EtcdClientCore
import EtcdHTTP
import EtcdWire
import Testing

@testable import Etcd

@Suite struct EtcdErrorTests {
    private func error(_ code: EtcdError.Code, mayHaveRun: Bool, writes: Bool) -> EtcdError {
        EtcdError(ClientError(status: GRPCStatus(code: code.rawValue, message: "failed", mayHaveRun: mayHaveRun)), writes: writes)
    }

    @Test(arguments: [EtcdError.Code.unavailable, .deadlineExceeded, .resourceExhausted])
    func `only a write that was sent has an unknown outcome`(code: EtcdError.Code) {
        #expect(error(code, mayHaveRun: true, writes: true).outcome == .unknown)
        #expect(error(code, mayHaveRun: false, writes: true).outcome == .notDone)
        #expect(error(code, mayHaveRun: true, writes: false).outcome == .notDone)
    }

    @Test(arguments: [EtcdError.Code.invalidArgument, .permissionDenied, .unauthenticated])
    func `a write that the server rejects is not done`(code: EtcdError.Code) {
        #expect(error(code, mayHaveRun: true, writes: true).outcome == .notDone)
    }

    @Test func `a known error of the server has a reason`() {
        #expect(EtcdError(ClientError(GRPCError.compacted)).reason == .compacted)
        #expect(error(.unavailable, mayHaveRun: true, writes: false).reason == nil)
    }

    @Test func `the description warns of an unknown outcome`() {
        #expect(error(.unavailable, mayHaveRun: true, writes: true).description == "failed (the outcome is unknown)")
    }
}
