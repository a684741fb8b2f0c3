import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools
import Offline
import TextFormats

/// Makes the keys under a prefix what they were. Decides where the earlier state is read, and asks before it writes.
///
/// Exit status 1 (`etcdctl undo`, `import`): No keys were selected, you did not confirm, or some keys were not written. A key whose lease no longer
/// exists is not treated as a failure.
enum UndoCommand {
    static var command: Command {
        Command(
            "undo [options] <prefix>...", "Bring the keys under a prefix back to an earlier revision, or to a snapshot",
            text: """
                Shows a preview and asks for confirmation; without a terminal, --yes is required. Other keys are not affected, and
                watchers receive ordinary events. Keys created under the prefix after the target revision are deleted. A key that
                somebody changes after the preview is not overwritten. If the command is interrupted, run it again to write the rest.
                Without --to and --from, it lists the latest changes under the prefix.
                """,
            examples: """
                etcdctl undo /app/                                  # which revisions changed it
                etcdctl undo /app/ --to 41
                etcdctl undo /app/ --to 41 --only-missing           # leaves all present keys as they are
                etcdctl undo /app/ --from backup.db --yes
                etcdctl undo --kubernetes-namespace shop --to 9000 --dry-run
                """, flags: flags + UndoSelection.flags + PlanReport.flags, run: run
        ).takingBytes
    }

    private static let flags: [CommandFlag] = [
        .int("to", "the revision to go back to; with --from, a revision in that file to use instead of its latest"),
        .string("from", "read the earlier keys from this snapshot, backup or stopped member's directory"),
        .string("identity", "file with the private key for an encrypted --from"),
        .string("wal-dir", "directory of the log of the member in --from, if it is not in its data directory"), StoredFiles.uncommittedFlag,
        .bool("yes", "y", "write without asking"),
        .bool("keep-new", "do not delete or overwrite keys created after the target revision"),
        .bool("only-missing", "restore only the keys that are missing; do not overwrite or delete any key"),
        .int("limit", default: 20, "without --to and --from: how many revisions to list"),
    ]

    private static func run(_ invocation: Invocation) throws(ExitError) {
        let selection = try UndoSelection(invocation)
        try check(invocation)
        let context = CommandContext(invocation)
        let cluster = try PatientClient(context)
        try PlanReport.checkFormat(context)
        guard invocation.isGiven("to") || invocation.isGiven("from") else { return try list(selection, cluster, context) }
        let (plan, source) = try (invocation.isGiven("from") ? planFromFile : planFromHistory)(selection, cluster, context)
        var report = PlanReport(
            context: context, plan: plan, source: source,
            deletionNote: "The keys to delete did not exist then; --keep-new keeps them.", undoArguments: selection.words)
        if !invocation.isGiven("from") { report.remainder = UndoRemainder(plan: plan, revision: context.int("to")) }
        try report.carryOut { () throws(ExitError) in if !context.bool("yes") { try Terminal.confirm("Write these changes?", otherwise: "write") } }
    }

    private static func check(_ invocation: Invocation) throws(ExitError) {
        try invocation.checkRevision("to")
        for name in ["to", "limit"] where invocation.isGiven(name) && invocation.int(name) < 1 {
            throw .arguments("--\(name) must be 1 or more, not \(invocation.int(name))")
        }
        if invocation.isGiven("from") {
            guard !invocation.text("from").isEmpty else { throw .arguments("--from needs a snapshot, a backup or a member's directory") }
        } else if let flag = ["identity", "wal-dir", "with-uncommitted"].first(where: invocation.isGiven) {
            throw .arguments("--\(flag) is only for --from")
        } else if invocation.bool("yes"), !invocation.isGiven("to") {
            throw .arguments("undo needs --to REVISION or --from FILE; without --yes it lists the revisions that changed the prefix")
        }
    }

    private static func list(_ selection: UndoSelection, _ cluster: PatientClient, _ context: CommandContext) throws(ExitError) {
        do throws(ClientError) {
            let changes = try RecentChanges(cluster, selection, limit: Int(context.int("limit")))
            if context.output.format == .json { Terminal.print(changes.json) } else { Terminal.print(changes.text) }
            if !changes.isFull {
                // The keys that were meant may have been deleted a moment ago.
                UndoSelectionCheck(selection: selection, cluster: cluster, context: context) { miss in
                    for age: Int64 in [1, 30, 1000] where changes.revision > age { miss.search(cluster.client, at: changes.revision - age) }
                }.checkList()
            }
            if !changes.isCertain {
                Terminal.error("The member has not confirmed that this list is complete; if it is slow, raise --command-timeout.\n")
            }
        } catch { throw PatientClient.explain(error, then: "Nothing was changed.") }
    }

