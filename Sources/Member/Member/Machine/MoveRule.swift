import EtcdBase
import EtcdWire
import MemberFlags

/// Decides what the addresses of `etcd-admin move` mean for a member list.
struct MoveRule {
    private let moves: [String: String]
    private let members: [Etcdserverpb.Member]

    /// `moves` has the new addresses by the members' names.
    init(_ moves: [String: String], _ members: [Etcdserverpb.Member]) { (self.moves, self.members) = (moves, members) }

    /// Where to dial the members whose stored URLs are outdated.
    var addresses: [MemberID: String] {
        let pending = members.compactMap { member in
            moves[member.name].flatMap { Self.hosts(of: member).contains($0) ? nil : (MemberID(member.id), $0) }
        }
        return Dictionary(pending) { $1 }
    }

    /// The moves that the list has already, and those of members that have left.
    var finished: [String: String] {
        let pending = addresses
        return moves.filter { name, _ in !members.contains { $0.name == name && pending[MemberID($0.id)] != nil } }
    }

    /// The peer URLs that the member `id` stores next, on its way to `wanted`. Nil while it waits.
    ///
    /// Two members cannot have the same URL, and machines may have swapped their addresses. A member whose new URL is taken therefore frees its old one.
    func nextURLs(of id: UInt64, wanted: [TransportURL]) -> [String]? {
        let urls = wanted.map(\.text)
        guard members.contains(where: { $0.id != id && $0.peerURLs.contains(where: urls.contains) }) else { return urls }
        let placeholder = [wanted[0].at("moving-\(MemberID(id).hex).invalid").text]
        return members.contains { $0.id == id && $0.peerURLs == placeholder } ? nil : placeholder
    }

    private static func hosts(of member: Etcdserverpb.Member) -> [String] {
        member.peerURLs.compactMap { (try? TransportURL($0).host).flatMap(MachineSettings.host) }
    }
}
