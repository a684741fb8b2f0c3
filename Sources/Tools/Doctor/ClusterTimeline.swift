import EtcdBase
import EtcdHTTP
import EtcdWire
import TextFormats

/// Merges the members' timelines into that of their cluster, in which an event that several have seen appears once. Leaves the asking to its callers.
package struct ClusterTimeline {
    package struct Entry {
        package var event: TimelineEvent
        package var seenBy: [UInt64]
    }

    package typealias Answer = Result<MemberTimeline, Absence>

    /// Why a member has told no timeline.
    package struct Absence: Error {
        package let reason: String

        package init(_ reason: String) { self.reason = reason }
    }

    package static let path = "/debug/timeline"
    /// Members see the same event at most so far apart, including the difference of their clocks.
    private static let sameEventMilliseconds: Int64 = 60_000

    /// The oldest first.
    package var entries: [Entry] = []
    /// Details are left out.
    package let isPartial: Bool
    package let missing: [(member: UInt64, reason: String)]
    private let members: [Etcdserverpb.Member]

    /// `members` gives the names. `missing` has the reasons for those of them that have no timeline among `told`.
    package init(_ told: [MemberTimeline], members: [Etcdserverpb.Member], missing: [UInt64: String]) {
        self.members = members
        isPartial = told.contains(where: \.isPartial)
        self.missing = members.filter { member in !told.contains { $0.member == member.id } }.map { ($0.id, missing[$0.id] ?? "no answer") }
        let distinct: [UInt64: MemberTimeline] = Dictionary(told.map { ($0.member, $0) }) { first, _ in first }
        let all: [(member: UInt64, event: TimelineEvent)] = distinct.keys.ordered().flatMap { id in (distinct[id]?.events ?? []).map { (id, $0) } }
        var positions: [String: [Int]] = [:]
        for (member, event) in all.ordered(by: { $0.event.at < $1.event.at }) {
            if let position = positions[event.text]?.last(where: { Self.isSame(entries[$0], event, seenBy: member) }) {
                Self.merge(event, seenBy: member, into: &entries[position])
            } else {
                positions[event.text, default: []].append(entries.count)
                entries.append(Entry(event: event, seenBy: [member]))
            }
        }
    }

    /// A member that was cut off learns of an election, a compaction or a new member much later. But the text of those never repeats.
    private static func isSame(_ entry: Entry, _ event: TimelineEvent, seenBy member: UInt64) -> Bool {
        guard !entry.seenBy.contains(member) else { return false }
        return [.election, .compaction, .member].contains(event.kind) || event.at - entry.event.at <= sameEventMilliseconds
    }

    private static func merge(_ event: TimelineEvent, seenBy member: UInt64, into entry: inout Entry) {
        entry.seenBy.append(member)
        entry.event.milliseconds = max(entry.event.milliseconds, event.milliseconds)
        if entry.event.detail.isEmpty { entry.event.detail = event.detail }
        guard let cause = event.cause, entry.event.cause.map({ $0 < cause }) ?? true else { return }
        (entry.event.cause, entry.event.formerLeader, entry.event.severity) = (cause, event.formerLeader, event.severity)
    }

    /// Reads the answer to a request for `path`.
    package static func answer(_ result: Result<PooledHTTPClient.Response, HTTP1ClientFailure>) -> Answer {
        switch result {
        case .failure(let failure): return .failure(Absence(failure.reason))
        case .success(let page):
            if page.status == 404 { return .failure(Absence("it keeps no timeline: it is upstream etcd or a proxy")) }
            guard page.status == 200, let timeline = try? MemberTimeline(json: page.body.span), timeline.member != 0 else {
                return .failure(Absence("\(path) returned no timeline (HTTP status \(page.status))"))
            }
            return .success(timeline)
        }
    }

    // MARK: Words

    /// Its name, or else its id.
    package func label(_ member: UInt64) -> String { name(member) ?? GoText.hex(member) }

    private func name(_ member: UInt64) -> String? {
        members.first { $0.id == member && !$0.name.isEmpty && $0.name != GoText.hex(member) }?.name
    }

    /// With the members' names, the cause, and how often and how long. It is safe for a terminal.
    package func text(_ event: TimelineEvent) -> String {
        var text: String = event.text
        if let cause = event.cause { text += ": " + cause.text(former: TimelineEvent.member(event.formerLeader)) }
        let took: String = Diagnosis.time(Double(event.milliseconds) / 1000)
        if event.count > 1 {
            text += " (\(event.count) times in \(Diagnosis.time(Double(max(0, event.until - event.at)) / 1000)), up to \(took))"
        } else if event.milliseconds > 0 {
            text += " (\(took))"
        }
        return DoctorReport.printable(named(text))
    }

    /// Also says whose connection it was.
    package func text(of entry: Entry) -> String {
        let (text, start): (String, String) = (self.text(entry.event), "the connection ")
        guard entry.event.kind == .connection, text.hasPrefix(start) else { return text }
        let names: [String] = entry.seenBy.map(label).ordered()
        let owners: String = [names.dropLast().joined(separator: ", "), names.last ?? ""].filter { !$0.isEmpty }.joined(separator: " and ")
        return start + "from \(DoctorReport.printable(owners)) " + String(text.dropFirst(start.count))
    }

    package func detail(_ event: TimelineEvent) -> String { DoctorReport.printable(event.detail) }

    package var missingTexts: [String] { missing.map { DoctorReport.printable("\(label($0.member)): \($0.reason)") } }

    private func named(_ text: String) -> String {
        var words: [String] = []
        var followsMember = false
        for word in text.split(separator: " ") {
            let digits: Substring = word.prefix(while: \.isHexDigit)
            if followsMember, let id = UInt64(digits, radix: 16), let name = name(id) {
                words[words.count - 1] = name + word.dropFirst(digits.count)
            } else {
                words.append(String(word))
            }
            followsMember = word == "member"
        }
        return words.joined(separator: " ")
    }

    /// Into an object that is open.
    package func writeFields(_ json: inout JSONWriter) {
        json.field("partial", always: isPartial)
        json.list("events", entries) { entry, json in
            let event: TimelineEvent = entry.event
            json.field("time", always: WallTime.shortest(event.at * 1_000_000))
            json.field("until", always: WallTime.shortest(event.until * 1_000_000))
            json.field("kind", always: event.kind.rawValue)
            json.field("severity", always: event.severity.rawValue)
            json.field("text", always: text(of: entry))
            json.field("detail", always: detail(event))
            json.field("cause", string: event.cause?.rawValue ?? "")
            json.field("count", always: event.count)
            json.field("milliseconds", always: event.milliseconds)
            json.list("seen_by", entry.seenBy) { write($0, &$1) }
        }
        json.list("missing", missing) { absent, json in
            write(absent.member, &json)
            json.field("reason", always: absent.reason)
        }
    }

    private func write(_ member: UInt64, _ json: inout JSONWriter) {
        json.field("id", always: member)
        json.field("name", always: name(member) ?? "")
    }
}
