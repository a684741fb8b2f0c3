import EtcdBase
import Testing

@testable import Pods

struct PodWithoutAPITests {
    private func rules(
        _ own: OwnPod?, failure: APIFailure.Kind = .unavailable(retryAfter: .seconds(1)), wasWaiting: Bool = false, after time: Interval
    ) throws -> PodRulesWithoutAPI {
        PodRulesWithoutAPI(
            own: try #require(own), failure: failure, wasWaiting: wasWaiting, unansweredFor: time, unchangedFor: time,
            deniedFor: failure == .denied ? time : .zero)
    }

    @Test func `a member starts by its flags after four seconds, unless the record has held it back`() throws {
        let idle = PodScene(logs: [5]).pods[0]
        #expect(try !rules(idle, after: .seconds(3)).startsMember)
        #expect(try rules(idle, after: .seconds(4)).startsMember)
        #expect(try !rules(idle, wasWaiting: true, after: .seconds(4)).startsMember)
        #expect(try rules(idle, failure: .denied, wasWaiting: true, after: .seconds(20)).startsMember)
        #expect(try !rules(PodScene(serving: 1).pods[0], after: .seconds(4)).startsMember)
    }

    @Test func `a pod that does not reach a voter becomes ready only after 35 seconds`() throws {
        var scene = PodScene(serving: 3)
        #expect(try rules(scene.pods[0], after: .zero).isReady)
        scene.unlink(1)
        #expect(try !rules(scene.pods[0], after: .seconds(34)).isReady)
        #expect(try rules(scene.pods[0], after: .seconds(35)).isReady)
    }

    @Test func `members stop one after the other, within the notice of a spot node`() throws {
        var scene = PodScene(serving: 9)
        for number in [0, 1] { scene.pods[number]?.terminatedFor = .seconds(2) }
        #expect(try rules(scene.pods[0], after: .zero).stopsMember)
        #expect(try !rules(scene.pods[1], after: .zero).stopsMember)
        scene.pods[8]?.terminatedFor = .seconds(20)
        #expect(try rules(scene.pods[8], after: .zero).stopsMember)
    }

    @Test func `a member that the majority needs stops only for an uninstall`() throws {
        var scene = PodScene(serving: 3)
        scene.terminate(0)
        #expect(try !rules(scene.pods[0], after: .zero).stopsMember)
        scene.pods[0]?.terminatedFor = .seconds(35)
        #expect(try rules(scene.pods[0], after: .zero).stopsMember)
        scene.unlink(1)
        #expect(try !rules(scene.pods[0], after: .zero).stopsMember)
        #expect(try rules(scene.pods[0], failure: .notFound, after: .zero).stopsMember)
    }

    @Test func `the denials of a restarting API server neither start nor stop a member`() throws {
        let idle = PodScene(logs: [5]).pods[0]
        for wasWaiting in [false, true] { #expect(try !rules(idle, failure: .denied, wasWaiting: wasWaiting, after: .seconds(19)).startsMember) }
        var scene = PodScene(serving: 3)
        scene.terminate(0)
        scene.pods[0]?.terminatedFor = .seconds(35)
        scene.unlink(1)
        #expect(try !rules(scene.pods[0], failure: .denied, after: .seconds(19)).stopsMember)
        #expect(try rules(scene.pods[0], failure: .denied, after: .seconds(20)).stopsMember)
    }
}
