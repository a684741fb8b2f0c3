import EtcdBase
import EtcdSystem
import EtcdWire
import MemberFlags
import Membership
import Startup
import TestSupport
import Testing

@testable import Joining
@testable import Member
@testable import Service

/// A cluster that changes its members as it is asked to.
private final class RunningMembers: MembershipCalls {
    var members: [MemberRecord]
    var refusal: String?
    private(set) var calls: [String] = []

    init(_ members: [MemberRecord]) { self.members = members }

    func list() -> MemberListing {
        let listed = members.map { member in
            Etcdserverpb.Member.with {
                ($0.id, $0.name, $0.isLearner) = (member.id.rawValue, member.name, member.isLearner)
                ($0.peerURLs, $0.clientURLs) = (member.peerURLs, member.clientURLs)
            }
        }
        return MemberListing(clusterID: ClusterID(0x99), members: listed)
    }

    func remove(_ id: MemberID) -> MemberListing {
        calls.append("remove \(id.hex)")
        members.removeAll { $0.id == id }
        return list()
    }

    func add(peerURLs: [String]) throws(DiscoveryError) -> (id: MemberID, listing: MemberListing) {
        if let refusal { throw DiscoveryError(refusal) }
        calls.append("add \(peerURLs.joined(separator: ","))")
        members.append(MemberRecord(id: MemberID(0x77), name: "", peerURLs: peerURLs, isLearner: true))
        return (MemberID(0x77), list())
    }

    func close() {}
}

/// Peers whose answers change.
private final class ChangingPeers: RemotePeers {
    var present: ScriptedPeers

    init(_ present: ScriptedPeers) { self.present = present }

    func get(_ path: String, at url: String, timeout: Interval) -> Result<RemoteAnswer, RemoteFailure> {
        present.get(path, at: url, timeout: timeout)
    }
}

@Suite struct SelfAnnouncementTests {
    private static let first = MemberRecord(id: MemberID(1), name: "etcd-0", peerURLs: ["http://etcd-0:2380"], clientURLs: ["http://etcd-0:2379"])
    private static let second = MemberRecord(id: MemberID(2), name: "etcd-1", peerURLs: ["http://etcd-1:2380"], clientURLs: ["http://etcd-1:2379"])

