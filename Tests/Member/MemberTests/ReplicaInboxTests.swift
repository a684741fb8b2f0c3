import EtcdBase
import EtcdSystem
import Raft
import Replica
import Synchronization
import Testing

@testable import Member

@Suite struct ReplicaInboxTests {
    private func input(_ kind: MessageKind) -> ReplicaInput { .input(.peer([Message(kind, to: MemberID(1), index: LogIndex(1))])) }

    @Test func `news for which nobody waits needs no turn, and the next turn has it`() {
        let inbox = ReplicaInbox()
        var inputs: [ReplicaInput] = []
        inbox.isNewsAwaited.store(false, ordering: .relaxed)
        #expect(!inbox.add(.input(.persisted(WriteNumber(1), []))))
        #expect(!inbox.add(input(.appendResponse)))
        #expect(inbox.add(input(.append)))
        #expect(inbox.add(.input(.peer([Message(.heartbeatResponse, to: MemberID(1), context: Bytes("round"))]))), "reads wait for it")
        inbox.inbox.drain(into: &inputs)
        #expect(inputs.map(\.isNews) == [true, true, false, false])

        inbox.isNewsAwaited.store(true, ordering: .relaxed)
        #expect(inbox.add(.input(.persisted(WriteNumber(2), []))))
        #expect(inbox.add(input(.appendResponse)))
    }

    @Test func `the answer to a heartbeat is news unless reads wait for it`() {
        #expect(Replica.Input.peer([Message(.heartbeatResponse, to: MemberID(1))]).isNews)
        #expect(!Replica.Input.peer([Message(.heartbeatResponse, to: MemberID(1), context: Bytes("round"))]).isNews)
    }

    @Test func `a refusal is no news: the leader has to send something else`() {
        let acknowledgement = Message(.appendResponse, to: MemberID(1), index: LogIndex(1))
        var refusal = acknowledgement
        refusal.reject = true
        #expect(!Replica.Input.peer([acknowledgement, refusal]).isNews)
        // Its sender knows of a later term.
        #expect(!Replica.Input.peer([Message(.appendResponse, to: MemberID(1))]).isNews)
    }
}
