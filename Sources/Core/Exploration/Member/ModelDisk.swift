import EtcdBase
import Raft

/// What a member finds after a crash. The store is as old as it can be: that of the last snapshot.
struct ModelDisk {
    struct Write {
        var header: LogWrite
        var entries: [Entry]
        var snapshot: ModelStore?
    }

    /// The entry with which all members begin.
    static let founding: LogPosition = .init(index: LogIndex(1), term: Term(1))

    private(set) var hardState: HardState
    private(set) var base: LogPosition
    private(set) var entries: [Entry] = []
    /// As of `base`. Nil if it is lost.
    var store: ModelStore?

    init(founding confState: ConfState) {
        base = Self.founding
        hardState = HardState(term: base.term, commit: base.index)
        store = ModelStore(applied: base, confState: confState)
    }

    var recovered: RecoveredState {
        if let store { return RecoveredState(hardState: hardState, confState: store.confState, base: base, entries: entries, applied: base.index) }
        var state: RecoveredState = RecoveredState(hardState: HardState(term: hardState.term, vote: hardState.vote))
        state.retained = RetainedLog(base: base, entries: entries)
        return state
    }

    mutating func carryOut(_ write: Write) {
        if let snapshot = write.snapshot { save(snapshot) }
        if let first = write.entries.first { entries = entries.filter { $0.index < first.index } + write.entries }
        hardState = write.header.hardState ?? hardState
    }

    /// The hard state is the last part of a write. A write with a snapshot is lost as a whole.
    mutating func tear(_ write: Write) {
        guard write.snapshot == nil else { return }
        var torn: Write = write
        torn.header.hardState = nil
        carryOut(torn)
    }

    /// Later entries stay only if they continue the snapshot.
    mutating func save(_ snapshot: ModelStore) {
        let end: LogPosition = snapshot.applied
        let isContinued: Bool = end == base || entries.contains { $0.index == end.index && $0.term == end.term }
        entries.removeAll { !isContinued || $0.index <= end.index }
        (base, store) = (end, snapshot)
    }
}