    /// Members that answer for the cluster of `listed`.
    private func answering(_ hosts: [String], _ listed: [MemberRecord]) -> ScriptedPeers {
        var peers = ScriptedPeers()
        for host in hosts {
            peers.answers["http://\(host):2380/members"] = (200, "[\(listed.map(\.json).joined(separator: ","))]")
            peers.answers["http://\(host):2380/version"] = (200, #"{"etcdserver":"3.6.0","etcdcluster":"3.6.0"}"#)
        }
        return peers
    }

    private func attempt(
        _ name: String, _ peers: ScriptedPeers, _ running: RunningMembers = RunningMembers([]), founding: String? = nil, ignoring earlier: String = ""
    ) throws -> Result<SelfAnnouncement<ScriptedPeers>.Outcome, SelfAnnouncement<ScriptedPeers>.Obstacle> {
        var announcement = try announcement(name, peers, running, founding: founding)
        announcement.earlierFoundingText = earlier
        do throws(SelfAnnouncement<ScriptedPeers>.Obstacle) { return .success(try announcement.attempt()) } catch {
            return .failure(error)
        }
    }

    private func announcement<Peers>(
        _ name: String, _ peers: Peers, _ running: RunningMembers, founding: String? = nil
    ) throws -> SelfAnnouncement<Peers> {
        var arguments = ["--name=\(name)", "--initial-advertise-peer-urls=http://\(name):2380", "--join=http://etcd-0:2380,http://etcd-1:2380"]
        if let founding { arguments.append("--join-founding-file=\(founding)") }
        guard case .serve(let flags, _) = try EtcdInvocation(arguments: arguments, environment: []), case .cluster(let cluster) = flags.discovery
        else {
            throw StartError("these flags join nothing")
        }
        return SelfAnnouncement(flags: flags, cluster: cluster, peers: peers, version: Version(3, 6), logger: .silent) { _ in running }
    }

    private func obstacle(
        _ name: String, _ peers: ScriptedPeers, _ running: RunningMembers = RunningMembers([]), founding: String? = nil, ignoring earlier: String = ""
    ) throws -> String {
        guard case .failure(let obstacle) = try attempt(name, peers, running, founding: founding, ignoring: earlier) else { return "" }
        return obstacle.text
    }

    @Test func `a new member is added as a learner`() throws {
        let running = RunningMembers([Self.first])
        guard case .success(.member(let place)) = try attempt("etcd-1", answering(["etcd-0"], [Self.first]), running) else {
            Issue.record("it was not added")
            return
        }
        #expect(place.me.id == MemberID(0x77) && place.me.isLearner && place.clusterID == ClusterID(0x99) && place.members.count == 2)
        #expect(running.calls == ["add http://etcd-1:2380"])
    }

    @Test func `an earlier member with its address is removed first, started or not`() throws {
        for earlier in [Self.second, MemberRecord(id: MemberID(5), name: "", peerURLs: Self.second.peerURLs, isLearner: true)] {
            let running = RunningMembers([Self.first, earlier])
            _ = try attempt("etcd-1", answering(["etcd-0"], running.members), running)
            #expect(running.calls == ["remove \(earlier.id.hex)", "add http://etcd-1:2380"])
        }
    }

    /// A new member was given the address of another one by mistake. In the moment in which that one was restarted, it was removed, with all its
    /// data.
    @Test func `a member that has answered at its address is not removed while it is away`() throws {
        let running = RunningMembers([Self.first, Self.second])
        let peers = ChangingPeers(answering(["etcd-0", "etcd-1"], running.members))
        var announcement = try announcement("etcd-1", peers, running)
        func obstacle() -> String {
            do throws(SelfAnnouncement<ChangingPeers>.Obstacle) {
                _ = try announcement.attempt()
                return ""
            } catch { return error.text }
        }
        #expect(obstacle().contains("another member answers at http://etcd-1:2380"))
        peers.present = answering(["etcd-0"], running.members)
        #expect(obstacle().contains("member 2 (etcd-1) has this one's address, and has answered there lately"))
        #expect(running.calls.isEmpty)
        // Somebody has looked, and removed it.
        running.members.removeAll { $0.id == Self.second.id }
        #expect(obstacle() == "" && running.calls == ["add http://etcd-1:2380"])
    }

    @Test func `a refusal, such as that of a second learner, is an obstacle that may pass`() throws {
        let running = RunningMembers([Self.first])
        running.refusal = "too many learner members in cluster"
        #expect(try obstacle("etcd-1", answering(["etcd-0"], [Self.first]), running) == "too many learner members in cluster")
    }

    @Test func `a cluster is founded only by the first member, and only if the file says so`() throws {
        let directory = try TemporaryDirectory()
        let file = directory.path + "/state"
        #expect(try obstacle("etcd-0", ScriptedPeers()).contains("started without --join"))
        #expect(try obstacle("etcd-0", ScriptedPeers(), founding: file).contains("write the word new to \(file)"))
        try Files.replace(file, with: Bytes("newer"))
        #expect(try obstacle("etcd-0", ScriptedPeers(), founding: file).contains("write the word new"))
        try Files.replace(file, with: Bytes("new\n"))
        #expect(try obstacle("etcd-1", ScriptedPeers(), founding: file).contains("the member with the first address"))
        // After a power cut the others may only come later.
        #expect(try obstacle("etcd-0", ScriptedPeers(), founding: file, ignoring: "new\n").contains("write \"new again\" to \(file)"))
        guard case .success(.founder(let cluster)) = try attempt("etcd-0", ScriptedPeers(), founding: file) else {
            Issue.record("it founds nothing")
            return
        }
        #expect(cluster.members == [cluster.me] && cluster.me.name == "etcd-0" && cluster.me.peerURLs == ["http://etcd-0:2380"])
        #expect(cluster.me.id != Identity.member(peerURLs: cluster.me.peerURLs, token: "etcd-cluster"))
        // A cluster that answers is joined all the same.
        let running = RunningMembers([Self.second])
        _ = try attempt("etcd-0", answering(["etcd-1"], [Self.second]), running, founding: file)
        #expect(running.calls == ["add http://etcd-0:2380"])
    }

    @Test func `what speaks against joining is found before anything is changed`() throws {
        let running = RunningMembers([Self.first, Self.second])
        // Its own address answers: the earlier member lives.
        #expect(
            try obstacle("etcd-1", answering(["etcd-0", "etcd-1"], running.members), running).contains("another member answers at http://etcd-1:2380")
        )
        #expect(try obstacle("etcd-1", answering(["etcd-0"], []), running).contains("only just started"))
        let namesake = RunningMembers([Self.first, MemberRecord(id: MemberID(3), name: "etcd-1", peerURLs: ["http://elsewhere:2380"])])
        #expect(try obstacle("etcd-1", answering(["etcd-0"], namesake.members), namesake).contains("is called etcd-1 too"))
        #expect(running.calls.isEmpty && namesake.calls.isEmpty)
    }
}
