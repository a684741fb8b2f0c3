import EtcdBase
import Testing

@testable import Pods

struct PodStartTests {
    @Test func `only the first pod founds a cluster, on the volume that has staged it`() {
        var scene = PodScene(empty: 3)
        #expect(scene.step(0) == .replaceCluster(from: nil))
        #expect(scene.reason(1) != "")
        scene.state.record = scene.state.record.replacingAll(with: PodScene.cluster)
        #expect(scene.reason(0).contains("recovery.lostCluster=c1-1"))
        scene.pods[0]?.staged = PodScene.cluster
        #expect(scene.step(0) == .useStaged)
    }

    @Test(arguments: [false, true]) func `nothing is founded while a volume may have data`(isAnnotated: Bool) {
        var scene = PodScene(empty: 3)
        scene.pods[0]?.isToldToFound = isAnnotated
        scene.state.pods[2]?.uid = "later"
        #expect(scene.reason(0).contains("etcd-2 has not reported"))
        scene.idle(2, index: 5)
        #expect(scene.reason(0).contains("etcd-2 has data"))
        scene.place(OwnPod(number: 2, uid: "uid", data: .unreadable))
        #expect(scene.reason(0).contains("cannot be read"))
        scene.idle(2)
        scene.state.spareClaims = [3]
        #expect(scene.reason(0).contains("data-etcd-3 may have data"))
    }

    @Test func `backups show that there was a cluster`() {
        var scene = PodScene(empty: 1)
        scene.state.annotations["etcd-swift/backups"] = "here"
        scene.state.record.backups = BackupExchange(settings: "elsewhere", newest: .zero)
        #expect(scene.reason(0).contains("etcd-backup has not reported"))
        scene.state.record.backups.settings = "here"
        #expect(scene.step(0) == .replaceCluster(from: nil))
        scene.state.record.backups.newest = PodScene.cluster
        #expect(scene.reason(0).contains("recovery.lostCluster=c1-0"))
        scene.request(.lostCluster)
        #expect(scene.step(0) == .replaceCluster(from: .latest))
    }

    @Test func `a backup is restored unasked only if no pod has data`() {
        var scene = PodScene(logs: [nil, nil, 7])
        scene.state.annotations = ["etcd-swift/backups": "here", "etcd-swift/without-data": "restore"]
        #expect(scene.reason(0).contains("etcd-2 has data"))
        scene.idle(2)
        #expect(scene.step(0) == .replaceCluster(from: .latest))
    }

    @Test func `a lost cluster goes on from its newest survivor, once`() {
        var scene = PodScene(logs: [nil, 90, nil, nil, nil])
        scene.request(.lostCluster)
        scene.state.pods[3] = nil
        #expect(scene.reason(1).contains("etcd-3 has not reported"))
        scene.idle(3, index: 70, term: 3)
        #expect(scene.reason(1) != "")
        #expect(scene.step(3) == .start(.forced))
        #expect(scene.state.request == nil)
    }

    @Test func `a survivor raises the revision unless it has all writes or was forced by the flag`() {
        func raises(_ start: PodScene, _ number: Int) -> Bool? {
            var scene = start
            guard scene.step(number) == .start(.forced), let pod = scene.pods[number] else { return nil }
            return PodRules(set: scene.state, own: pod).forceRaisesRevision
        }
        var lost = PodScene(logs: [nil, nil, 7])
        lost.request(.lostCluster)
        #expect(raises(lost, 2) == true)
        _ = lost.step(2)
        lost.state.annotations = [:]
        #expect(raises(lost, 2) == true, "the request was withdrawn after the survivor was chosen")

        var flagged = PodScene(logs: [nil, nil, 7])
        flagged.pods[2]?.hasForceFlag = true
        #expect(raises(flagged, 2) == false)

        var smaller = PodScene(logs: [8, 8, 8])
        smaller.state.replicas = 1
        smaller.state.pods = smaller.state.pods.filter { $0.key == 0 }
        #expect(raises(smaller, 0) == false)
    }

    @Test func `a cluster is given up only if most of its volumes are lost`() {
        var scene = PodScene(logs: [5, 5, nil])
        scene.request(.startEmpty)
        #expect(scene.step(0) == .start(.withData))
        scene.idle(1)
        #expect(scene.step(0) == .replaceCluster(from: nil))
    }

    @Test func `a learner is no survivor`() {
        var scene = PodScene(logs: [nil, nil])
        scene.idle(2, index: 3)
        scene.request(.lostCluster)
        #expect(scene.reason(0).contains("no voter's data is left"))
    }

    @Test func `a cluster that serves is not lost, and the request does not count later`() {
        for request in [StatefulSetState.Request.lostCluster, .startEmpty] {
            var scene = PodScene(serving: 3, leader: 1)
            scene.idle(0, index: 5)
            scene.request(request)
            #expect(scene.step(0) == .start(.withData))
            #expect(scene.step(1) == .nothing)
            #expect(scene.state.request == nil)
        }
    }

