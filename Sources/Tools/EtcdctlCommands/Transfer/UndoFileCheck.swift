import CommandLine
import EtcdBase
import EtcdClientCore
import KeyTools
import Offline

/// Decides whether the file of `undo --from` may not be what the user takes it for. That is a warning for one who sees the preview first, and
/// with `--yes` an error where newer values would be lost.
struct UndoFileCheck {
    let stored: StoredKeys
    let plan: KeyPlan
    let context: CommandContext

    func run() throws(ExitError) {
        if !context.invocation.isGiven("to") { try checkAge() }
        try checkOrigin()
    }

    private func checkAge() throws(ExitError) {
        guard let staleness = stored.staleness else { return }
        guard stored.files.log != nil || stored.files.member != nil else { return warn(staleness) }
        try object("\(staleness). Add --to \(stored.revision) to continue with the available data")
    }

    private func checkOrigin() throws(ExitError) {
        let isOwn = sharesMembers
        if isOwn == false { warn("\(stored.files.path) has none of this cluster's members: it is of another cluster, or from before a restore") }
        guard plan.count == plan.deletions.count, plan.count > 0, plan.unchanged == 0, plan.lostLeases.isEmpty else { return }
        let text = "\(stored.files.path) has none of the selected keys, so all of them would be deleted"
        // Members that were started with the same flags have the same ids, so the revisions have to fit too.
        let isContradicted: Bool = plan.deletions.contains { $0.modRevision <= stored.revision }
        if isOwn == true, !isContradicted, stored.revision > 1, stored.revision <= plan.revision { return warn(text) }
        try object("\(text). Check that it is the right file; if it is, leave out --yes and confirm, or use `etcdctl del`")
    }

    /// Nil if one side does not name its members, as a proxy.
    private var sharesMembers: Bool? {
        let earlier = ((try? stored.memberIDs()) ?? []).map(\.rawValue)
        let present = ((try? plan.cluster.client.members(serializable: true)) ?? []).map(\.id).filter { $0 != 0 }
        return earlier.isEmpty || present.isEmpty ? nil : present.contains(where: earlier.contains)
    }

    private func object(_ text: String) throws(ExitError) {
        guard context.bool("yes"), !context.bool("dry-run"), plan.count > 0 else { return warn(text) }
        throw .input(text + ". Nothing was changed.")
    }

    private func warn(_ text: String) { Terminal.error("Warning: \(text).\n") }
}
