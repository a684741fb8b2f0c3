import EtcdBase
import Testing

@testable import Pods

struct PodAdviceTests {
    @Test(arguments: [PodScene(empty: 3), PodScene(logs: [nil, nil, nil])])
    func `pods that cannot start with an outdated template are to be deleted, and the data is kept`(start: PodScene) {
        var scene = start
        for number in [0, 1] { scene.state.pods[number] = .init(uid: "broken", isOutdated: true, hasWaitingContainer: true) }
        #expect(scene.reason(2).hasSuffix("kubectl delete pod etcd-0 etcd-1"))
        #expect(!scene.reason(2).contains("recovery."))
    }

    @Test func `no recovery is advised while pods cannot start`() {
        var scene = PodScene(logs: [5, 5, nil])
        for number in [0, 1] { scene.state.pods[number] = .init(uid: "broken", hasWaitingContainer: true) }
        #expect(scene.reason(2).hasSuffix("kubectl describe pod etcd-0 etcd-1"))
    }

    @Test func `no recovery is advised while most members run with their data`() {
        var scene = PodScene(serving: 3)
        for number in 0..<3 {
            scene.pods[number]?.status?.role = .leaderless
            scene.state.pods[number]?.isReady = false
        }
        #expect(scene.reason(0).contains("do not reach each other"))
        #expect(!scene.reason(0).contains("recovery."))
    }

    @Test func `a second copy of the volumes needs only a new ConfigMap`() {
        var scene = PodScene(logs: [5])
        scene.state.record.former = [ClusterID(2)]
        scene.idle(0, index: 9, cluster: ClusterID(2))
        scene.pods[0]?.data?.isCopy = true
        #expect(scene.reason(0).contains("kubectl delete configmap etcd-cluster"))
        scene.state.record = ClusterRecord()
        _ = scene.step(0)
        #expect(scene.step(0) == .restoreCopy)
    }

    @Test func `a changed peer URL stops an update, but not a restart`() throws {
        var scene = PodScene(serving: 3)
        scene.pods[2]?.status?.peerURLChange = .init(stored: "http://old:2380", configured: "http://new:2380")
        let own = try #require(scene.pods[2])
        #expect(scene.reason(2).contains("http://old:2380, but the pod is configured with http://new:2380"))
        #expect(PodRules(set: scene.state, own: own).objectionToReadiness == nil)
        scene.state.pods[1]?.isOutdated = true
        #expect(PodRules(set: scene.state, own: own).objectionToReadiness == scene.reason(2))
    }

    @Test func `a restore uses only the release's own backups`() throws {
        let (production, staging, restored) = (PodScene.cluster, ClusterID(2), ClusterID(3))
        var record = PodScene(logs: [5]).state.record
        #expect(try record.clustersToRestore(.selected, saved: [production, staging], writesBackups: true) == [production])
        record.reports[0]?.data?.isCopy = true
        record = try #require(ClusterRecord(fields: record.replacingAll(with: staging).replacingAll(with: restored).fields))
        #expect(try record.clustersToRestore(.selected, saved: [staging, restored, production], writesBackups: true) == [staging, restored])
        #expect(try record.clustersToRestore(.latest, saved: [staging, restored, production], writesBackups: true) == [restored])
        #expect((try? record.clustersToRestore(.latest, saved: [production], writesBackups: true)) == nil)
        #expect(try ClusterRecord().clustersToRestore(.latest, saved: [production], writesBackups: true) == [production])
        #expect((try? ClusterRecord().clustersToRestore(.latest, saved: [production, staging], writesBackups: true)) == nil)
    }

    @Test func `one pod names the step for a lost node`() {
        var scene = PodScene(serving: 3)
        scene.state.pods[0] = .init(uid: "new", isUnschedulable: true)
        let advice = scene.pods.mapValues { PodRules(set: scene.state, own: $0).adviceForOtherPods }
        #expect(advice[1]?[0]?.contains("kubectl delete persistentvolumeclaim data-etcd-0") == true)
        #expect(advice[2] == [:])
    }

    @Test func `with other ordinals no cluster is bootstrapped and no member is removed`() {
        for var scene in [PodScene(empty: 3), PodScene(serving: 3)] {
            scene.state.firstOrdinal = 1
            scene.state.replicas = 2
            #expect(scene.reason(0).contains("spec.ordinals.start"))
        }
    }

    @Test func `with other ordinals a deleted pod still waits while the majority needs it`() {
        var scene = PodScene(serving: 3)
        scene.state.firstOrdinal = 1
        scene.unlink(2)
        scene.terminate(0)
        #expect(scene.reason(0).contains("the majority needs this member"))
    }

    @Test func `a password is generated only for data that is known to have none`() {
        #expect(PodScene(empty: 3).state.allowsNewPassword(hasOwnData: false))
        #expect(!PodScene(empty: 3).state.allowsNewPassword(hasOwnData: true))
        var scene = PodScene(serving: 1)
        #expect(scene.state.allowsNewPassword(hasOwnData: true))
        scene.pods[0]?.hasRootPassword = true
        #expect(scene.step(0) == .nothing)
        #expect(!scene.state.allowsNewPassword(hasOwnData: false))
    }

    @Test func `only the data of another Service or namespace is a copy`() throws {
        let own = "http://etcd-0.etcd-headless.new.svc.cluster.local:2380"
        let settings = try PodSettings(statefulSet: "etcd", name: "etcd-0", peerURLs: [TransportURL(own)], dataDirectory: "data")
        for other in ["http://etcd-0.etcd-headless.old.svc.cluster.local:2380", "http://my-etcd-0.my-etcd-headless.new.svc:2380"] {
            #expect(settings.isCopy(ownURLs: [other], all: [other]))
            #expect(settings.isCopy(ownURLs: [], all: [other]))
            #expect(!settings.isCopy(ownURLs: [other], all: [other, own]))
        }
        for same in [own, "https://etcd-0.etcd-headless.new.svc:2380", "http://10.0.0.1:2380", "http://etcd-0.example.com:2380"] {
            #expect(!settings.isCopy(ownURLs: [same], all: [same]))
        }
    }
}