    @Test func `a restored cluster starts when the earlier one has stopped`() {
        var scene = PodScene(serving: 2)
        scene.request(.restore)
        #expect(scene.step(0) == .replaceCluster(from: .selected))
        #expect(scene.step(1) == .nothing)
        scene.state.record = scene.state.record.replacingAll(with: ClusterID(2))
        scene.idle(0, index: 5)
        scene.pods[0]?.staged = ClusterID(2)
        #expect(scene.reason(0).contains("etcd-1 still runs"))
        #expect(scene.step(1) == .restart)
        scene.idle(1, index: 5)
        #expect(scene.reason(1) != "")
        #expect(scene.step(0) == .moveDataAside)
        scene.pods[0]?.data = nil
        #expect(scene.step(0) == .useStaged)
    }

    @Test func `a restored cluster waits for a pod that may have joined the earlier cluster`() {
        var scene = PodScene(logs: [nil, nil])
        scene.place(OwnPod(number: 1, uid: "uid", start: .joining))
        scene.state.record = scene.state.record.replacingAll(with: ClusterID(2))
        scene.pods[0]?.staged = ClusterID(2)
        #expect(scene.reason(0).contains("etcd-1 still runs"))
        #expect(scene.step(1) == .restart)
        scene.idle(1)
        #expect(scene.step(0) == .useStaged)
    }

    @Test func `pods with different clusters and no record say how to keep one cluster`() {
        var scene = PodScene(serving: 1)
        scene.state.record = ClusterRecord()
        scene.state.replicas = 3
        #expect(!scene.reason(0).contains("delete"))
        scene.place(OwnPod(number: 2, uid: "uid", data: VolumeData(cluster: ClusterID(2), member: PodScene.id(2), voters: [])))
        #expect(scene.reason(0).contains("choose the cluster to keep"))
    }

    @Test func `a forced member that was joined too early says how to repeat the recovery`() {
        var scene = PodScene(serving: 1)
        scene.state.record.survivor = PodScene.id(0)
        scene.pods[0]?.start = .forced
        scene.pods[0]?.status?.members.append(.init(id: PodScene.id(1), pod: 1, isLearner: true, isLinked: true))
        #expect(scene.reason(0).contains("kubectl delete pod --now etcd-0"))
        scene.idle(0, index: 5)
        #expect(scene.step(0) == .start(.forced))
    }

    @Test func `a removed member's data is moved aside, and another cluster's is left alone`() {
        var scene = PodScene(serving: 3)
        scene.idle(2, index: 5)
        scene.state.record.removed = [PodScene.id(2)]
        #expect(scene.step(2) == .moveDataAside)
        scene.idle(2, index: 5, cluster: ClusterID(2))
        #expect(scene.reason(2).contains("this volume holds cluster 2"))
        scene.idle(2)
        #expect(scene.step(2) == .start(.joining))
    }

    @Test func `a cluster without a record is adopted, but not one pod's beside others`() {
        var scene = PodScene(serving: 3)
        scene.state.record = ClusterRecord()
        #expect(scene.step(2) == .nothing)
        #expect(scene.state.record.name == "c1-1")
        scene.request(.restore)
        scene.state.record = ClusterRecord()
        #expect(scene.step(0) == .nothing)
        scene = PodScene(serving: 1)
        scene.state.record = ClusterRecord()
        scene.state.replicas = 3
        #expect(scene.reason(0).contains("do not agree"))
    }

    @Test func `a stopped cluster starts smaller only if that loses no write`() {
        for (last, isForced) in [(UInt64(8), true), (9, false)] {
            var scene = PodScene(logs: [8, 9, last])
            scene.state.replicas = 1
            scene.state.pods = scene.state.pods.filter { $0.key == 0 }
            #expect((scene.step(0) == .start(.forced)) == isForced)
        }
    }

    @Test func `a cluster starts smaller also if its logs name fewer voters than are in force`() {
        var scene = PodScene(logs: [8, 8, 8, 8])
        scene.state.replicas = 2
        scene.state.pods = scene.state.pods.filter { $0.key < 2 }
        scene.pods[0]?.data?.voters.remove(PodScene.id(2))
        #expect(scene.step(0) == .start(.forced))
    }

    @Test func `the flag that forces a cluster counts for one pod`() {
        var scene = PodScene(logs: [nil, 5, 5])
        scene.pods[1]?.hasForceFlag = true
        scene.pods[2]?.hasForceFlag = true
        #expect(scene.step(2) == .start(.forced))
        scene.state.record.survivor = nil
        #expect(scene.step(1) == .start(.withData))
    }
}
