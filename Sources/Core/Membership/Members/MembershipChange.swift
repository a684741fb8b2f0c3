import EtcdBase
import EtcdWire

/// A change of the membership that a client has requested (formats.md §2.7).
///
/// It provides the context of the configuration entry, which is etcd's JSON. Upstream members ignore our further fields.
package enum MembershipChange: Sendable, Equatable {
    case add(MemberRecord)
    /// The entry carries the proposer's `--max-learners`, so that it has the same result on every member and in every replay. A cluster with sites
    /// has room for a standby besides that number.
    case addLearner(MemberRecord, maxLearners: Int, isBesideStandby: Bool)
    case promote(MemberID)
    /// Makes a voter a learner, unless `Membership.votersSum` has changed. Only our members know this change.
    case demote(MemberID, votersSum: UInt64)
    case remove(MemberID)
    /// A removal that names the spare which takes the place. etcd ignores the context of a removal.
    case replace(MemberID, by: MemberID)
    /// `isLearner` is the member's present state. Without it, a learner would become a voter, as in etcd.
    case update(MemberID, peerURLs: [String], isLearner: Bool)

    package var member: MemberID {
        switch self {
        case .add(let member), .addLearner(let member, _, _): member.id
        case .promote(let id), .demote(let id, _), .remove(let id), .replace(let id, _), .update(let id, _, _): id
        }
    }

    /// Nil if the entry has no context.
    package var context: String? {
        switch self {
        case .add(let member): return member.json
        case .promote(let id): return "{\"id\":\(id),\"peerURLs\":null,\"isPromote\":true}"
        case .addLearner(let member, let limit, let isBesideStandby):
            return member.json.dropLast() + ",\"maxLearners\":\(limit)" + (isBesideStandby ? ",\"besideStandby\":true}" : "}")
        case .demote(let id, let sum): return "{\"id\":\(id),\"peerURLs\":null,\"isLearner\":true,\"demotesFrom\":\(sum)}"
        case .remove: return nil
        case .replace(let id, let spare): return "{\"id\":\(spare),\"replaces\":\(id)}"
        case .update(let id, let peerURLs, let isLearner):
            // Go writes an empty list as null.
            guard !peerURLs.isEmpty else { return "{\"id\":\(id),\"peerURLs\":null\(isLearner ? ",\"isLearner\":true" : "")}" }
            return MemberRecord(id: id, name: "", peerURLs: peerURLs, isLearner: isLearner).json
        }
    }

    /// The valid and sorted peer URLs of a request, as they are stored.
    package static func checkedURLs(_ texts: [String]) throws(MembershipError) -> [String] {
        guard !texts.isEmpty else { throw .badURLs }
        var urls: [String] = []
        for text in texts {
            do throws(TransportURLError) { urls.append(try TransportURL(text).text) } catch { throw .badURLs }
        }
        return urls.ordered()
    }
}

/// A change that is read from the log and has to be validated. The kinds are those of raftpb.ConfChangeType.
package enum LoggedChange: Sendable, Equatable {
    case addVoter(MemberID, MemberDescription)
    case addLearner(MemberID, MemberDescription)
    case remove(MemberID)
    case update(MemberID, MemberDescription)

    package var member: MemberID {
        switch self {
        case .addVoter(let id, _), .addLearner(let id, _), .remove(let id), .update(let id, _): id
        }
    }
}
