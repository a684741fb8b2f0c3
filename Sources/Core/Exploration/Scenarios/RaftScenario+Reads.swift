extension RaftScenario {
    /// Reads that a wrong node would answer from the past.
    static let ofReads: [RaftScenario] = [
        // Answers to an earlier round are under way to a leader that has been replaced.
        RaftScenario(
            "deposed-reads",
            opening: "cluster voters=1,2,3 pre-vote=off; timeout 1; settle; read 1; deliver 1 2; drop 1 3; timeout 2; "
                + "settle 2 3",
            events: "read 1; tick 1"),
        // A replaced leader still has a follower.
        RaftScenario(
            "minority-reads",
            opening: "cluster voters=1,2,3,4,5 pre-vote=off; timeout 1; settle; timeout 3; settle 3 4 5; drop-all 3",
            events: "read 1; read 2; tick 1", delivery: .exchanges),
        // The answer to an earlier read is under way when another begins.
        RaftScenario(
            "late-read-answer",
            opening: "cluster voters=1,2,3 pre-vote=off; timeout 1; settle; read 2; deliver 2 1; tick 1; propose 1 a; "
                + "settle 1 3; crash 3",
            events: "restart 2; read 2; reorder"),
        // The answers to a request and to its retry may arrive in any order, before or after a write and a second read.
        RaftScenario(
            "retried-read",
            opening: "cluster voters=1,2,3 pre-vote=off; timeout 1; settle; crash 3; read 2",
            events: "retry-reads 2; propose 1 a; read 2; drop|delay"),
        // A new leader does not know what its predecessor has committed.
        RaftScenario(
            "new-leader-reads",
            opening: "cluster voters=1,2,3 pre-vote=off; timeout 1; settle; propose 1 a; deliver 1 2; deliver 2 1; crash 1; "
                + "drop-all 1; timeout 2",
            events: "read 2|read 3; drop"),
        // The leader commits an entry before it can apply it.
        RaftScenario(
            "slow-leader-reads",
            opening: "cluster voters=1,2,3 slow-disks=1 pre-vote=off; timeout 1; settle",
            events: "propose 1 a; read 1; read 2", delivery: .exchanges),
        // A read waits while its leader is replaced and elected again.
        RaftScenario(
            "second-leadership-reads",
            opening: "cluster voters=1,2,3 pre-vote=off; timeout 1; settle; timeout 2; settle 2 3",
            events: "read 1; timeout 1; read 1", delivery: .exchanges),
        // The leader has not applied a removal, after which the other half of its voters is a quorum.
        RaftScenario(
            "half-reads",
            opening: "cluster voters=1,2,3,4 slow-disks=1 pre-vote=off; timeout 1; settle; remove 1 2; deliver 1 2; deliver 1 3; "
                + "deliver 1 4; deliver 2 1; deliver 3 1; deliver 4 1",
            events: "timeout 3; read 1|read 2", delivery: .exchanges),
        // Only the leader and a new voter know that the configuration is joint.
        RaftScenario(
            "joint-reads",
            opening: "cluster voters=1,2,3 joiners=4,5 pre-vote=off; timeout 1; settle; crash 5; set-voters 1 1,4,5; "
                + "deliver 1 2; deliver 2 1",
            events: "timeout 2; read 1|read 4", delivery: .exchanges),
    ]
}
