import EtcdBase
import Testing

@testable import Pods

struct ClusterRecordTests {
    /// Users' clusters hold such records, so this text never changes.
    @Test func `a stored record is read and written whole`() throws {
        let stored = [
            "cluster": "c1-2", "former-clusters": "b,a", "voters": "1,2", "removed": "3", "survivor": "1", "forced-pod": "0",
            "pod-0": "uid=a-b state=idle cluster=c1 member=1 voters=1,2 term=2 index=70", "pod-1": "uid=c state=running",
            "backup-settings": "sum", "backup-cluster": "0", "backup-choice": "latest", "backup-recipient": "age1", "backup-url": "http://a:1",
            "backup-failure": "why",
        ]
        let record = try #require(ClusterRecord(fields: stored))
        #expect(record.fields.filter { !$0.value.isEmpty } == stored)
        #expect(record.reports[0]?.data?.index == 70)
    }

    @Test func `each restore after the loss of all volumes skips the revisions of the restores before it`() throws {
        var record = try #require(ClusterRecord(fields: ["cluster": "c1-1"]))
        for restores in 0..<3 as Range<UInt64> {
            #expect(ClusterReplacement.revisionsOfEarlierRestores(record) == restores * 1_000_000_000)
            record = record.replacingAll(with: ClusterID(restores + 1))
        }
    }

    @Test func `what is damaged does not read as empty`() {
        #expect(ClusterRecord(fields: ["cluster": "mine"]) == nil)
        #expect(PodReport("uid=a state=idle cluster=?") == nil)
    }

    @Test func `the API server says how long to wait`() {
        #expect(APIFailure.kind(status: 429, retryAfter: "7") == .unavailable(retryAfter: .seconds(7)))
        #expect(APIFailure.kind(status: 503, retryAfter: "-1") == .unavailable(retryAfter: .seconds(1)))
        #expect(APIFailure.kind(status: 409, retryAfter: nil) == .conflict)
    }

    @Test func `a member with a pod's name in another domain is not of the StatefulSet`() throws {
        let settings = try PodSettings(statefulSet: "etcd", name: "etcd-1", peerURLs: [TransportURL("http://etcd-1.here:2380")], dataDirectory: "/d")
        #expect(settings.pod(at: ["http://etcd-4.here:2380"]) == 4)
        #expect(settings.pod(at: ["http://etcd-4.there:2380"]) == nil)
    }

    @Test func `the optional fields are read and written`() throws {
        let report = "uid=a state=idle cluster=c1 member=1 voters=1 term=2 index=9 commit=8 copy=true"
        let stored = ["cluster": "c1-2", "survivor": "1", "survivor-index": "9", "has-root-password": "true", "pod-0": report]
        #expect(try #require(ClusterRecord(fields: stored)).fields.filter { !$0.value.isEmpty } == stored)
    }
}
