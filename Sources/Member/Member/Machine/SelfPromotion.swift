import EtcdWire

/// Decides whether a learner that has caught up and wants a vote asks for it now.
///
/// Two voters tolerate no failure. So the second member waits until a third has caught up too, and both are promoted one right after the other.
enum SelfPromotion {
    /// `isReady` asks another learner whether it has caught up and wants a vote.
    static func isDue(for id: UInt64, among members: [Etcdserverpb.Member], isReady: (Etcdserverpb.Member) -> Bool) -> Bool {
        guard isWanted(for: id, among: members) else { return false }
        return members.count { !$0.isLearner } > 1 || members.contains { $0.isLearner && $0.id != id && !$0.clientURLs.isEmpty && isReady($0) }
    }

    /// In a cluster with sites, the commands for sites choose the voters.
    static func isWanted(for id: UInt64, among members: [Etcdserverpb.Member]) -> Bool {
        members.contains { $0.id == id && $0.isLearner } && members.allSatisfy(\.site.isEmpty)
    }
}
