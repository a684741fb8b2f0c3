import EtcdBase
import Raft
import Storage
import Testing

@testable import Member
@testable import MemberData

@Suite struct ForcedClusterTests {
    private func change(_ index: UInt64, _ kind: ConfigurationChange.Kind, _ id: UInt64) -> Entry {
        let data = ConfigurationChange([.init(kind, MemberID(id))], context: Bytes("{\"id\":\(id)}")).encodedV1()
        return Entry(term: Term(2), index: LogIndex(index), kind: .configurationChange, data: data)
    }

    private func changes(_ entries: [Entry]) throws -> [ConfigurationChange.Single] {
        try entries.flatMap { try ConfigurationChange(decoding: $0.data, kind: .configurationChange).changes }
    }

    private func normal(_ index: UInt64) -> Entry { Entry(term: Term(2), index: LogIndex(index), kind: .normal, data: Bytes("x")) }

    @Test func `the others are removed behind all entries, of which the last may have been acknowledged`() throws {
        let entries = [change(1, .addVoter, 1), change(2, .addVoter, 2), change(3, .addVoter, 3), normal(4), normal(5)]
        let forced = try ForcedCluster(
            MemberID(2), peerURLs: [], configuration: nil, base: .zero, entries: entries,
            state: HardState(term: Term(3), vote: MemberID(1), commit: LogIndex(4)))
        #expect(forced.added.map(\.index.rawValue) == [6, 7] && forced.added.allSatisfy { $0.term == Term(3) })
        #expect(try changes(forced.added) == [.init(.removeMember, MemberID(1)), .init(.removeMember, MemberID(3))])
        #expect(forced.state == HardState(term: Term(1003), vote: .zero, commit: LogIndex(7)))
    }

    @Test func `a member that is no voter becomes one first`() throws {
        let configuration = ConfState(voters: [MemberID(1), MemberID(3)], learners: [MemberID(2)])
        let learner = try ForcedCluster(
            MemberID(2), peerURLs: ["http://a:1"], configuration: configuration, base: LogIndex(10),
            entries: [normal(11), change(12, .removeMember, 3)],
            state: HardState(term: Term(2), vote: .zero, commit: LogIndex(12)))
        #expect(try changes(learner.added) == [.init(.addVoter, MemberID(2)), .init(.removeMember, MemberID(1))])
        #expect(String(decoding: learner.added[0].data.array, as: UTF8.self).contains("\"isPromote\":true"))
        let stranger = try ForcedCluster(
            MemberID(9), peerURLs: ["http://a:1"], configuration: configuration, base: LogIndex(10), entries: [],
            state: HardState(term: Term(2), vote: .zero, commit: LogIndex(10)))
        #expect(try changes(stranger.added).map(\.member.rawValue) == [9, 1, 2, 3] && stranger.added[0].index == LogIndex(11))
    }

    @Test func `a member alone has nothing to add`() throws {
        let forced = try ForcedCluster(
            MemberID(1), peerURLs: [], configuration: nil, base: .zero, entries: [change(1, .addVoter, 1), normal(2)],
            state: HardState(term: Term(2), vote: MemberID(1), commit: LogIndex(1)))
        #expect(forced.added.isEmpty && forced.state.commit == LogIndex(2))
    }
}
