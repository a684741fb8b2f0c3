import EtcdWire

/// Decides whether a learner that has caught up and wants a vote asks for it now.
///
/// Two voters tolerate no failure. So the second member waits until a third has caught up too, and both are promoted one right after the other.
enum SelfPromotion {
    /// Why a learner that has caught up is no voter yet.
    enum Wait: Equatable {
        case thirdMember
        /// Another learner may be that third member, and cannot be asked.
        case learner(url: String, failure: String)
        /// They have refused the promotion, or cannot be called.
        case voters(urls: String, failure: String)
    }

    /// Nil if the promotion is due. `isReady` asks another learner whether it has caught up and wants a vote.
    static func wait(of id: UInt64, among members: [Etcdserverpb.Member], isReady: (Etcdserverpb.Member) throws -> Bool) -> Wait? {
        guard members.count(where: { !$0.isLearner }) < 2 else { return nil }
        var wait = Wait.thirdMember
        for other in members where other.isLearner && other.id != id && !other.clientURLs.isEmpty {
            do { if try isReady(other) { return nil } } catch { wait = .learner(url: other.peerURLs.first ?? "", failure: "\(error)") }
        }
        return wait
    }

    /// In a cluster with sites, the commands for sites choose the voters.
    static func isWanted(for id: UInt64, among members: [Etcdserverpb.Member]) -> Bool {
        members.contains { $0.id == id && $0.isLearner } && members.allSatisfy(\.site.isEmpty)
    }
}

extension SelfPromotion.Wait {
    /// The labels of the metric, which `etcdctl doctor` reads.
    var labels: [(name: String, value: String)] {
        switch self {
        case .thirdMember: [("for", "third-member"), ("urls", "")]
        case .learner(let url, _): [("for", "learner"), ("urls", url)]
        case .voters(let urls, _): [("for", "voters"), ("urls", urls)]
        }
    }

    var reason: String {
        switch self {
        case .thirdMember: "a third member has to catch up first, because two voters tolerate no failure"
        case .learner(let url, let failure): "the other learner does not answer (\(failure)). Start it, and let this machine reach \(url)"
        case .voters(let urls, let failure): "the voters at \(urls) have not promoted it yet (\(failure))"
        }
    }
}
