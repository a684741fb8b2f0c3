extension RaftScenario {
    /// Changes of membership.
    static let ofMembership: [RaftScenario] = [
        // A second change follows the first, directly or through a follower.
        RaftScenario(
            "two-changes",
            opening: "cluster voters=1,2,3 joiners=4 slow-disks=1 pre-vote=off; timeout 1; settle",
            events: "add-voter 1 4|add-voter 2 4; remove 1 3|remove 2 3", delivery: .exchanges),
        // A new leader finds a change in its log.
        RaftScenario(
            "inherited-change",
            opening: "cluster voters=1,2,3 pre-vote=off; timeout 1; settle; remove 1 3; deliver 1 2; drop-all 1; timeout 2; "
                + "deliver 2 3; deliver 3 2",
            events: "remove 2 1|remove 3 1; restart 1|restart 2; timeout 1|timeout 2", delivery: .exchanges),
        // Member 3 knows that a change is committed before it can apply it.
        RaftScenario(
            "unapplied-change",
            opening: "cluster voters=1,2,3 joiners=4 slow-disks=3 pre-vote=off; timeout 1; settle; add-voter 1 4; settle 1 2",
            events: "remove 1 2; timeout 3; restart 3", delivery: .exchanges),
        // A write with two changes is torn before its commit index.
        RaftScenario(
            "torn-changes",
            opening: "cluster voters=1,2,3 joiners=4,5 slow-disks=3 pre-vote=off; timeout 1; settle; add-voter 1 4; "
                + "settle 1 2 4; add-voter 1 5; settle 1 2 4 5; propose 1 a; settle 1 4 5; drop-all 2; crash 5; crash 4",
            events: "tear 3; timeout 3; timeout 3", delivery: .exchanges),
        // A learner is promoted, or a voter is demoted or removed.
        RaftScenario(
            "changed-roles",
            opening: "cluster voters=1,2 learners=3 pre-vote=off; timeout 1; settle",
            events: "add-voter 1 3; add-learner 1 1|add-learner 1 2|remove 1 1; timeout 2|timeout 3|transfer 1 2; propose 1 a|read 1",
            delivery: .exchanges),
        // The leader asks a member to campaign that is being demoted.
        RaftScenario(
            "late-transfer",
            opening: "cluster voters=1,2,3 pre-vote=off; timeout 1; settle; add-learner 1 2; transfer 1 2; deliver 1 2; "
                + "deliver 2 1",
            events: "delay"),
        // The old and the new voters share only member 1.
        RaftScenario(
            "joint-change",
            opening: "cluster voters=1,2,3 joiners=4,5 pre-vote=off; timeout 1; settle; crash 3; crash 5",
            events: "set-voters 1 1,4,5; propose 1 a|remove 1 2; restart 1; timeout 1|timeout 4", delivery: .exchanges),
        // The first voter gets further changes while it decides alone.
        RaftScenario(
            "newcomer-changes",
            opening: "cluster voters=1 joiners=2,3 slow-disks=1 pre-vote=off; timeout 1; settle; add-voter 1 2; settle",
            events: "add-voter 1 3|remove 1 1|set-voters 1 2,3|add-learner 1 3; announce 2; propose 1 a; timeout 2", delivery: .exchanges),
    ]
}
