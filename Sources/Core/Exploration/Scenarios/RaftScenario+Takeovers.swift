extension RaftScenario {
    /// Takeovers that meet unfinished work.
    static let ofTakeovers: [RaftScenario] = [
        // A member that is to take over has not applied a change, or has no store.
        RaftScenario(
            "takeover-unready",
            opening: "cluster voters=1 learners=2,3 slow-disks=2; timeout 1; settle",
            events: "remove 1 3|lose-store 2; tick 1; tick 1; takeover 2 2,3", delivery: .exchanges),
        // The members that take over are voters of the old site too.
        RaftScenario(
            "takeover-by-voter",
            opening: "cluster voters=1,2,3 learners=4 pre-vote=off; timeout 1; settle; crash 2; propose 1 a; deliver 1 3",
            events: "takeover 3 3,4; restart 3|takeover 3 3,4; timeout 3; deliver; deliver", delivery: .exchanges),
        // A second takeover finds the entry of the first.
        RaftScenario(
            "takeover-repeated",
            opening: "cluster voters=1 learners=2,3; timeout 1; settle; crash 1; takeover 2 2,3",
            events: "takeover 2 2,3|takeover 3 2,3; restart 2|timeout 2|propose 2 a"),
        // The old site replaces an entry that the standby has.
        RaftScenario(
            "takeover-uncommitted",
            opening: "cluster voters=1 learners=2,3 slow-disks=1; timeout 1; settle; propose 1 a; deliver 1 2",
            events: "restart 1; timeout 1; takeover 2 2,3", delivery: .exchanges),
        // A takeover commits the entry of an earlier one with its own.
        RaftScenario(
            "takeover-overtaken",
            opening: "cluster voters=1 learners=2,3; timeout 1; settle; crash 1; takeover 2 2,3; deliver 2 3; deliver 3 2; "
                + "deliver 2 3; deliver 2 3",
            events: "takeover 3 2,3; propose 3 a|read 3; restart 2"),
        // A vote tells the candidate that a change is committed.
        RaftScenario(
            "takeover-learns-change",
            opening: "cluster voters=1,2,3 learners=4 pre-vote=off; timeout 1; settle; remove 1 2; deliver 1 3; settle 1 2 4; "
                + "crash 1; crash 2; drop-all 1",
            events: "takeover 3 3,4; takeover 4 3,4"),
    ]
}
