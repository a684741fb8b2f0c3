import CommandLine
import EtcdClientCore
import EtcdWire
import Testing

@testable import EtcdctlCommands

@Suite struct SnapshotChoiceTests {
    private func answer(_ id: UInt64, applied: UInt64, isCurrent: Bool = true, cluster: UInt64 = 7, errors: [String] = []) -> EndpointPoll.Answer {
        var status = Etcdserverpb.StatusResponse()
        status.header = .with { ($0.clusterID, $0.memberID) = (cluster, id) }
        (status.raftAppliedIndex, status.errors) = (applied, errors)
        return EndpointPoll.Answer(endpoint: Endpoint("m\(id):2379"), status: status, isCurrent: isCurrent)
    }

    private func choice(_ answers: EndpointPoll.Answer..., mayBeOld: Bool = false) -> String {
        do throws(ExitError) { return try SnapshotChoice.best(of: answers, mayBeOld: mayBeOld).text } catch { return error.message }
    }

    @Test func `the most advanced healthy endpoint gives the snapshot`() {
        let down = EndpointPoll.Answer(endpoint: Endpoint("m9:2379"))
        #expect(choice(down, answer(1, applied: 5), answer(2, applied: 6), answer(3, applied: 6)) == "m2:2379")
        #expect(choice(answer(1, applied: 9, isCurrent: false), answer(2, applied: 6, errors: ["memberID:2 alarm:NOSPACE "])) == "m2:2379")
        let alarm = ["memberID:1 alarm:CORRUPT "]
        #expect(choice(answer(1, applied: 9, errors: alarm), answer(2, applied: 6, errors: alarm)) == "m2:2379")
        #expect(choice(down, down).hasPrefix("no endpoint tells its status (m9:2379: "))
    }

    @Test func `a choice that is not safe is left to the operator`() {
        let (behind, ahead) = (answer(1, applied: 5, isCurrent: false), answer(2, applied: 6, isCurrent: false))
        #expect(choice(behind, ahead).contains("m2:2379, anyway, add --consistency=s"))
        #expect(choice(behind, ahead, mayBeOld: true) == "m2:2379")
        #expect(choice(answer(1, applied: 5), answer(2, applied: 6, cluster: 8)).contains("different clusters"))
    }
}
