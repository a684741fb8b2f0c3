import EtcdBase
import Testing

@testable import Pods

struct PeerTLSTests {
    private func settings(isGenerating: Bool = true) throws -> PodSettings {
        var settings = try PodSettings(statefulSet: "etcd", name: "etcd-1", peerURLs: [TransportURL("http://etcd-1.here:2380")], dataDirectory: "/d")
        settings.peerSecret = isGenerating ? "secret" : nil
        return settings
    }

    @Test(arguments: [("all", PeerTLS.all), ("0,2", .only([0, 2])), ("", .off)])
    func `the record keeps the schemes`(field: String, tls: PeerTLS) throws {
        let record = try #require(ClusterRecord(fields: ["cluster": "c1-1", "peer-tls": field]))
        #expect(record.peerTLS == tls)
        #expect(record.fields["peer-tls"] == field)
    }

    @Test func `the stored members give each pod its scheme`() throws {
        let settings = try settings()
        #expect(settings.peerTLS(of: []) == nil)
        #expect(settings.peerTLS(of: [["http://etcd-0.here:2380"]]) == .off)
        #expect(settings.peerTLS(of: [["https://etcd-0.here:2380"], ["http://etcd-1.here:2380"]]) == .only([0]))
        #expect(settings.peerTLS(of: [["https://etcd-0.here:2380"], ["http://outside:2380"]]) == .all)
        #expect(settings.peerTLS(of: [["https://etcd-0.there:2380"]]) == .all)
        #expect([0, 1].map { settings.peerURL(of: $0, .only([0]))?.text } == ["https://etcd-0.here:2380", "http://etcd-1.here:2380"])
    }

    @Test func `without a Secret for the CA the flags decide`() throws {
        let settings = try settings(isGenerating: false)
        #expect(settings.using(.all).peerURL.text == "http://etcd-1.here:2380")
        #expect(settings.change(from: ["https://etcd-1.here:2380"])?.needsOnlyRestart == false)
    }

    @Test func `data outranks the record, and a pod that knows neither uses TLS`() {
        var own = OwnPod(number: 0, uid: "uid", data: VolumeData(cluster: PodScene.cluster, member: PodScene.id(0), voters: []), storedTLS: .off)
        #expect(own.peerTLS(by: ClusterRecord(peerTLS: .all)) == .off)
        own.data = nil
        #expect(own.peerTLS(by: ClusterRecord(peerTLS: .only([1]))) == .only([1]))
        #expect(own.peerTLS(by: nil) == .all)
    }

    @Test func `only the restore of a cluster without TLS has no TLS`() {
        let earlier = ClusterRecord(cluster: PodScene.cluster)
        #expect(!earlier.successorUsesTLS(isRestore: true, founder: 0))
        #expect(earlier.successorUsesTLS(isRestore: false, founder: 0))
        #expect(ClusterRecord().successorUsesTLS(isRestore: true, founder: 0))
        #expect(ClusterRecord(cluster: PodScene.cluster, peerTLS: .all).successorUsesTLS(isRestore: true, founder: 0))
    }

    @Test func `a lost record gets the schemes together with the cluster`() {
        var scene = PodScene(logs: [7, 7, nil])
        scene.state.record = ClusterRecord(reports: scene.state.record.reports)
        scene.pods[0]?.storedTLS = .all
        #expect(scene.step(0) == .start(.withData))
        #expect(scene.state.record.peerTLS == .all)
    }

    @Test func `a joining pod starts again when the leader records other schemes`() {
        var scene = PodScene(serving: 3)
        scene.idle(2)
        scene.pods[2]?.start = .joining
        #expect(scene.step(2) == .nothing)
        scene.pods[0]?.status?.peerTLS = .all
        _ = scene.step(0)
        #expect(scene.step(2) == .restart)
    }

    @Test func `a member whose scheme was changed stops without its links, unless another pod is down`() throws {
        var scene = PodScene(serving: 3)
        scene.pods[1]?.status?.peerURLChange = try settings().change(from: ["https://etcd-1.here:2380"])
        for other in [0, 2] { scene.pods[1]?.status?.members[other].isLinked = false }
        #expect(scene.reason(1).contains("Delete this pod"))
        scene.terminate(1)
        scene.state.pods[2]?.isReady = false
        #expect(scene.reason(1).contains("waits for etcd-2"))
        scene.state.pods[2]?.isReady = true
        #expect(scene.step(1) == .stop)
    }
}
