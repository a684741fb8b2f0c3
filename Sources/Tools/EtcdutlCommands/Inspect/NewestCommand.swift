import CommandLine
import EtcdBase
import Offline
import TextFormats

/// `etcdutl inspect newest`: which stopped member a new cluster should be made of. `Survivor` has the rules.
enum NewestCommand {
    static let command = Command(
        "newest", arguments: "<directory>...", "Find the stopped member with the newest data, to restore the cluster from it",
        text: """
            The command compares the logs, not the revisions, because a database may be behind its log. Members of different
            clusters are rejected. A member with damaged files is never chosen, but a warning is printed if it has more data than
            the chosen member.
            """,
        examples: "etcdutl inspect newest /mnt/infra1 /mnt/infra2 /mnt/infra3", action: InspectionCall.action(1...Int.max, run))

    private static let columns = ["path", "id", "name", "role", "revision", "applied_index", "commit_index", "last_index", "kept_index", "kept_term"]

    private static func run(_ call: InspectionCall) throws(ToolError) {
        var members: [Survivor] = []
        for index in call.input.arguments.indices { members.append(try Survivor(call.files(index, of: call.input.arguments.count))) }
        if let conflict = Survivor.conflict(among: members) { throw ToolError("\(conflict); name the members of one cluster") }
        Survivor.noteRemovals(among: &members)
        Survivor.noteAlarms(among: &members)
        let best = Survivor.best(of: members).map { members[$0] }
        let warnings = members.compactMap { obstacle(of: $0, beside: best) } + (best.map { cautions(about: $0, among: members) } ?? [])
        let head: ReportCell.Fields = [("newest", best.map { .name($0.path) } ?? .none), ("warnings", .list(warnings.map { .text($0) }))]
        var listing = ReportListing(call.format, "members", head: head, columns: columns)
        for member in members { listing.add(cells(member)) }
        listing.finish()
        warnings.forEach(InspectionCall.warn)
        guard let best else { throw ToolError("no cluster should be made of any of these; restore a backup, or see etcdutl snapshot salvage") }
        guard call.format != .json else { return }
        let path = ReportCell.name(best.path).text
        StandardStreams.outputLine(call.format == .fields ? "\"newest\" : \(GoText.quote(best.path))" : "Restore the cluster from \(path)")
    }

    private static func cells(_ member: Survivor) -> [ReportCell] {
        let indexes = [member.appliedIndex, member.log.state.commit, member.log.lastIndex, member.log.lastIndex].map {
            ReportCell.unsigned($0.rawValue)
        }
        let identity: [ReportCell] = [.name(member.path), .text(member.log.member.hex), .name(member.name), .text(member.role.rawValue)]
        return identity + [member.revision.map { .number($0) } ?? .none] + indexes + [.unsigned(member.lastTerm.rawValue)]
    }

    private static func obstacle(of member: Survivor, beside best: Survivor?) -> String? {
        let isNewer = best.map(member.isNewer) ?? false
        return member.obstacle.map { "\(member.path) is passed over\(isNewer ? ", although its log is newer" : ""): \($0)" }
    }

    private static func cautions(about best: Survivor, among members: [Survivor]) -> [String] {
        // Every committed entry is on a majority of the voters.
        let missing = best.voters.filter { id in !members.contains { $0.log.member == id && $0.obstacle == nil } }
        guard missing.count > best.voters.count / 2 else { return [] }
        let ids = missing.map(\.hex).joined(separator: ", ")
        return ["most voters were not compared (\(ids)), and may have acknowledged changes that these members lack"]
    }
}
