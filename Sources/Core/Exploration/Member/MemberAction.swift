import EtcdBase
import Raft

/// What can happen to one member, besides the arrival of a message.
enum MemberAction: Hashable {
    /// The raw values are the words of scripts.
    enum Plain: String, CaseIterable {
        /// One heartbeat interval passes.
        case tick
        /// The election timeout passes. A leader hears nobody meanwhile, and its heartbeats are lost.
        case timeout
        /// The member finds that the leader of its term is gone.
        case giveUp = "give-up"
        /// Its turn has come to succeed that leader.
        case succeed
        /// It asks for a fence.
        case fence
        case read
        /// Half an election timeout passes, after which a follower asks again for the index of its unanswered reads.
        case retryReads = "retry-reads"
        /// Its slow disk finishes the oldest write.
        case persist
        /// It saves its store, and removes the applied entries.
        case compact
        /// It stays down until `restart`, and messages to it are lost.
        case crash
        /// It starts from its disk. If it runs, it crashes first.
        case restart
        /// It restarts during its oldest write, of which the entries reach the disk and the hard state does not.
        case tear
        /// It restarts with its log and without its store.
        case loseStore = "lose-store"
        /// It proposes the entry that ends its time as the newcomer.
        case announce
    }

    case plain(Plain)
    case propose(String)
    case change(ConfigurationChange.Kind, MemberID)
    /// It proposes a joint change that leads to these voters.
    case setVoters([MemberID])
    case transfer(to: MemberID)
    case takeover(voters: [MemberID])
}

/// A message under way. A snapshot has its sender's store beside it.
struct ModelPacket {
    var message: Message
    var store: ModelStore?
}

/// What others see of one step of a member.
struct ModelEffects {
    var sent: [ModelPacket] = []
    var served: [ReadState] = []
    var refusals: [Refusal] = []
    /// What the `StepAudit` has found.
    var violation: String?
    var conclusions: [Conclusion] = []
    /// Why the action was not carried out.
    var failure: String?
}
