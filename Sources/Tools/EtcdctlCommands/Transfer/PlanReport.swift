import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdWire
import Exports
import KeyTools

/// Shows a `KeyPlan`, has it written, and tells how that ended. Decides the output and the exit status that `import` and `undo` share.
/// Values are never shown.
struct PlanReport {
    static let flags: [CommandFlag] = [
        .bool("dry-run", "list every key that would change, and change nothing"),
        .bool("without-lease", "if a key's lease no longer exists, write the key without a lease instead of skipping it; it then never expires"),
    ]

    /// Keys of each kind that a preview names, unless it is a dry run.
    private static let shownMax = 20

    let context: CommandContext
    let plan: KeyPlan
    /// Where the wanted keys come from, such as "revision 7".
    let source: String
    /// Why a key is deleted.
    let deletionNote: String
    /// The arguments with which `undo` selects the same keys; nil if there are none.
    let undoArguments: String?
    /// For a source that a compaction may remove.
    var remainder: UndoRemainder?

    private var isJSON: Bool { context.output.format == .json }

    /// To be called before the work, so that nothing is changed without a report.
    static func checkFormat(_ context: CommandContext) throws(ExitError) {
        guard [.simple, .table, .json].contains(context.output.format) else { throw context.output.unsupported }
    }

    /// `confirm` is called between the preview and the first write.
    func carryOut(confirm: () throws(ExitError) -> Void = {}) throws(ExitError) {
        let isDryRun = context.bool("dry-run")
        // Standard output has only the JSON, but a person who is asked has to see the preview.
        if !isJSON { Terminal.print(preview(isDryRun)) } else if !isDryRun { Terminal.error(preview(false)) }
        try StandardStreams.checkOutput()
        guard !isDryRun, plan.count > 0 else {
            return isJSON ? printJSON(nil) : Terminal.print(plan.count == 0 ? "Nothing to change.\n" : "Dry run: nothing was changed.\n")
        }
        try confirm()
        let (writer, lostBefore) = (PlanWriter(plan), plan.lostLeases.count)
        var failure: ClientError?
        do throws(ClientError) { try writer.run() } catch { failure = error }
        if isJSON { printJSON(writer) } else { Terminal.print(outcome(writer, lostBefore)) }
        if !writer.rest.isEmpty { throw explain(failure, writer) }
        try checkComplete(writer)
    }

    // MARK: For people

    private func preview(_ isComplete: Bool) -> String {
        var text = ""
        for (verb, changes) in [("create", plan.creations), ("change", plan.changes), ("delete", plan.deletions), ("keep", plan.spared)] {
            let shown = changes.prefix(isComplete ? .max : Self.shownMax)
            for change in shown { text += "\(verb)  \(KeyText.word(change.key))\n" }
            if shown.count < changes.count { text += "\(verb)  … and \(changes.count - shown.count) more; --dry-run lists all\n" }
        }
        text += lostLeases(from: 0)
        text += "From \(source), compared with the cluster at revision \(plan.revision): \(plan.creations.count) to create, "
        text += "\(plan.changes.count) to change, \(plan.deletions.count) to delete, \(plan.unchanged) unchanged"
        text += plan.kept > 0 ? ", \(plan.kept) newer kept.\n" : ".\n"
        return plan.deletions.isEmpty ? text : text + deletionNote + "\n"
    }

    private func lostLeases(from start: Int) -> String {
        let lost = plan.lostLeases[start...]
        guard !lost.isEmpty else { return "" }
        let lines = lost.map { "lease gone  \(KeyText.word($0.key)) (lease \(ExportText.hex($0.lease)))\n" }.joined()
        let fate = plan.dropsLostLeases ? "written without a lease, never to expire" : "left out; --without-lease writes such keys without a lease"
        return lines + "\(KeyText.count(lost.count)) whose lease is gone: \(fate).\n"
    }

    private func outcome(_ writer: PlanWriter, _ lostBefore: Int) -> String {
        var text = lostLeases(from: lostBefore)
        for key in writer.conflicts { text += "conflict  \(KeyText.word(key))\n" }
        for key in writer.tooLarge { text += "too large  \(KeyText.word(key))\n" }
        text += "Wrote \(writer.written) of \(plan.count) changes.\n"
        guard let revision = writer.revisionBefore else { return text }
        return text + (undoArguments.map { "To undo this: etcdctl undo --to \(revision) \($0)\n" } ?? "The revision before this was \(revision).\n")
    }

    private func checkComplete(_ writer: PlanWriter) throws(ExitError) {
        var faults: [String] = []
        if let first = writer.conflicts.first {
            faults.append(
                "\(KeyText.count(writer.conflicts.count)) changed by somebody else since the preview, and not overwritten (first: \(KeyText.word(first))); "
                    + "run the command again to compare with the new values")
        }
        if let first = writer.tooLarge.first {
            faults.append(
                "\(KeyText.count(writer.tooLarge.count)) too large for this cluster (first: \(KeyText.word(first))); "
                    + "raise the members' --max-request-bytes and run the command again")
        }
        guard faults.isEmpty else { throw ExitError(ExitError.Status.error, faults.joined(separator: ". ") + ".") }
    }

    /// `error` is nil after a signal.
    private func explain(_ error: ClientError?, _ writer: PlanWriter) -> ExitError {
        var advice = "Stopped after \(writer.written) of \(plan.count) changes. "
        if let error, error.code == GRPCCode.aborted, error.known == nil {
            return ExitError(ExitError.Status.error, "\(error.message). \(advice)Run the command again for a new preview.")
        }
        if error?.known == .noSpace {
            advice += "The database is full: raise --quota-backend-bytes, or compact and defragment; then run `etcdctl alarm disarm`. "
        } else if error?.message.contains("quota exceeded") == true {
            advice += "Raise the quota (`etcdctl quota`), or delete keys under its prefix. "
        }
        advice += remainder?.advice(writer.rest) ?? "The same command writes the rest."
        if let error, plan.cluster.signal == nil { return PatientClient.explain(error, then: advice) }
        return ExitError(plan.cluster.signal.map { 128 + $0 } ?? ExitError.Status.error, "interrupted. " + advice)
    }

    // MARK: For programs

    /// `writer` is nil if nothing was to be written.
    private func printJSON(_ writer: PlanWriter?) {
        var json = ExportText()
        json.append("{\"revision\": \(plan.revision), \"dry_run\": \(context.bool("dry-run")), \"unchanged\": \(plan.unchanged), ")
        json.append("\"kept\": \(plan.kept), \"written\": \(writer?.written ?? 0)")
        if let revision = writer?.revisionBefore { json.append(", \"undo_revision\": \(revision)") }
        let refused = [writer?.conflicts, writer?.tooLarge].map { ($0 ?? []).map { KeyPlan.Change(key: $0, value: nil, modRevision: 0) } }
        let lists = [plan.creations, plan.changes, plan.deletions, plan.spared, plan.lostLeases] + refused
        for (name, changes) in zip(["create", "change", "delete", "keep", "lease_gone", "conflict", "too_large"], lists) {
            json.append(", \"\(name)\": [")
            for (index, change) in changes.enumerated() {
                if index > 0 { json.append(", ") }
                json.append(entry: change.key, nil, lease: change.lease)
            }
            json.append("]")
        }
        json.append("}\n")
        Terminal.print(json.take())
    }
}
