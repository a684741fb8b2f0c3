import CStacks
import CommandLine
import Replica
import Synchronization

extension CrashReport {
    private static let position: AtomicLazyReference<ReplicaPosition> = .init()

    /// Adds the member's role, term and indexes to the crash report. A process runs one member.
    static func include(_ replica: ReplicaPosition) {
        _ = position.storeIfNil(replica)
        unsafe stacks_describe_member { unsafe CrashReport.describeMember() }
    }

    /// Runs in a signal handler.
    private static func describeMember() -> stacks_member {
        guard let position = position.load() else { return unsafe stacks_member() }
        let entry: (index: UInt64, kind: StaticString)? = position.entry
        return unsafe stacks_member(
            role: position.role.utf8Start, term: position.term, applied_index: position.appliedIndex, entry_index: entry?.index ?? 0,
            entry_kind: entry?.kind.utf8Start)
    }
}
