import EtcdBase
import EtcdWire
import Membership
import Raft
import Replica
import Testing

@testable import Member

@Suite struct TimelineTests {
    private func slow(_ milliseconds: Int64, _ detail: String) -> TimelineEvent {
        TimelineEvent(.slowRequest, .warning, "slow", detail: detail, milliseconds: milliseconds)
    }

    @Test func `a flood of one kind is bounded, and pushes out no other`() {
        let timeline = Timeline()
        timeline.note(TimelineEvent(.election, .info, "elected"), at: 0)
        for minute in Int64(1)...1000 { timeline.note(slow(1, String(repeating: "k", count: 2000)), at: minute * 60_000) }
        let events = timeline.events
        #expect(events.count == Timeline.eventsOfKindMax + 1 && events.first?.kind == .election && events.last?.at == 60_000_000)
        #expect(events.allSatisfy { $0.detail.count <= Timeline.detailBytesMax + 1 })
    }

    @Test func `slow requests in close succession are one event, which names the slowest`() throws {
        let timeline = Timeline()
        for (at, event) in [(1000, slow(300, "a")), (2000, slow(900, "b")), (3000, slow(400, "c"))] { timeline.note(event, at: Int64(at)) }
        let event = try #require(timeline.events.first)
        #expect(timeline.events.count == 1 && event.count == 3 && event.until == 3000 && event.milliseconds == 900 && event.detail == "b")
    }

    @Test func `old entries that a start applies are no events`() {
        var new = ReplicaStatus()
        new.members = [MemberRecord(id: MemberID(0xb), name: "two", peerURLs: ["http://two:2380"])]
        new.alarms = [.init(member: MemberID(0xb), kind: Alarms.noSpace)]
        new.isDiskStalled = true
        func texts(hasBeenReady: Bool) -> [String] {
            StatusNews.events(between: ReplicaStatus(), new, me: MemberID(0xa), hasBeenReady: hasBeenReady).map(\.text)
        }
        #expect(texts(hasBeenReady: false) == ["the disk of member a stalled"])
        #expect(texts(hasBeenReady: true).dropFirst() == ["member b was added as a voter", "the alarm NOSPACE of member b was raised"])
    }
}