    // MARK: The earlier state

    /// `earlier` visits the keys that a range had.
    private static func plan(
        _ selection: UndoSelection, _ cluster: PatientClient, _ context: CommandContext, at revision: Int64,
        _ earlier: @escaping (RawKeyRange, KeyPlan, KeyPlan.Visit) throws(ClientError) -> Void
    ) throws(ClientError) -> KeyPlan {
        let mode: KeyPlan.Mode = context.bool("only-missing") ? .onlyMissing : context.bool("keep-new") ? .keepNew(since: revision) : .exact
        return try KeyPlan.make(cluster, reading: selection.ranges[0].key, dropsLostLeases: context.bool("without-lease")) {
            plan throws(ClientError) in
            for range in selection.ranges {
                try plan.compare(range, mode: mode, selects: selection.selects) { visit throws(ClientError) in try earlier(range, plan, visit) }
            }
        }
    }

    private static func planFromHistory(
        _ selection: UndoSelection, _ cluster: PatientClient, _ context: CommandContext
    ) throws(ExitError) -> (KeyPlan, source: String) {
        let revision = context.int("to")
        let made: KeyPlan
        do throws(ClientError) {
            made = try plan(selection, cluster, context, at: revision) { range, plan, visit throws(ClientError) in
                let (pages, before) = (KeyPages(cluster, range, at: revision), plan.expected)
                while let pair = try pages.next() {
                    plan.expected = before + pages.total
                    try visit(pair)
                }
            }
        } catch {
            let advice =
                switch error.known {
                case .compacted: "Revision \(revision) is no longer in the cluster; specify a snapshot or backup that has it with --from. "
                case .futureRev: "The cluster has not reached revision \(revision); without --to, the revisions of the prefix are listed. "
                default: ""
                }
            throw PatientClient.explain(error, then: advice + "Nothing was changed.")
        }
        let source = "revision \(revision)"
        try UndoSelectionCheck(selection: selection, cluster: cluster, context: context) { $0.search(cluster.client, at: revision) }.run(
            made, source: source)
        return (made, source)
    }

    private static func planFromFile(
        _ selection: UndoSelection, _ cluster: PatientClient, _ context: CommandContext
    ) throws(ExitError) -> (KeyPlan, source: String) {
        let (path, identity) = (context.text("from"), context.text("identity"))
        let stored: StoredKeys
        do throws(ToolError) {
            let files = try StoredFiles(path, log: context.text("wal-dir"), takesUncommitted: context.bool("with-uncommitted"))
            stored = try StoredKeys(files, identityPath: identity)
        } catch { throw .input(error.description) }
        stored.findings.tell(withLack: context.invocation.isGiven("to"))
        let revision = context.invocation.isGiven("to") ? context.int("to") : stored.revision
        guard revision >= stored.compactRevision, revision <= stored.revision else {
            throw .input(
                "\(path) has the revisions from \(max(1, stored.compactRevision)) to \(stored.revision), not \(revision); nothing was changed")
        }
        var damage: ToolError?
        let made: KeyPlan
        do throws(ClientError) {
            made = try plan(selection, cluster, context, at: revision) { range, _, visit throws(ClientError) in
                if damage == nil { damage = try read(stored, range, at: revision, visit) }
            }
        } catch { throw PatientClient.explain(error, then: "Nothing was changed.") }
        if let damage { throw .input(damage.description) }
        try UndoFileCheck(stored: stored, plan: made, context: context).run()
        let source = "\(path) at revision \(revision)"
        try UndoSelectionCheck(selection: selection, cluster: cluster, context: context) { miss in
            try? stored.forEach(key: RawKeyRange.all.key, end: RawKeyRange.all.end, at: revision) { miss.consider($0.key) }
        }.run(made, source: source)
        return (made, source)
    }

    /// Throws the errors of `visit`, and returns that of the file.
    private static func read(_ stored: StoredKeys, _ range: RawKeyRange, at revision: Int64, _ visit: KeyPlan.Visit) throws(ClientError) -> ToolError?
    {
        var failure: ClientError?
        do throws(ToolError) {
            try stored.forEach(key: range.key, end: range.end, at: revision) { pair throws(ToolError) in
                do throws(ClientError) { try visit(pair) } catch {
                    failure = error
                    throw ToolError(error.description)
                }
            }
            return nil
        } catch {
            if let failure { throw failure }
            return error
        }
    }
}
