extension RaftScenario {
    /// Elections, and logs that differ.
    static let ofTerms: [RaftScenario] = [
        // Half of the voters are no quorum, and a learner adds nothing.
        RaftScenario(
            "four-voters",
            opening: "cluster voters=1,2,3,4 learners=5 pre-vote=off",
            events: "timeout 1; timeout 2|timeout 5", delivery: .exchanges),
        // Answers to an earlier campaign arrive during the next one.
        RaftScenario(
            "late-votes",
            opening: "cluster voters=1,2,3 pre-vote=off; timeout 1; deliver 1 2",
            events: "timeout 1; timeout 3; restart 2|deliver", delivery: .exchanges),
        // Member 1 has one vote too few when it campaigns again.
        RaftScenario(
            "five-voters",
            opening: "cluster voters=1,2,3,4,5 pre-vote=off; crash 5; timeout 1; settle 1 2",
            events: "timeout 1; timeout 4", delivery: .exchanges),
        // A pre-vote arrives when its receiver already asks for votes.
        RaftScenario(
            "late-pre-votes",
            opening: "cluster voters=1,2,3",
            events: "timeout 1; timeout 2; deliver; deliver", delivery: .exchanges),
        // Member 3 has entered the term by refusing a candidate, so only its vote is left to write.
        RaftScenario(
            "vote-in-known-term",
            opening: "cluster voters=1,2,3 slow-disks=3 pre-vote=off; timeout 1; settle; propose 1 a; settle 1 3; drop-all 2; "
                + "restart 1; timeout 1; timeout 2; settle 2 3",
            events: "restart 3; timeout 2", delivery: .exchanges),
        // Member 1 has a longer log of an earlier term.
        RaftScenario(
            "divergent-logs",
            opening: "cluster voters=1,2,3 pre-vote=off appends=small; timeout 1; settle; propose 1 a; propose 1 b; drop-all 1; "
                + "timeout 2; settle 2 3; drop-all 1",
            events: "tick 2|propose 2 c; restart 1; timeout 1; timeout 1|timeout 3", delivery: .exchanges),
        // The next leader shares a part of the entries that member 1 has not committed.
        RaftScenario(
            "divergent-tail",
            opening: "cluster voters=1,2,3 pre-vote=off appends=small; timeout 1; settle; propose 1 a; propose 1 b; deliver 1 2; "
                + "drop-all 1",
            events: "timeout 2; tick 2; drop; timeout 3|propose 2 c", delivery: .exchanges),
        // Entries are replaced while they are being written.
        RaftScenario(
            "replaced-writes",
            opening: "cluster voters=1,2,3 slow-disks=1 pre-vote=off; timeout 1; settle; propose 1 a; drop-all 1; timeout 2; "
                + "settle 2 3",
            events: "tear 1|restart 1; tick 2; propose 2 b", delivery: .exchanges),
        // Member 3 hears of a term by its entries.
        RaftScenario(
            "torn-term",
            opening: "cluster voters=1,2,3 slow-disks=3 pre-vote=off; timeout 1; settle; timeout 2; settle 1 2; drop 2 3; "
                + "drop 2 3",
            events: "tear 3; timeout 3; propose 2 a", delivery: .exchanges),
        // Member 2 has acknowledged entries that member 1 has lost before it leads again.
        RaftScenario(
            "second-leadership",
            opening: "cluster voters=1,2,3,4,5 pre-vote=off; timeout 1; settle; propose 1 a; propose 1 b; deliver 1 2; "
                + "deliver 1 2; deliver 2 1; drop-all 3; drop-all 4; drop-all 5; timeout 3; settle 3 4 5; settle 1 3; "
                + "crash 3",
            events: "timeout 1; deliver", delivery: .exchanges),
        // Appends are repeated while a follower knows of commits that are not on its disk.
        RaftScenario(
            "slow-follower",
            opening: "cluster voters=1,2,3 slow-disks=3 pre-vote=off; timeout 1; settle",
            events: "propose 1 a; tick 1; tick 1; restart 3|timeout 2; deliver", delivery: .exchanges),
        // An append arrives after its repetition and after later entries.
        RaftScenario(
            "late-append",
            opening: "cluster voters=1,2,3 pre-vote=off; timeout 1; settle; crash 3; propose 1 a; delay 1 2",
            events: "tick 1; propose 1 b"),
        // A proposal arrives when its leader has restarted, or leads another term.
        RaftScenario(
            "late-proposal",
            opening: "cluster voters=1,2,3 pre-vote=off; timeout 1; settle; propose 2 a",
            events: "restart 1; timeout 1|timeout 3; fence 2; reorder", delivery: .exchanges),
    ]
}
