import EtcdWire
import Testing

@testable import Doctor
@testable import EtcdctlCommands

@Suite struct ClusterHealthTests {
    /// Members 1, 2 and so on, called m1, m2 and so on, with the learners last. Member 1 leads, and all is well.
    private func cluster(voters: UInt64, learners: UInt64 = 0) -> ClusterAnswers {
        var answers = ClusterAnswers(committed: 5000)
        for id in 1...(voters + learners) {
            answers.members.append(.with { ($0.id, $0.name, $0.clientURLs, $0.isLearner) = (id, "m\(id)", ["http://m\(id):2379"], id > voters) })
            answers.statuses[id] = .with { ($0.leader, $0.raftTerm, $0.raftIndex, $0.raftAppliedIndex) = (1, 2, 5000, 5000) }
            answers.reached.insert(id)
            if id <= voters { answers.confirmed.insert(id) }
        }
        return answers
    }

    private func silence(_ id: UInt64, _ answers: inout ClusterAnswers) {
        answers.statuses[id] = nil
        answers.reached.remove(id)
        answers.confirmed.remove(id)
    }

    private func stoppable(_ answers: ClusterAnswers) -> [UInt64] {
        let health = ClusterHealth(answers)
        return health.members.filter { health.verdict(onStopping: $0).canStop }.map(\.id)
    }

    @Test func `a minority of the voters may fail, and learners do not count`() {
        #expect((1...7).map { ClusterHealth(cluster(voters: $0, learners: 2)).mayFail } == [0, 0, 1, 1, 2, 2, 3])
        #expect(stoppable(cluster(voters: 1, learners: 1)) == [2])
        #expect(stoppable(cluster(voters: 2, learners: 1)) == [3])
        #expect(stoppable(cluster(voters: 3, learners: 1)) == [1, 2, 3, 4])
        #expect(ClusterHealth(cluster(voters: 2, learners: 1)).members.map(\.role) == [.leader, .voter, .learner])
    }

    @Test func `a voter that does not answer is of unknown health, and is the only one that may be stopped`() {
        var answers = cluster(voters: 3, learners: 1)
        silence(3, &answers)
        let health = ClusterHealth(answers)
        #expect(health.members.map(\.health) == [.healthy, .healthy, .unknown, .healthy])
        #expect(health.mayFail == 0)
        #expect(stoppable(answers) == [3, 4])
        #expect(
            health.verdict(onStopping: health.members[0]).reason
                == "as far as is known, 1 of 3 voters would be left healthy, and a quorum needs 2; m3: no answer")
    }

    @Test func `one member can prove a quorum, but not that a voter may be stopped`() {
        var answers = cluster(voters: 3, learners: 1)
        for id: UInt64 in [1, 3, 4] { silence(id, &answers) }
        #expect(ClusterHealth(answers).hasQuorum)
        #expect(ClusterHealth(answers).members[0].role == .leader)
        #expect(stoppable(answers) == [4])
    }

    @Test func `without a quorum nobody may be stopped, although the members still name a leader`() {
        var answers = cluster(voters: 3, learners: 1)
        answers.confirmed = []
        #expect(stoppable(answers).isEmpty)
        #expect(ClusterStatus.summary(ClusterHealth(answers)) == "No quorum: 0 of 3 voters are healthy, and a quorum needs 2.")
    }

    @Test(arguments: [
        ("memberID:255 alarm:NOSPACE ", "alarm NOSPACE of ff"), ("alarm:CORRUPT ", "alarm CORRUPT"), ("etcdserver: no leader", "no leader"),
        ("etcdserver: the disk stalls", "the disk stalls"),
    ])
    func `a voter that reports an error is not healthy`(error: String, problem: String) {
        var answers = cluster(voters: 3)
        answers.statuses[2]?.errors = [error]
        #expect(ClusterHealth(answers).members[1].problems == [problem])
        #expect(stoppable(answers) == [2])
    }

    @Test func `a member that is far behind is not healthy, unless it has answered a read since`() {
        var answers = cluster(voters: 3, learners: 1)
        for id: UInt64 in [2, 3, 4] { answers.statuses[id]?.raftAppliedIndex = 10 }
        answers.confirmed.remove(3)
        let health = ClusterHealth(answers)
        #expect(health.members.map(\.isCaughtUp) == [true, true, false, false])
        #expect(health.members[2].problems == ["4990 entries behind"])
        #expect(stoppable(answers) == [3, 4])
    }

    @Test func `a voter that has not started raises the quorum and is not healthy`() {
        var answers = cluster(voters: 3)
        answers.members.append(.with { $0.id = 4 })
        #expect(ClusterHealth(answers).members[3].health == .unhealthy)
        #expect(stoppable(answers) == [4])
    }

    @Test func `a text may be the id of one member and the name of another`() {
        var answers = cluster(voters: 3)
        answers.members[2].name = "1"
        answers.members.append(.with { $0.id = 0xab })
        let health = ClusterHealth(answers)
        #expect(["m2", "ab", "1", "m9", ""].map { health.members(called: $0).map(\.id) } == [[2], [0xab], [1, 3], [], []])
    }
}
