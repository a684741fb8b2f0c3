import EtcdBase
import Testing

@testable import Pods

struct PodStopTests {
    @Test func `of two pods that are deleted together, one waits for the other`() {
        var scene = PodScene(serving: 3)
        scene.terminate(1, 2)
        #expect(scene.step(1) == .stop)
        #expect(scene.reason(2).contains("waits for etcd-1"))
    }

    @Test(arguments: [(3, false), (4, false), (5, true)]) func `a member stops beside one that is down only if a majority stays`(
        count: Int, stops: Bool
    ) {
        var scene = PodScene(serving: count)
        scene.unlink(1)
        scene.terminate(2)
        #expect((scene.step(2) == .stop) == stops)
    }

    @Test(arguments: [1, 2]) func `a cluster without a voter to spare can be updated`(count: Int) {
        var scene = PodScene(serving: count)
        scene.terminate(count - 1)
        #expect(scene.step(count - 1) == .stop)
    }

    @Test func `a pod that was never ready stops although it does not reach the ready majority`() {
        var scene = PodScene(serving: 3)
        scene.unlink(0)
        scene.unlink(1)
        scene.terminate(2)
        #expect(scene.reason(2).hasSuffix("waits for etcd-0, etcd-1"))
        scene.pods[2]?.hasBeenReady = false
        #expect(scene.step(2) == .stop)
    }

    @Test func `a signal without a deletion stops the member at once`() {
        var scene = PodScene(serving: 3)
        scene.unlink(1)
        scene.pods[2]?.terminatedFor = .zero
        #expect(scene.step(2) == .stop)
    }

    @Test func `only a deleted pod that was ready waits for the Service to remove it`() {
        var scene = PodScene(serving: 4)
        scene.terminate(0, 1, 2)
        scene.pods[1]?.terminatedFor = .seconds(3)
        scene.pods[2]?.hasBeenReady = false
        scene.pods[3]?.terminatedFor = .zero
        let delays = scene.pods.mapValues { PodRules(set: scene.state, own: $0).stopDelay }
        #expect(delays == [0: .seconds(1), 1: .zero, 2: .zero, 3: .zero])
    }

    @Test func `a scale of 0 removes nobody, and stops the highest number first`() {
        var scene = PodScene(serving: 3)
        scene.state.replicas = 0
        scene.terminate(0, 1, 2)
        #expect(scene.reason(0).contains("in turn"))
        #expect(scene.step(2) == .stop)
    }

    @Test func `the leader removes a dead member first, and the others stay meanwhile`() {
        var scene = PodScene(serving: 3)
        scene.state.replicas = 1
        scene.unlink(2)
        scene.terminate(0, 1, 2)
        #expect(scene.step(0) == .remove(PodScene.id(2)))
        #expect(scene.reason(1).contains("are removed"))
    }

    @Test func `no member is removed while those that stay are no majority`() {
        var scene = PodScene(serving: 3)
        scene.state.replicas = 2
        scene.unlink(1)
        #expect(scene.step(0) == .nothing)
    }

    @Test func `a pod is not ready while it does not reach one that serves`() throws {
        var scene = PodScene(serving: 3)
        scene.unlink(1)
        let own = try #require(scene.pods[2])
        #expect(PodRules(set: scene.state, own: own).objectionToReadiness == "this member and etcd-1 do not reach each other")
        scene.state.pods[1]?.isReady = false
        #expect(PodRules(set: scene.state, own: own).objectionToReadiness == nil)
    }

    @Test func `containers restart for a new password one at a time, and not during an update`() {
        var scene = PodScene(serving: 3)
        for number in 0..<3 { scene.pods[number]?.hasOutdatedPassword = true }
        scene.state.pods[2]?.isOutdated = true
        #expect(scene.step(0) == .nothing)
        scene.state.pods[2]?.isOutdated = false
        #expect(scene.step(1) == .stop)
        #expect(scene.step(0) == .nothing)
    }
}
