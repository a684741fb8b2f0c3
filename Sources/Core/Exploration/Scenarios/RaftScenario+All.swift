extension RaftScenario {
    package static let all: [RaftScenario] = directed + broad

    /// Each begins shortly before a situation in which a safety condition decides. They come first, because they have few states.
    private static let directed: [RaftScenario] =
        [ofTerms, ofMembership, ofSnapshots, ofSnapshots.map(\.withTrustedSnapshots), ofReads, ofTakeovers].flatMap { $0 }

    /// Each takes seconds in an optimized build. One more event multiplies the states by about ten.
    private static let broad: [RaftScenario] = [
        RaftScenario(
            "election",
            opening: "cluster voters=1,2,3 slow-disks=3 pre-vote=off",
            events: "timeout 1; timeout 2; restart 1|restart 3"),
        RaftScenario(
            "slow-election",
            opening: "cluster voters=1,2,3 slow-disks=1,2 pre-vote=off; crash 3; timeout 1",
            events: "tick 1; tick 2; timeout 1|timeout 2; restart 1|restart 2"),
        RaftScenario(
            "replication",
            opening: "cluster voters=1,2,3 slow-disks=1 pre-vote=off; timeout 1; settle",
            events: "propose 1 a; timeout 2; restart 1; drop|reorder"),
        RaftScenario(
            "fences",
            opening: "cluster voters=1,2,3; timeout 1; settle",
            events: "propose 2 a; propose 3 b; fence 2; drop; reorder"),
        RaftScenario(
            "fences-new-leader",
            opening: "cluster voters=1,2,3 pre-vote=off; timeout 1; settle",
            events: "propose 1 a|propose 2 a; timeout 3|transfer 1 3; fence 2|drop|reorder"),
        RaftScenario(
            "succession",
            opening: "cluster voters=1,2,3; timeout 1; settle; propose 1 a; crash 1",
            events: "give-up 2; give-up 3; succeed 2; succeed 3; timeout 2; timeout 3; drop|reorder", termMax: 4),
        RaftScenario(
            "succession-rivals",
            opening: "cluster voters=1,2,3; timeout 1; timeout 2; deliver 1 3; deliver 2 3; drop 1 2; drop 2 1; deliver 3 1; deliver 3 2",
            events: "give-up 3; succeed 3", termMax: 3),
        RaftScenario(
            "newcomer",
            opening: "cluster voters=1 joiners=2 slow-disks=1 pre-vote=off; timeout 1; settle; add-voter 1 2",
            events: "announce 2|remove 1 2|remove 2 1; propose 1 a|read 1|read 2; timeout 1; timeout 2; restart 1"),
        RaftScenario(
            "newcomer-leads",
            opening: "cluster voters=1 joiners=2,3 pre-vote=off; timeout 1; add-voter 1 2; settle; timeout 2; settle",
            events: "add-voter 2 3|remove 2 1; propose 2 a|announce 2|read 1; timeout 1; restart 1"),
        RaftScenario(
            "membership",
            opening: "cluster voters=1,2,3 pre-vote=off; timeout 1; settle",
            events: "remove 1 3|remove 1 1; remove 1 2|remove 2 1; timeout 2|timeout 3"),
        RaftScenario(
            "reads",
            opening: "cluster voters=1,2,3 pre-vote=off; timeout 1; settle; propose 1 a",
            events: "timeout 2; read 1|read 2|read 3"),
        RaftScenario(
            "learner-reads",
            opening: "cluster voters=1,2,3 learners=4 pre-vote=off; timeout 1; settle",
            events: "timeout 2; read 4"),
        RaftScenario(
            "lost-store",
            opening: "cluster voters=1,2,3 pre-vote=off; timeout 1; settle",
            events: "propose 1 a; lose-store 2; timeout 3|tick 1; drop"),
        RaftScenario(
            "snapshot",
            opening: "cluster voters=1,2 slow-disks=2; timeout 1; settle; propose 1 a",
            events: "propose 1 b; lose-store 2; tick 1; restart 2|compact 1; drop|reorder"),
        RaftScenario(
            "takeover",
            opening: "cluster voters=1 learners=2,3; timeout 1; settle",
            events: "propose 1 a|propose 3 a|read 3; takeover 2 2,3; restart 2|timeout 2; timeout 1; timeout 1"),
        RaftScenario(
            "takeover-interrupted",
            opening: "cluster voters=1 learners=2,3; timeout 1; settle; propose 3 a; deliver 3 1; crash 1",
            events: "takeover 2 2,3; takeover 2 2,3|takeover 3 2,3; restart 2|restart 3; timeout 2|timeout 3"),
        RaftScenario(
            "takeover-twice",
            opening: "cluster voters=1 learners=2,3,4; timeout 1; settle; crash 1; takeover 2 2,3,4",
            events: "takeover 3 2,3,4"),
        RaftScenario(
            "takeover-membership",
            opening: "cluster voters=1 learners=2,3; timeout 1; settle",
            events: "add-voter 1 2|remove 1 3; takeover 2 2,3|takeover 3 2,3; timeout 2|restart 2; timeout 1"),
    ]
}
