import EtcdBase

/// An upstream member whose release checks fewer permissions in transactions than we do.
///
/// Every member checks permissions when it applies an entry. Such a release therefore applies transactions that we deny, for example a put with
/// `prev_kv` by a user who may only write. The data can differ only if authentication is enabled and some user lacks the role root.
package struct OlderPeer: Sendable, Equatable {
    package let id: MemberID
    package let release: Version

    /// Nil if this release of upstream etcd has all checks.
    package init?(_ id: MemberID, upstreamRelease release: Version) {
        let firstWithChecks = [Version(3, 4, 44), Version(3, 5, 30), Version(3, 6, 11)].first { $0.minorRelease >= release.minorRelease }
        guard let firstWithChecks, release < firstWithChecks else { return nil }
        (self.id, self.release) = (id, release)
    }

    private static func risk(_ peers: [OlderPeer]) -> String {
        let releases = peers.map { "upstream member \($0.id.hex) reports etcd \($0.release)" }.joined(separator: ", ")
        return "authentication is enabled, a user lacks the role root, and \(releases). Such a release applies transactions that this member "
            + "denies, so their data can diverge without an error"
    }

    private static let safeWays: String =
        "upgrade the upstream members to at least etcd 3.4.44, 3.5.30 or 3.6.11; or stop all members, and replace them with etcd-swift together"

    /// Why a member that has not served yet does not start.
    package static func refusal(_ peers: [OlderPeer]) -> String {
        "\(risk(peers)). Either \(safeWays); or accept the risk with --unsafe-allow-older-peers (ETCD_UNSAFE_ALLOW_OLDER_PEERS=true)"
    }

    /// What a member that serves logs.
    package static func warning(_ peers: [OlderPeer]) -> String { "\(risk(peers)). Either \(safeWays)" }
}
