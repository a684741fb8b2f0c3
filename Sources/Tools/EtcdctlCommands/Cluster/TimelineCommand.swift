import CommandLine
import Doctor
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import KeyTools
import TextFormats

/// `etcdctl timeline`: its flags and its output.
enum TimelineCommand {
    static var command: Command {
        Command.v3(
            "timeline", "Show recent events in the cluster",
            text: """
                Prints elections and their causes, members that came and went, alarms, compactions, slow or stalled disks and slow
                requests, oldest first, in UTC. Each member keeps the last 100 events of each kind in memory. The command queries all
                members, even without a quorum, and lists the members that returned no timeline.

                If authentication is enabled, log in so that the command can find the members, or list all of them in --endpoints. Keys
                and addresses are shown only to a user with the role root.
                """,
            examples: """
                etcdctl timeline
                etcdctl timeline --since=1h --kind=election,disk -w json
                """,
            flags: [
                .duration("since", default: "0s", "show only events no older than this; 0: all events that the members keep"),
                .string("kind", "show only these kinds of event, separated by commas: \(kindNames)"),
            ], run: run)
    }

    private static var kindNames: String { TimelineEvent.Kind.allCases.map(\.rawValue).joined(separator: ", ") }

    private static func run(_ context: CommandContext) throws(ExitError) {
        let (kinds, since) = (try kinds(context.text("kind")), context.invocation.duration("since"))
        guard since >= .zero else { throw .arguments("--since is \(since.text); give the time to look back, such as 1h") }
        guard [.simple, .table, .json].contains(context.output.format) else { throw context.output.unsupported }
        var timeline: ClusterTimeline = try TimelineQuestions(context).run()
        let first: Int64 = since == .zero ? 0 : Clock.wallNanoseconds / 1_000_000 - since.milliseconds
        timeline.entries.removeAll { $0.event.until < first || !kinds.isEmpty && !kinds.contains($0.event.kind) }
        for text in timeline.missingTexts { Terminal.warn("no events of " + text) }
        if timeline.isPartial { Terminal.warn("keys and addresses are left out: they need --user with the role root, and no proxy in between") }
        try context.output.print(
            simple: { lines(timeline) }, fields: { "" }, table: { table(timeline) }, json: { Output.jsonObject(timeline.writeFields) })
        try StandardStreams.checkOutput()
    }

    private static func kinds(_ list: String) throws(ExitError) -> [TimelineEvent.Kind] {
        try list.split { $0 == "," || $0 == " " }.map { word throws(ExitError) in
            if let kind = TimelineEvent.Kind(rawValue: String(word)) { return kind }
            throw .arguments("--kind has \(GoText.quote(String(word))), which is not a kind of event; the kinds are \(kindNames)")
        }
    }

    private static func rows(_ timeline: ClusterTimeline) -> [[String]] {
        timeline.entries.map { entry in
            let (event, detail) = (entry.event, timeline.detail(entry.event))
            let time: String = String(WallTime.format(event.at * 1_000_000).dropLast(7)) + "Z"
            let witnesses: String = DoctorReport.printable(entry.seenBy.map(timeline.label).ordered().joined(separator: ", "))
            return [time, event.severity.rawValue, event.kind.rawValue, timeline.text(of: entry) + (detail.isEmpty ? "" : ": " + detail), witnesses]
        }
    }

    private static func lines(_ timeline: ClusterTimeline) -> String {
        func padded(_ word: String, _ width: Int) -> String { word + String(repeating: " ", count: max(0, width - word.count)) }
        return rows(timeline).map { "\($0[0])  \(padded($0[1], 8))  \(padded($0[2], 15))  \($0[3]) [seen by \($0[4])]\n" }.joined()
    }

    private static func table(_ timeline: ClusterTimeline) -> TextTable {
        Output.table(["time", "severity", "kind", "event", "seen by"], rows(timeline))
    }
}
