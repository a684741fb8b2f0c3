import EtcdBase

/// What a member's flags say about the membership. After the first start they have no effect, so an operator has to be told where they differ.
package struct StatedMembership: Sendable, Equatable {
    /// `--initial-advertise-peer-urls`; empty if it is not given.
    package var peerURLs: [String] = []
    /// `--initial-cluster`, by name; empty if it is not given.
    package var members: [String: [String]] = [:]

    package init() {}

    /// Members that were added or removed since are no difference.
    package func differences(from stored: Membership, me: MemberRecord) -> [String] {
        var texts: [String] = []
        if stored.members.count == 1, stored.removed.isEmpty, members.count > 1 {
            let stated: String = members.ordered { $0.key < $1.key }.flatMap { name, urls in urls.map { "\(name)=\($0)" } }.joined(separator: ",")
            texts.append(
                "--initial-cluster is \(stated), but the stored membership has only this member, at \(me.peerURLs.joined(separator: ",")): it is a "
                    + "cluster of its own. If it was restored, stop all members, and restore each into a new directory: etcdutl snapshot restore FILE "
                    + "--data-dir DIR --name NAME --initial-advertise-peer-urls URL --initial-cluster \(stated)")
        }
        for member in stored.sorted {
            let (flag, urls): (String, [String]) =
                member.id == me.id ? ("--initial-advertise-peer-urls", peerURLs) : ("--initial-cluster", members[member.name] ?? [])
            guard !urls.isEmpty, Set(urls) != Set(member.peerURLs) else { continue }
            texts.append(
                "\(flag) has \(urls.joined(separator: ",")) for member \(member.label), but the members use the stored "
                    + "\(member.peerURLs.joined(separator: ",")). Correct the flag, or run: etcdctl member update \(member.id.hex) "
                    + "--peer-urls=\(urls.joined(separator: ",")). That needs a quorum; without one, "
                    + "see docs/reference/recovery-details.md, \"Addresses have changed\""
            )
        }
        return texts
    }
}
