import EtcdWire

/// Why a change of the membership is refused, either before it is proposed, or by all members when it is applied.
package enum MembershipError: Error, Equatable, Sendable {
    case idRemoved
    case idExists
    case idNotFound
    case peerURLExists
    case memberNotLearner
    case tooManyLearners
    case learnerNotReady
    case notEnoughStartedMembers
    case unhealthy
    case badURLs
    /// The description cannot be read or belongs to another member. A member of etcd ends at such an entry.
    case malformed

    /// The client's error.
    package var status: GRPCError {
        switch self {
        case .idRemoved, .idNotFound: .memberNotFound
        case .idExists: .memberExist
        case .peerURLExists: .peerURLExist
        case .memberNotLearner: .memberNotLearner
        case .tooManyLearners: .tooManyLearners
        case .learnerNotReady: .learnerNotReady
        case .notEnoughStartedMembers: .memberNotEnoughStarted
        case .unhealthy: .unhealthy
        case .badURLs, .malformed: .memberBadURLs
        }
    }

    /// The answer to another member that has forwarded a promotion (http.tsv, `/members/promote/{id}`).
    package var httpAnswer: (status: Int, text: String) {
        switch self {
        case .idRemoved: (404, "membership: ID removed")
        case .idNotFound: (404, "membership: ID not found")
        case .memberNotLearner: (412, "membership: can only promote a learner member")
        case .learnerNotReady: (412, "etcdserver: can only promote a learner member which is in sync with leader")
        // etcd answers 500 without a reason here, so that the forwarding member repeats its request until the client gives up.
        case .notEnoughStartedMembers: (412, "etcdserver: re-configuration failed due to not enough started members")
        case .idExists, .peerURLExists, .tooManyLearners, .unhealthy, .badURLs, .malformed:
            (500, "{\"message\":\"Internal Server Error\"}")
        }
    }

    /// Reads the leader's answer to a forwarded promotion. Nil if the answer is not final and the request has to be repeated.
    package init?(httpStatus status: Int, text: String) {
        switch status {
        case 404: self = .idNotFound
        case 412 where text.contains("in sync with leader"): self = .learnerNotReady
        case 412 where text.contains("can only promote a learner member"): self = .memberNotLearner
        case 412 where text.contains("not enough started members"): self = .notEnoughStartedMembers
        default: return nil
        }
    }
}
