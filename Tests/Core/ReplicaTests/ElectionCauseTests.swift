import EtcdBase
import EtcdWire
import Raft
import Replica
import Testing

@Suite struct ElectionCauseTests {
    @Test func `the first election is told by its winner alone`() throws {
        let cluster = try TestCluster(3)
        let leader = cluster.elect()
        #expect(leader.status.election?.cause == .start && leader.status.election?.leader == leader.id)
        #expect(cluster.followers.allSatisfy { $0.status.election == nil })
    }

    @Test func `the former leader knows why it has handed over, and the new one that it has`() throws {
        let cluster = try TestCluster(3)
        let (former, next) = (cluster.elect(), cluster.followers[0])
        cluster.send(former, .moveLeader, Etcdserverpb.MoveLeaderRequest.with { $0.targetID = next.id.rawValue })
        try #require(cluster.wait { next.status.isLeader && former.status.leader == next.id })
        #expect(former.status.election == .init(term: next.status.term, leader: next.id, former: former.id, cause: .requested))
        #expect(next.status.election?.cause == .handedOver)
    }

    @Test func `the followers know that their leader is gone`() throws {
        let cluster = try TestCluster(3)
        let (former, others) = (cluster.elect(), cluster.followers)
        cluster.kill(former)
        try #require(cluster.wait { others.allSatisfy { $0.status.election?.former == former.id } })
        #expect(others.contains { [.leaderSilent, .leaderEnded].contains($0.status.election?.cause) })
    }
}
