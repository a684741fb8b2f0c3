import EtcdBase
import EtcdClientCore
import EtcdSystem
import Exports
import KeyTools

/// Decides how an undo from the history can go on after it has stopped halfway. Once its revision is compacted, the plan may hold the last copy of
/// the values, so they are saved as an export.
struct UndoRemainder {
    let plan: KeyPlan
    /// The revision that the undo goes back to.
    let revision: Int64

    /// Sentences for the user. `rest` is not known to be written.
    func advice(_ rest: ArraySlice<KeyPlan.Change>) -> String {
        guard let first = rest.first, isCompacted(reading: first.key) else {
            return "The same command writes the rest. A compaction removes revision \(revision): before compacting, run "
                + "`etcdctl snapshot save FILE`, and continue with --from FILE --to \(revision)."
        }
        let lead = "Revision \(revision) has been compacted meanwhile"
        let path = "undo-\(revision)-\(plan.revision).json"
        do throws(FileError) { try save(rest, to: path) } catch {
            return "\(lead), so continue with --from and a snapshot or backup. The rest was not saved: \(error)"
        }
        let deletions = rest.count { $0.value == nil }
        return "\(lead), so the rest is saved in a file: `etcdctl import \(path)` writes it."
            + (deletions > 0 ? " Its comments name \(KeyText.count(deletions)) for you to delete." : "")
    }

    private func isCompacted(reading key: [UInt8]) -> Bool {
        var options = GetOptions()
        (options.revision, options.countOnly) = (revision, true)
        do throws(ClientError) { _ = try plan.cluster.client.get(.key(key), options) } catch { return error.isCompacted }
        return false
    }

    private func save(_ rest: ArraySlice<KeyPlan.Change>, to path: String) throws(FileError) {
        let file = try FileDescriptor(path, [.writeOnly, .create, .exclusive])
        var text = ExportText()
        for change in rest where change.value == nil { text.append("# to delete: \(KeyText.word(change.key))\n") }
        text.begin(prefix: nil, revision: revision)
        for change in rest {
            if let value = change.value { text.add(change.key, value, lease: change.lease) }
            if text.count > 1 << 16 { try write(text.take(), to: file) }
        }
        text.end()
        try write(text.take(), to: file)
        try file.sync()
    }

    private func write(_ bytes: [UInt8], to file: borrowing FileDescriptor) throws(FileError) { try file.append(bytes.rawSpan) }
}
