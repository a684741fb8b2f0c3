import EtcdBase
import EtcdClientCore
import EtcdWire
import Offline
import Restoration
import TextFormats

/// What `etcdctl cluster keep` is about to do, in words for the operator.
struct KeepPlan {
    struct Member {
        let endpoint: Endpoint
        let response: Sitepb.SiteResponse

        var state: Sitepb.MemberState { response.state ?? .init() }
        var label: String { "\(state.listed.first { $0.id == state.id }.map(KeepPlan.name) ?? GoText.hex(state.id)) at \(endpoint)" }

        /// A fenced member does not apply the end of its log, because it does not know whether those entries are committed.
        var content: String {
            guard state.lastIndex > state.appliedIndex else { return state.blank ? "is EMPTY" : "has revision \(state.revision)" }
            return "has revision \(state.revision), plus unapplied log entries that may hold later writes"
        }

        /// A clone, an old disk image and an empty start all have the original's fingerprint, so the members' lists are compared too.
        func isOnSameSide(as other: Member) -> Bool {
            let haveSameOrigin: Bool =
                response.header?.clusterID == other.response.header?.clusterID && response.fingerprint == other.response.fingerprint
            let listEachOther: Bool = state.members.contains(other.state.id) && other.state.members.contains(state.id)
            let isCloneOfOther: Bool = state.id == other.state.id && state.members != other.state.members
            let haveForked: Bool = response.hasForked(from: other.response)
            return haveSameOrigin && listEachOther && !isCloneOfOther && !haveForked && state.blank == other.state.blank
        }
    }

    private var members: [Member] = []

    /// A member may have answered at several addresses.
    init(_ found: [Member]) {
        for member in found where !members.contains(where: { $0.state.id == member.state.id }) { members.append(member) }
    }

    var changing: [Member] { members.filter { !$0.response.done } }

    var text: String {
        let side: [String] = members.map {
            "  \($0.label) \($0.response.text), and \($0.content)"
        }
        let effect: [String] = changing.isEmpty ? ["Nothing to do: no other history stops these members."] : consequences + absentVoters
        return (["The side to keep:"] + side + effect).joined(separator: "\n")
    }

    private var consequences: [String] {
        let addresses: [String] = Set(members.flatMap(\.response.rivals).map(\.address)).ordered()
        guard !addresses.isEmpty else {
            return [
                "The fence will end. An earlier release did not store which history caused it, so run this command again if that history returns."
            ]
        }
        let isRecovery: Bool = members.contains { $0.state.rewoundAt != 0 }
        let fencing: [String] = isRecovery ? ["This side was restored or force-started, so its next write can fence the other side's members."] : []
        return [
            "The other side: \(addresses.joined(separator: ", "))",
            "These members will serve their own data, and the other side will not stop them again. Writes that only the other side has are not copied.",
            "Stop the other side and move its data away. If it keeps running, clients can get different data from the two sides.",
        ] + fencing
    }

    private var absentVoters: [String] {
        let voters: [Etcdserverpb.Member] = members[0].state.listed.filter { !$0.isLearner }
        let absent: [Etcdserverpb.Member] = voters.filter { voter in !members.contains { $0.state.id == voter.id } }
        guard !absent.isEmpty else { return [] }
        let lacksQuorum: Bool = absent.count * 2 >= voters.count
        let advice: String = lacksQuorum ? " Without them there is no quorum. If they are down, start them, and run this command again." : ""
        return [
            "Voters that were not found on this side: \(absent.map(Self.name).ordered().joined(separator: ", ")).\(advice)",
            "Upstream members are never found, and the other side can still stop them.",
        ]
    }

    private static func name(_ member: Etcdserverpb.Member) -> String { member.name.isEmpty ? GoText.hex(member.id) : member.name }
}
