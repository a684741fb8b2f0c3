import EtcdWireCore

/// Why a cluster has got a new leader. Each member knows only a part of it, so of two causes the later case says more.
package enum ElectionCause: String, CaseIterable, Comparable, Sendable {
    case start
    /// The followers know these.
    case leaderSilent = "leader-silent"
    case leaderEnded = "leader-ended"
    /// The new leader knows this.
    case handedOver = "handed-over"
    /// Only the former leader knows these.
    case stop, requested, priority
    case slowDisk = "slow-disk"
    case stalledDisk = "stalled-disk"

    package static func < (left: Self, right: Self) -> Bool { allCases.firstIndex(of: left) ?? 0 < allCases.firstIndex(of: right) ?? 0 }

    /// `former` names the leader before.
    package func text(former: String) -> String {
        switch self {
        case .start: "it knew no leader since its start"
        case .leaderSilent: "\(former) was silent for an election timeout"
        case .leaderEnded: "the process of \(former) ended"
        case .handedOver: "\(former) handed over"
        case .stop: "\(former) handed over, because it was stopping"
        case .requested: "\(former) handed over at an operator's request"
        case .priority: "\(former) handed over, because it has a lower --leader-priority"
        case .slowDisk: "\(former) handed over, because its disk was slow"
        case .stalledDisk: "\(former) handed over, because its disk stalled"
        }
    }
}

/// Something that happened in a cluster, as one member has seen it and tells it at `/debug/timeline`.
///
/// Only root gets `detail`. All else is no more than `/metrics` tells anyone: it has no keys, names or addresses.
package struct TimelineEvent: Equatable, Sendable {
    /// The names are stable.
    package enum Kind: String, CaseIterable, Sendable {
        case election, quorum, member, connection, alarm, compaction, defragmentation, disk
        case slowRequest = "slow-request"
    }

    package enum Severity: String, Sendable { case info, warning, critical }

    package var kind: Kind
    package var severity: Severity
    /// Members that see the same thing use the same words. They write a member as `Self.member` does.
    package var text: String
    package var detail: String
    /// Milliseconds since 1970, of the first and the last time that it happened.
    package var at: Int64 = 0
    package var until: Int64 = 0
    package var count: Int64 = 1
    /// How long it took, at most; 0: it has no duration.
    package var milliseconds: Int64 = 0
    /// Of an election.
    package var cause: ElectionCause?
    package var formerLeader: UInt64 = 0

    package init(_ kind: Kind, _ severity: Severity, _ text: String, detail: String = "", milliseconds: Int64 = 0) {
        (self.kind, self.severity, self.text, self.detail, self.milliseconds) = (kind, severity, text, detail, milliseconds)
    }

    /// A reader that knows the member's name puts that in the place of both words.
    package static func member(_ id: UInt64) -> String { "member " + String(id, radix: 16) }
}

/// The answer of `/debug/timeline`.
package struct MemberTimeline: Equatable, Sendable {
    package var member: UInt64 = 0
    /// The caller is not root, so the details are left out.
    package var isPartial = false
    package var events: [TimelineEvent] = []

    package init(member: UInt64, isPartial: Bool, events: [TimelineEvent]) {
        (self.member, self.isPartial, self.events) = (member, isPartial, events)
        if isPartial { for position in events.indices { self.events[position].detail = "" } }
    }

    /// Times and counts above this are refused, so that they can be added and converted.
    private static let numberMax: Int64 = 1 << 43

    package var json: [UInt8] {
        var json = JSONWriter(.go)
        json.open()
        json.field("member", always: member)
        json.field("partial", always: isPartial)
        json.list("events", events) { event, json in
            json.field("kind", always: event.kind.rawValue)
            json.field("severity", always: event.severity.rawValue)
            json.field("text", always: event.text)
            json.field("detail", string: event.detail)
            json.field("at", always: event.at)
            json.field("until", always: event.until)
            json.field("count", always: event.count)
            json.field("milliseconds", int64: event.milliseconds)
            json.field("cause", string: event.cause?.rawValue ?? "")
            json.field("former_leader", uint64: event.formerLeader)
        }
        json.close()
        json.endLine()
        return json.text
    }

    /// Events of kinds that this release does not know are left out.
    package init(json: RawSpan) throws(JSONError) {
        var reader = try JSONReader(json)
        var seen: UInt64 = 0
        try reader.open()
        while let field = try reader.next("member,partial,events", &seen) {
            switch field {
            case 0: member = try reader.uint64() ?? 0
            case 1: isPartial = try reader.bool() ?? false
            default:
                guard try reader.beginList() else { continue }
                while try reader.nextElement() { if let event = try Self.event(&reader) { events.append(event) } }
            }
        }
    }

    private static func event(_ reader: inout JSONReader) throws(JSONError) -> TimelineEvent? {
        var (event, kind) = (TimelineEvent(.member, .info, ""), TimelineEvent.Kind?.none)
        var seen: UInt64 = 0
        try reader.open()
        while let field = try reader.next("kind,severity,text,detail,at,until,count,milliseconds,cause,former_leader", &seen) {
            switch field {
            case 0: kind = TimelineEvent.Kind(rawValue: try reader.string() ?? "")
            case 1: event.severity = TimelineEvent.Severity(rawValue: try reader.string() ?? "") ?? .warning
            case 2: event.text = try reader.string() ?? ""
            case 3: event.detail = try reader.string() ?? ""
            case 4: event.at = try reader.int64() ?? 0
            case 5: event.until = try reader.int64() ?? 0
            case 6: event.count = try reader.int64() ?? 1
            case 7: event.milliseconds = try reader.int64() ?? 0
            case 8: event.cause = ElectionCause(rawValue: try reader.string() ?? "")
            default: event.formerLeader = try reader.uint64() ?? 0
            }
        }
        guard let kind, [event.at, event.until, event.count, event.milliseconds].allSatisfy({ $0 >= 0 && $0 <= numberMax }) else { return nil }
        event.kind = kind
        return event
    }
}
