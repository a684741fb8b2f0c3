import EtcdBase
import EtcdWire
import Raft
import Testing

@testable import Replica

/// What a leader may hold back for a moment, and what it may not.
@Suite struct CommitNewsTests {
    private let start = Instant(nanoseconds: 5_000_000_000)
    private let one = MemberID(1)
    private let two = MemberID(2)

    private func append(_ to: MemberID, commit: UInt64, entries: Int = 0) -> Message {
        let new = (0..<entries).map { Entry(term: Term(3), index: LogIndex(commit + 1 + UInt64($0)), kind: .normal, data: Bytes()) }
        return Message(
            .append, to: to, term: Term(3), logTerm: Term(3), index: LogIndex(commit), entries: new, commit: LogIndex(commit),
            detail: new.isEmpty ? .commitNotice : .none)
    }

    /// A client writes one key after the other.
    private var inRow: CommitNews {
        var news = CommitNews(wait: .microseconds(400))
        _ = news.pass([append(one, commit: 5)], mayWait: true, now: start - .microseconds(300))
        _ = news.pass([append(one, commit: 5, entries: 1)], mayWait: false, now: start - .microseconds(200))
        return news
    }

    @Test func `news leaves at once unless entries soon followed the last`() {
        var news = CommitNews(wait: .microseconds(400))
        #expect(news.pass([append(one, commit: 7)], mayWait: true, now: start).count == 1)
        let late = start + news.wait
        #expect(news.pass([append(one, commit: 7, entries: 1)], mayWait: false, now: late).count == 1)
        #expect(news.pass([append(one, commit: 8)], mayWait: true, now: late).count == 1)
        #expect(news.pass([append(one, commit: 8, entries: 1)], mayWait: false, now: late + .microseconds(50)).count == 1)
        #expect(news.pass([append(one, commit: 9)], mayWait: true, now: late + .microseconds(100)).isEmpty)
    }

    @Test func `the next entries take the place of news`() {
        var news = inRow
        #expect(news.pass([append(one, commit: 7), append(two, commit: 7)], mayWait: true, now: start).isEmpty)
        #expect(news.deadline == start + news.wait)
        let entries = [append(one, commit: 7, entries: 1), append(two, commit: 7, entries: 1)]
        #expect(news.pass(entries, mayWait: false, now: start + .microseconds(60)) == entries)
        #expect(news.deadline == .distantFuture)
    }

    @Test func `news leaves when its time has come`() {
        var news = inRow
        _ = news.pass([append(one, commit: 7)], mayWait: true, now: start)
        _ = news.pass([append(one, commit: 8), append(two, commit: 8)], mayWait: true, now: start + .microseconds(100))
        #expect(news.takeDue(now: start + news.wait - .microseconds(1)).isEmpty)
        // Later news does not put it off.
        #expect(news.takeDue(now: start + news.wait) == [append(one, commit: 8), append(two, commit: 8)])
        #expect(news.takeDue(now: .distantFuture).isEmpty)
    }

    @Test func `other messages to the same member take it along, in order`() {
        var news = inRow
        _ = news.pass([append(one, commit: 7), append(two, commit: 7)], mayWait: true, now: start)
        let heartbeat = Message(.heartbeat, to: two, term: Term(3))
        #expect(news.pass([heartbeat], mayWait: false, now: start) == [append(two, commit: 7), heartbeat])
        #expect(news.takeDue(now: .distantFuture) == [append(one, commit: 7)])
    }

    @Test func `nothing waits while followers' clients do`() {
        var news = inRow
        news.note([Message(.appendResponse, to: two)], now: start)
        #expect(news.pass([append(one, commit: 7)], mayWait: true, now: start).isEmpty)
        for kind in [MessageKind.proposal, .readIndex] {
            news = inRow
            news.note([Message(kind, to: two)], now: start)
            #expect(news.pass([append(one, commit: 7)], mayWait: true, now: start) == [append(one, commit: 7)])
        }
    }

    @Test func `a leader with a lone writer tells its followers of the last commit by its deadline`() throws {
        var configuration = ReplicaConfiguration()
        configuration.commitNewsWait = .milliseconds(5)
        let cluster = try TestCluster(3, configuration)
        let leader = cluster.elect()
        cluster.advance(.seconds(1))
        for number in 0..<4 { cluster.send(leader, .put, Etcdserverpb.PutRequest.with { $0.key = [UInt8(number + 1)] }) }
        func isKnownToAll() -> Bool { cluster.members.allSatisfy { $0.replica?.raft.committed == leader.replica?.raft.committed } }
        #expect(!isKnownToAll())
        let deadline = leader.replica?.nextDeadline
        #expect(deadline == cluster.now + .milliseconds(5))
        cluster.advance(.milliseconds(10))
        #expect(isKnownToAll())
    }

    @Test func `nothing waits in a turn for many clients`() {
        var news = inRow
        #expect(news.pass([append(one, commit: 7)], mayWait: true, turnWeight: Replica.Input.lightWeight + 1, now: start) == [append(one, commit: 7)])
    }

    @Test func `entries and what answers nobody here leave at once`() {
        var news = inRow
        let entries = [append(one, commit: 7, entries: 2)]
        #expect(news.pass(entries, mayWait: true, now: start) == entries)
        #expect(news.pass([append(one, commit: 7)], mayWait: false, now: start) == [append(one, commit: 7)])
    }
}

extension CommitNews {
    /// What leaves of a turn's messages.
    fileprivate mutating func pass(_ messages: [Message], mayWait: Bool, turnWeight: Int = 0, now: Instant) -> [Message] {
        var outgoing = messages.map { OutgoingMessage(message: $0, after: nil) }
        sift(&outgoing, hasAnswers: mayWait, turnWeight: turnWeight, now: now)
        return outgoing.map(\.message)
    }

    fileprivate mutating func takeDue(now: Instant) -> [Message] { pass([], mayWait: false, now: now) }
}
