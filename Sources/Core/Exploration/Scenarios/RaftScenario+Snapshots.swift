extension RaftScenario {
    /// Snapshots and lost stores.
    static let ofSnapshots: [RaftScenario] = [
        // Member 3 learns of a change from a snapshot.
        RaftScenario(
            "snapshot-with-change",
            opening: "cluster voters=1,2,3 joiners=4 slow-disks=3 pre-vote=off; timeout 1; settle; crash 4; add-learner 1 4; "
                + "settle 1 2; drop-all 3; compact 1",
            events: "tick 1; tick 1; propose 1 a; timeout 3|restart 3", delivery: .exchanges),
        // A snapshot replaces entries that were never committed.
        RaftScenario(
            "snapshot-over-tail",
            opening: "cluster voters=1,2,3 pre-vote=off; timeout 1; settle; propose 1 a; propose 1 b; drop-all 1; timeout 2; "
                + "settle 2 3; drop-all 1; compact 2",
            events: "tick 2; tick 2; propose 2 c; deliver; reorder", delivery: .exchanges),
        // Member 1 loses its store, and keeps entries of which the new leader has only the first.
        RaftScenario(
            "snapshot-before-tail",
            opening: "cluster voters=1,2,3 pre-vote=off appends=small; timeout 1; settle; propose 1 a; propose 1 b; deliver 1 2; "
                + "drop-all 1; lose-store 1; timeout 2; deliver 2 3; deliver 3 2; drop 2 1; drop 2 1; deliver 2 1; "
                + "deliver 1 2",
            events: "tick 2; tick 2; deliver; deliver", delivery: .exchanges),
        // A snapshot arrives after a later one.
        RaftScenario(
            "late-snapshot",
            opening: "cluster voters=1,2,3 pre-vote=off; timeout 1; settle; propose 1 a; settle 1 2; drop 1 3; compact 1; "
                + "deliver 1 3; deliver 3 1; delay 1 3; propose 1 b; settle 1 2; crash 2",
            events: "tick 1; tick 1; tick 1; lose-store 3; delay", delivery: .exchanges),
        // A late append brings more than the snapshot that was to replace it.
        RaftScenario(
            "snapshot-behind-log",
            opening: "cluster voters=1,2,3 slow-disks=3 pre-vote=off; timeout 1; settle 1 2; drop-all 3; propose 1 a; "
                + "propose 1 b; tick 1; deliver 1 3; persist 3; deliver 3 1; delay 1 3; deliver 1 2; deliver 2 1; crash 2; "
                + "compact 1",
            events: "tick 1; tick 1"),
        // An earlier append confirms a snapshot.
        RaftScenario(
            "snapshot-overtakes",
            opening: "cluster voters=1,2,3 slow-disks=3 pre-vote=off; timeout 1; settle; propose 1 a; drop 1 3; settle 1 2; "
                + "crash 2; deliver 1 3; deliver 3 1; delay 1 3; compact 1; lose-store 3",
            events: "tick 1; tick 1"),
        // Only members 1 and 2 have an entry when member 2 loses its store.
        RaftScenario(
            "lost-store-vote",
            opening: "cluster voters=1,2,3 pre-vote=off; timeout 1; settle; propose 1 a; deliver 1 2; drop 1 3",
            events: "lose-store 2; tick 1; tick 1; timeout 3; drop", delivery: .exchanges),
    ]

    /// The same scenario, in which a snapshot needs no confirmation.
    var withTrustedSnapshots: RaftScenario {
        let lines: [String] = [opening[0] + " snapshots=trusted"] + opening.dropFirst()
        return RaftScenario(
            name + "-trusted", opening: lines.joined(separator: ";"), events: events.joined(separator: ";"), termMax: termMax, delivery: delivery)
    }
}
