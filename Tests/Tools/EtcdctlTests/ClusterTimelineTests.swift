import Doctor
import EtcdBase
import EtcdWire
import Testing

@Suite struct ClusterTimelineTests {
    private let members: [Etcdserverpb.Member] = (UInt64(1)...3).map { id in .with { ($0.id, $0.name) = (id, "m\(id)") } }

    private func event(_ kind: TimelineEvent.Kind, _ text: String, at: Int64, cause: ElectionCause? = nil) -> TimelineEvent {
        var event = TimelineEvent(kind, .info, text)
        (event.at, event.until, event.cause, event.formerLeader) = (at, at, cause, 1)
        return event
    }

    private func merged(_ events: [TimelineEvent]...) -> ClusterTimeline {
        let told = events.enumerated().map { MemberTimeline(member: UInt64($0.offset + 1), isPartial: false, events: $0.element) }
        return ClusterTimeline(told, members: members, missing: [3: "refused"])
    }

    @Test func `an election appears once, at its first sight and with the cause that says most`() {
        let text = "member 2 became the leader in term 3"
        let timeline = merged([event(.election, text, at: 900_000, cause: .slowDisk)], [event(.election, text, at: 5, cause: .handedOver)])
        #expect(timeline.entries.map { timeline.text($0.event) } == ["m2 became the leader in term 3: m1 handed over, because its disk was slow"])
        #expect(timeline.entries.first?.event.at == 5 && timeline.entries.first?.seenBy == [2, 1])
        #expect(timeline.missingTexts == ["m3: refused"])
    }

    @Test func `what has happened twice appears twice`() {
        func lost(_ at: Int64) -> TimelineEvent { event(.connection, "the connection to member 3 was lost", at: at) }
        #expect(merged([lost(10), lost(2000)], [lost(20), lost(2010), lost(500_000)]).entries.map(\.seenBy) == [[1, 2], [1, 2], [2]])
    }

    @Test func `a page is read as it was written, without details for others than root`() throws {
        var full = event(.election, "text", at: 7, cause: .stop)
        full.detail = "key:\"/secret\""
        for isPartial in [false, true] {
            let page = MemberTimeline(member: .max, isPartial: isPartial, events: [full])
            let bytes = Bytes(page.json)
            let read = try MemberTimeline(json: bytes.span)
            #expect(read == page && read.events[0].detail.isEmpty == isPartial)
        }
    }

    @Test func `events of unknown kinds or impossible times are left out`() throws {
        let page = Bytes(#"{"member":1,"events":[{"kind":"new"},{"kind":"disk","at":9223372036854775807},{"kind":"disk","more":[]}]}"#)
        let read = try MemberTimeline(json: page.span)
        #expect(read.events.map(\.kind) == [.disk])
    }
}
