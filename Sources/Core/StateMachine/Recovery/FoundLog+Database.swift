import EtcdBase
import EtcdWire
import Membership
import Raft
import Storage

/// Whether a log and a database belong together. Files that were mixed up by hand, or by a wrong `--wal-dir`, often fit by their indexes alone.
extension FoundLog {
    /// Throws if the database was not made from this log. One that ends before the log begins, or after it ends, is not judged here.
    package func checkBelongs(_ backend: borrowing Backend, _ places: Places) throws(RecoveryError) {
        guard backend.appliedIndex >= base.index, backend.appliedIndex <= entries.last?.index ?? base.index, retained == nil else { return }
        // What cannot be read is damage, which the start reports as such.
        guard let reason = difference(to: backend), backend.fault == nil else { return }
        throw RecoveryError(
            "the database in \(places.database) and the log in \(places.log) do not belong together: \(reason). Check --data-dir and --wal-dir, or "
                + "put the files back that belong together; nothing was changed. To go on from that database alone, use etcdutl snapshot restore "
                + "--skip-hash-check with new directories")
    }

    private func difference(to backend: borrowing Backend) -> String? {
        let index = backend.appliedIndex
        guard let mark = backend.entryMark else { return differenceInMembers(backend) ?? differenceInKeys(backend) }
        if let entry = entry(at: mark.index), EntryMark(mark.index, data: entry.data.span) != mark {
            return "the database was made from another entry \(mark.index)"
        }
        let term = entry(at: index)?.term ?? base.term
        return term == backend.appliedTerm ? nil : "entry \(index) has term \(term) in the log, and \(backend.appliedTerm) in the database"
    }

    private func entry(at index: LogIndex) -> Entry? {
        guard index > base.index, index.rawValue - base.index.rawValue <= UInt64(entries.count) else { return nil }
        return entries[Int(index.rawValue - base.index.rawValue) - 1]
    }

    /// The members that the `.snap` file and the entries up to this index and term name.
    private func memberIDs(through index: LogIndex = LogIndex(.max), term: Term = Term(.max)) -> Set<MemberID> {
        var ids = Set((snapshot?.configuration.voters ?? []) + (snapshot?.configuration.learners ?? []))
        for entry in entries where entry.kind != .normal && entry.index <= index && entry.term <= term {
            let change = try? ConfigurationChange(decoding: entry.data, kind: entry.kind)
            ids.formUnion(change?.changes.map(\.member) ?? [])
        }
        return ids
    }

    /// Databases of Go members may have members that are long gone, so one in common is enough.
    private func differenceInMembers(_ backend: borrowing Backend) -> String? {
        guard let stored = try? Membership(clusterID: clusterID, from: backend).sorted.map(\.id), !stored.isEmpty else { return nil }
        // The log of an `etcdutl backup` names no member until a cluster is forced on it.
        let logged = memberIDs(through: backend.appliedIndex)
        guard !logged.isEmpty, logged.isDisjoint(with: stored) else { return nil }
        return "the database has the members \(stored.map(\.hex).joined(separator: ", ")), and the log none of them"
    }

    /// A log that begins with the cluster has every key and value that was ever written.
    private func differenceInKeys(_ backend: borrowing Backend) -> String? {
        guard base.index == .zero, let last = backend.lastCommittedRevision else { return nil }
        let index = backend.appliedIndex
        var isExplained = index == .zero || entries.contains { $0.index <= index && $0.kind == .normal && !$0.data.isEmpty }
        backend.scanRows(from: last) { _, isTombstone, row in
            guard isExplained, !isTombstone, let pair = try? Mvccpb.KeyValue.View(decoding: row) else { return false }
            let written = row.subscripted(pair.value.isEmpty ? pair.key : pair.value).array
            isExplained = entries.reversed().contains { $0.data.count >= written.count && $0.data.array.contains(written) }
            return false
        }
        return isExplained ? nil : "the database has revision \(last.main), which the log's entries did not create"
    }

    /// Whether this member founded its cluster, and a database at this position is still as it was then. The first leader has term 2.
    package func isAtFounding(_ index: LogIndex) -> Bool {
        guard base.term <= Term(1), index == base.index || entry(at: index)?.term == Term(1) else { return false }
        return memberIDs(term: Term(1)).contains(memberID)
    }
}
