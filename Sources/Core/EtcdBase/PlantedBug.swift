#if PLANTED_BUGS
    import Synchronization

    /// Bugs that a special build (`-Xswiftc -DPLANTED_BUGS`) can switch on, one at a time, to show that the simulator finds them.
    /// Each is one line at the place where the mistake would be made. Other builds contain none of this. Numbers are etcd's
    /// issues.
    package enum PlantedBug: UInt8, CaseIterable, Sendable {
        // Raft
        /// Entries count for the quorum before they are durable on the member.
        case acknowledgeBeforeSync = 1
        /// A vote is lost at a restart.
        case voteTwice
        /// An entry of an earlier term is committed by counting members.
        case commitOlderTerm
        /// A late append removes the entries that followed it.
        case truncateOnOldAppend
        /// Learners count for the quorum.
        case learnerInQuorum
        /// Each of two voters decides alone, as only the first may while the second has not started.
        case eitherOfTwoDecidesAlone
        /// Votes are granted to shorter logs.
        case voteForShorterLog
        /// A linearizable read is answered without a quorum.
        case readWithoutQuorum
        /// A leader answers a follower's read at once, although the two are no majority.
        case followerReadWithoutQuorum
        /// A leader serves reads before it has committed an entry of its term (14258).
        case readBeforeTermCommitted
        /// A proposal that was forwarded is proposed twice.
        case forwardTwice
        /// A member that gives up its leader may vote again in the same term.
        case voteGivenUpWithLeader
        /// The first of two voters decides alone, although its log has a further change of the voters.
        case aloneDespiteChange
        /// A takeover removes the entry of an earlier one, which may be committed.
        case earlierTakeoverCut
        /// A leader accepts a change of membership before it has applied the last one.
        case twoChangesAtOnce
        /// A member campaigns before it has applied a committed change of membership.
        case campaignBeforeChangeApplied
        // Storage and replica
        /// Entries whose effect is in the database are applied again after a restart.
        case applyTwice
        /// The applied index reaches the database before its data (13766).
        case indexAheadOfData
        /// Entries are applied before they are durable in this member's log.
        case applyBeforeDurable
        /// The log is compacted before the database holds the effect of its entries (11888).
        case snapshotBeforeDatabase
        /// An interrupted write at the end of the log is accepted as a valid record.
        case tornTailAccepted
        /// Snapshots do not contain the members.
        case snapshotWithoutMembers
        /// Keys lose their lease when a database is loaded.
        case leaseAttachLost
        /// Leases expire at once under a new leader.
        case leaseEndsEarly
        /// A renewal is acknowledged, but has no effect.
        case renewalForgotten
        /// Each member decides by its own clock whether a lease has expired.
        case applyByLocalClock

        // Broken surroundings and operators' mistakes
        /// A leader whose disk stalls goes on leading (15247).
        case stalledLeaderStays
        /// Leases run on while their only member stands still.
        case leaseRunsDuringPause
        /// A new member answers before it has caught up.
        case newMemberAnswers
        /// A member that was killed answers from what its log says is committed, which may lack what it has acknowledged.
        case restartedMemberAnswers
        /// Members that were restored from different snapshots form one cluster (9096).
        case originIgnored

        // Failover
        /// A write is proposed again as soon as another member leads, although it may still be committed.
        case writeProposedTwice
        /// A leader appends a proposal that a fence has overtaken.
        case fenceIgnored
        /// A member that does not have a call's outcome says that the call was not run.
        case forgottenCallRepeated
        /// A leader acknowledges renewals without knowing that it still leads.
        case renewalUnconfirmed
        /// The deadline that the former leader had replaces that of a later renewal.
        case renewalOverwritten
        /// A spare becomes a voter while the dead voter still counts for the quorum.
        case spareCostsQuorum

        // Keys and watches
        /// Watchers miss the changes that a snapshot brought.
        case watchGapAfterSnapshot
        /// Watchers receive events from before a snapshot again (15271).
        case watchRepeatAfterSnapshot
        /// Progress is notified before earlier events are sent (15220).
        case progressAhead
        /// The event of a deletion at the compacted revision is lost (18089, 19179).
        case tombstoneLost
        /// A transaction that fails keeps the effect of its first half (18667).
        case txnHalfApplied
        /// A hash includes rows that a compaction must still remove.
        case hashDiffers
        /// A range that is sent in parts shows changes that were made meanwhile.
        case rangeMixesRevisions

        // Strangers who send in a member's name
        /// A term is taken over from anybody, however far it is beyond all others.
        case termOfStrangerBelieved
        /// A heartbeat commits what the member has, whatever it acknowledged.
        case commitBeyondLogBelieved
        /// A database replaces a member's state before its leader's entries have confirmed it.
        case databaseOfStrangerTaken

        // The v2 API
        /// Each member ends v2 keys by its own clock.
        case expireV2ByLocalClock

        // Users
        /// Members decide by their earlier users after a snapshot (14571).
        case snapshotWithoutUsers
        /// Users keep what a role permitted before its permissions changed, until the member starts again.
        case permissionsCached
        /// The permission for the first key of a range is enough to watch all of it.
        case watchRangeUnchecked
        /// Whoever knows a lease may revoke it, whatever keys it has.
        case revocationUnchecked
        /// A new password for one user ends the logins of all.
        case otherLoginsEnd

        // Sites
        /// A member of the old site goes on after it has heard of a takeover.
        case oldSiteServes
        /// A member forgets at its next start that it is shut out.
        case shutOutForgotten
        /// A takeover goes on with the next revision.
        case revisionGivenTwice
        /// A member that is shut out leaves the last entries of its log out of the export.
        case lastWritesNotSaved
        /// A move demotes the old voters before it has promoted the new ones.
        case moveDemotesFirst

        package static let active = Atomic<UInt8>(0)

        @inline(__always)
        package static func isActive(_ bug: PlantedBug) -> Bool { active.load(ordering: .relaxed) == bug.rawValue }

        package init?(name: String) {
            guard let bug = Self.allCases.first(where: { "\($0)" == name }) else { return nil }
            self = bug
        }
    }
#endif
