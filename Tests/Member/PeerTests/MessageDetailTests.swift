import EtcdBase
import EtcdWire
import Peer
import Raft
import Testing

/// Where a `Message.Detail` stands in a raftpb.Message. Earlier releases read it there.
struct MessageDetailTests {
    /// logTerm, index, commit, reject and rejectHint of a message of term 3, which must also come back as it was.
    private func fields(_ kind: MessageKind, _ detail: Message.Detail) throws -> [UInt64] {
        let message = Message(kind, from: MemberID(1), to: MemberID(2), term: Term(3), detail: detail)
        let bytes = RaftpbCodec.encode(message)
        #expect(try RaftpbCodec.decode(bytes) == message)
        let wire = try Raftpb.Message(decoding: bytes.span)
        return [wire.logTerm, wire.index, wire.commit, wire.reject ? 1 : 0, wire.rejectHint]
    }

    @Test func `a fenced proposal has a later log term than its term, for which earlier releases refuse it`() throws {
        #expect(try fields(.proposal, .fenced(after: LogIndex(5))) == [4, 5, 0, 0, 0])
    }

    @Test func `the other details stand in fields that etcd leaves empty`() throws {
        #expect(try fields(.append, .commitNotice) == [0, 0, 0, 1, 0])
        #expect(try fields(.append, .checksumOfPrevious(7)) == [0, 0, 0, 0, 7])
        #expect(try fields(.readIndex, .senderTerm(Term(8))) == [0, 8, 0, 0, 0])
        var leader = LeaderReport(lastFence: LogIndex(9), heldByAll: LogIndex(6), missesAnswers: true)
        #expect(try fields(.heartbeat, .leaderReport(leader)) == [0, 9, 0, 1, 6])
        (leader.missesAnswers, leader.lacksEntries) = (false, true)
        #expect(try fields(.heartbeat, .leaderReport(leader)) == [3, 9, 0, 0, 6])
        var member = MemberReport(priority: 7, spareAfter: .seconds(9), syncTime: .milliseconds(2))
        member.isDiskLow = true
        #expect(try fields(.heartbeatResponse, .memberReport(member)) == [0, 7, 2_000_000, 1, 9_000_000_000])
    }

    @Test(arguments: [MessageKind.proposal, .append, .heartbeat, .heartbeatResponse, .readIndex])
    func `a message of etcd has no detail`(kind: MessageKind) throws {
        #expect(try fields(kind, .none) == [0, 0, 0, 0, 0])
    }

    @Test func `times that no member reports are bounded`() throws {
        let wire = Message(.heartbeatResponse, to: MemberID(2), commit: LogIndex(.max), rejectHint: LogIndex(.max))
        let report = MemberReport(spareAfter: Interval(nanoseconds: .max), syncTime: .seconds(3600))
        #expect(try RaftpbCodec.decode(RaftpbCodec.encode(wire)).detail == .memberReport(report))
    }
}
