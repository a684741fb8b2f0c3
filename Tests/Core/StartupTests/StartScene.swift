import EtcdBase
import Membership
import Startup

/// Member `a` of the initial members `a`, `b` and `c`, and what the others may answer.
enum StartScene {
    static func member(_ name: String, token: String = "token", hasStarted: Bool = false) -> MemberRecord {
        let urls = ["http://\(name):2380"]
        return MemberRecord(
            id: Identity.member(peerURLs: urls, token: token), name: name, peerURLs: urls, clientURLs: hasStarted ? ["http://\(name):2379"] : [])
    }

    static let me = member("a")
    static let cluster = InitialCluster([me, member("b"), member("c")], me: me)
    static let otherID = ClusterID(8)
    static let place = JoinPlace(me: member("a", token: "added"), clusterID: cluster.id, members: [])

    static var settings: StartSettings { StartSettings(name: "a", peerURLs: me.peerURLs, dataDirectory: "d", paths: DataPaths("d")) }

    enum Peer: CaseIterable {
        case silent, withoutMembers, waiting, running, hasSeenMe, hasRemovedMe, hasAddedMe
        case otherWithoutMembers, otherWaiting, otherRunning, otherWithMyAddress, otherRestored

        /// Whether it shows that the cluster of `--initial-cluster` runs.
        var runs: Bool { [.running, .hasSeenMe, .hasRemovedMe, .hasAddedMe].contains(self) }

        func answer(from name: String) -> MembersAnswer { Self.answers[name]![self]! }

        private static let answers = Dictionary(
            uniqueKeysWithValues: ["b", "c"].map { name in (name, Dictionary(uniqueKeysWithValues: allCases.map { ($0, $0.makeAnswer(name)) })) })

        private func makeAnswer(_ name: String) -> MembersAnswer {
            func started(_ token: String) -> [MemberRecord] { ["b", "c"].map { member($0, token: token, hasStarted: true) } }
            let restored = RestoredIdentity.token(of: otherID)
            var answer = MembersAnswer(url: "http://\(name):2380")
            (answer.clusterID, answer.members) =
                switch self {
                case .silent: (nil, [])
                case .withoutMembers: (cluster.id, [])
                case .waiting: (cluster.id, cluster.members)
                case .running: (cluster.id, started("token") + [me])
                case .hasSeenMe: (cluster.id, started("token") + [member("a", hasStarted: true)])
                case .hasRemovedMe: (cluster.id, started("token"))
                case .hasAddedMe: (cluster.id, started("token") + [place.me])
                case .otherWithoutMembers: (otherID, [])
                case .otherWaiting: (otherID, [member("b"), member("c")])
                case .otherRunning: (otherID, started("token"))
                case .otherWithMyAddress: (otherID, started("old") + [member("a", token: "old", hasStarted: true)])
                case .otherRestored: (otherID, started(restored) + [member("a", token: restored)])
                }
            answer.isWaiting = self == .otherWaiting
            return answer
        }
    }
}
