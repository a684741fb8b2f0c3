import EtcdBase
import EtcdWire
import Membership
import Raft

extension LoggedChange {
    /// Nil if the change does not describe a member.
    package init?(_ single: ConfigurationChange.Single, context: Bytes) {
        if single.kind == .removeMember {
            self = .remove(single.member)
            return
        }
        guard let description = try? MemberDescription(json: context.span) else { return nil }
        switch single.kind {
        case .addVoter: self = .addVoter(single.member, description)
        case .addLearner: self = .addLearner(single.member, description)
        case .updateMember: self = .update(single.member, description)
        case .removeMember: return nil
        }
    }
}
