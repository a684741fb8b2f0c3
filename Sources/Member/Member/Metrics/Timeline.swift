import EtcdBase
import EtcdSystem
import EtcdWire
import Synchronization

/// The latest events that this member has seen. Whoever logs one notes it here too. Any thread; no ordinary request gets here.
///
/// Each kind has room of its own, so that a flood of one never pushes out another.
final class Timeline: Sendable {
    static let eventsOfKindMax = 100
    static let detailBytesMax = 500
    /// Slow requests and slow syncs that follow each other so closely are one event.
    static let repeatMilliseconds: Int64 = 30_000

    private let kinds = Mutex<[TimelineEvent.Kind: [TimelineEvent]]>([:])

    /// The oldest first.
    var events: [TimelineEvent] { kinds.withLock { kinds in TimelineEvent.Kind.allCases.flatMap { kinds[$0] ?? [] } }.ordered { $0.at < $1.at } }

    /// `now`: milliseconds since 1970.
    func note(_ event: TimelineEvent, at now: Int64 = Clock.wallNanoseconds / 1_000_000) {
        var event = event
        (event.at, event.until) = (now, now)
        if event.detail.utf8.count > Self.detailBytesMax {
            event.detail = String(decoding: event.detail.utf8.prefix(Self.detailBytesMax), as: UTF8.self) + "…"
        }
        kinds.withLock { [event] kinds in Self.add(event, to: &kinds[event.kind, default: []]) }
    }

    private static func add(_ event: TimelineEvent, to events: inout [TimelineEvent]) {
        let repeats: Bool = event.kind == .slowRequest || event.kind == .disk && event.milliseconds > 0
        if repeats, let last = events.lastIndex(where: { $0.text == event.text }), (0...repeatMilliseconds).contains(event.at - events[last].until) {
            events[last].until = event.at
            events[last].count += event.count
            if event.milliseconds > events[last].milliseconds {
                (events[last].milliseconds, events[last].detail) = (event.milliseconds, event.detail)
            }
            return
        }
        if events.count == eventsOfKindMax { events.removeFirst() }
        events.append(event)
    }
}
