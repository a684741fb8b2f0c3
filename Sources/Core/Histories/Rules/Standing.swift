import EtcdBase

/// What the deciding member knows about itself, including the facts that it does not send to its peers.
package struct Standing: Sendable {
    package var history: MemberHistory
    /// The member has had no leader for longer than elections take.
    package var isLeaderless: Bool = false
    package var hasHadLeader: Bool = true
    /// Neither the store nor the log has a client's write.
    package var hasNothingToLose: Bool = false
    package var revision: Int64 = 0
    /// The fingerprints of the histories with which the member has been in split brain.
    package var rivals: [UInt64] = []
    /// The fingerprints of the histories against which an operator has kept this member's data.
    package var overruledRivals: [UInt64] = []
    /// The member at whose address this member has found a recovery, while the resulting fence holds.
    package var supersededAt: MemberID?
    /// `--force-new-cluster` was also set at the previous start.
    package var isFlagLeftOver: Bool = false
    /// The flag was refused when it was first set.
    package var wasFlagRefused: Bool = false

    package init(_ history: MemberHistory) { self.history = history }
}
