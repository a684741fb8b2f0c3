import EtcdBase
import EtcdWire
import Membership
import Raft
import Replica
import StateMachine
import Storage
import Testing

/// Proposals in a member's name that came by a request which anybody can send.
@Suite struct PostedProposalTests {
    @Test func `what members forward gets into the log, and what ends a member does not`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        let sender = cluster.followers[0]
        func isLogged(_ kind: EntryKind, _ data: Bytes) -> Bool {
            let entry = Entry(term: .zero, index: .zero, kind: kind, data: data)
            leader.step(.posted([Message(.proposal, from: sender.id, to: leader.id, entries: [entry])]), now: cluster.now)
            cluster.advance(.milliseconds(100))
            return leader.entries.contains { $0.data == data }
        }
        func change(describing id: MemberID) -> Bytes {
            let description = MemberRecord(id: id, name: "", peerURLs: ["http://new:2380"]).json
            return ConfigurationChange([.init(.updateMember, sender.id)], context: Bytes(description)).encodedV1()
        }
        #expect(isLogged(.configurationChange, change(describing: sender.id)))
        #expect(!isLogged(.configurationChange, change(describing: leader.id)))
        // There are the keys and the users of the v2 API; the members are under /0.
        for (path, isTaken) in [("/1/a", true), ("/2/users/joe", true), ("/0/a", false), ("/1/../0/version", false)] {
            let isFound = isLogged(.normal, V2Tests.request("PUT", path, "{}").encoded())
            #expect(isFound == isTaken, "\(path)")
        }
    }
}
