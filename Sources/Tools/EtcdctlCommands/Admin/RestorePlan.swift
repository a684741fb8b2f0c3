import CommandLine
import EtcdSystem
import KeyTools

/// What a restore is about to do. It is shown before any member stops.
struct RestorePlan {
    /// The newest data that a member of the present cluster is known to have.
    var present: StoredAmount?
    /// What happens to each member.
    var steps: [String]

    static let flags: [CommandFlag] = [.bool("dry-run", "show the plan, and change nothing"), AdminContext.yesFlag]

    private static let locksNote: String =
        "Locks and leases return to their holders in the restored data. Stop the applications that hold locks now, or two may act as the holder."

    /// Returns false after a dry run. A script is not asked. `restored`: nil if that cannot be read yet.
    func approve(_ restored: StoredAmount?, _ command: CommandContext) throws(ExitError) -> Bool {
        Terminal.error("Plan:\n" + ([loss(restored), Self.locksNote] + steps).map { "  \($0)\n" }.joined())
        guard !command.bool("dry-run") else {
            Terminal.print("This was a dry run. Nothing was changed\n")
            return false
        }
        if StandardStreams.isTerminal(0), !command.bool("yes") { try Terminal.confirm("Restore?", otherwise: "restore") }
        return true
    }

    private func loss(_ restored: StoredAmount?) -> String {
        let source: String = restored.map { " The restored data has \($0)." } ?? ""
        guard let present else { return "No member tells what data it has, so it is not known which revisions will be lost.\(source)" }
        guard let restored else { return "The cluster has \(present)." }
        let lost: String = restored.revision + 1 == present.revision ? "Revision" : "Revisions \(restored.revision + 1) to"
        let result: String =
            restored.revision < present.revision ? "\(lost) \(present.revision) will be lost." : "No member reports a later revision."
        return "The cluster has \(present).\(source) \(result)"
    }
}
