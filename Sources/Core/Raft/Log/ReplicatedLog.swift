import EtcdBase

/// One member's log: the entries in memory, and how far they are handed to the log thread, durable, committed, handed to apply
/// and applied. It decides nothing about terms or quorums; `RaftNode` does.
///
///     base        handedToApply   committed            durable      handedToLog   last
///      │  applied ───┤                │                   │              │          │
///      ▼  ▼          ▼                ▼                   ▼              ▼          ▼
///      ┼──┼──────────┼────────────────┼───────────────────┼──────────────┼──────────┤
///                    └ next to apply: up to min(committed, durable)      └ next to write
///
/// Invariants: base ≤ applied ≤ handedToApply ≤ committed ≤ last, and handedToApply ≤ durable ≤ handedToLog ≤ last. While a
/// snapshot is being installed, `base` may be ahead of `applied`, `handedToApply` and `durable`.
///
/// An entry is applied only when it is durable on this member, even if a majority has it: the store must never be ahead of the
/// log. A client is answered when its entry is applied, so that no power loss takes back an acknowledged write.
struct ReplicatedLog: ~Copyable {
    private var ring = EntryRing()
    /// The entry before the first one in memory.
    private(set) var base: LogPosition
    private(set) var committed: LogIndex
    private(set) var applied: LogIndex
    private(set) var handedToApply: LogIndex
    /// No entry is handed out to be applied.
    var isApplyingHeld: Bool = false
    private(set) var handedToLog: LogIndex
    private(set) var durable: LogIndex
    /// A received snapshot that replaces the log and is not yet part of an output. While there is one, `snapshotInstalling` is set.
    private(set) var snapshotToWrite: Snapshot?
    /// The snapshot that the caller is installing; no entry is handed to apply until that is done.
    private(set) var snapshotInstalling: LogIndex?
    /// Data bytes of the entries after `committed`.
    private(set) var uncommittedBytes = 0
    /// Memory of the entries that are committed and not applied.
    private(set) var unappliedBytes: Int = 0
    /// Memory of all entries that were ever appended, and of those among them whose writes have ended.
    private var appendedBytes: Int = 0
    private var syncedBytes: Int = 0

    /// A synced write that is not yet durable. `last` is the last entry of the present log that will then be on disk.
    private struct Flight {
        var number: WriteNumber
        var last: LogIndex
        var appendedBytes: Int
    }
    /// Ascending by number; only a few at a time.
    private var flights: [Flight] = []
    private(set) var lastWrite = WriteNumber.zero
    private(set) var lastSyncedWrite = WriteNumber.zero
    private(set) var durableWrite = WriteNumber.zero

    init(_ recovered: RecoveredState) throws(RaftError) {
        var last = recovered.base
        for entry in recovered.entries {
            guard entry.index == last.index.next else {
                throw .recoveredEntriesNotConsecutive(expected: last.index.next, found: entry.index)
            }
            guard entry.term >= last.term else { throw .recoveredTermsDescend(at: entry.index) }
            last = LogPosition(index: entry.index, term: entry.term)
        }
        guard recovered.hardState.commit <= last.index else {
            throw .recoveredCommitBeyondLog(commit: recovered.hardState.commit, last: last.index)
        }
        guard recovered.applied <= last.index else {
            throw .recoveredAppliedBeyondLog(applied: recovered.applied, last: last.index)
        }
        guard recovered.applied >= recovered.base.index else {
            throw .recoveredAppliedBeforeLog(applied: recovered.applied, base: recovered.base.index)
        }
        self.init(checked: recovered, last: last)
    }

    private init(checked recovered: RecoveredState, last: LogPosition) {
        base = recovered.base
        ring.reserve(recovered.entries.count)
        for entry in recovered.entries { ring.append(entry) }
        // Only committed entries are applied or compacted; the saved commit index may lag behind both.
        committed = Swift.max(recovered.hardState.commit, recovered.applied)
        applied = recovered.applied
        handedToApply = recovered.applied
        handedToLog = last.index
        durable = last.index
        for offset in Int(committed.rawValue - base.index.rawValue)..<ring.count { uncommittedBytes += ring.dataBytes(at: offset) }
        unappliedBytes = bytes(after: applied, through: committed)
    }

    // MARK: Reading

    var last: LogPosition {
        ring.count == 0 ? base : LogPosition(index: lastIndex, term: ring.term(at: ring.count - 1))
    }

    var lastIndex: LogIndex { LogIndex(base.index.rawValue &+ UInt64(ring.count)) }
    var firstIndex: LogIndex { base.index.next }
    /// What the entries take in memory.
    var bytes: Int { ring.bytes + ring.count * MemoryLayout<Entry>.stride }

    /// Memory of the entries that need nothing from another member to leave it: those that are not durable yet, or committed and not applied.
    var backlogBytes: Int {
        guard committed >= durable else { return unappliedBytes + appendedBytes - syncedBytes }
        return unappliedBytes + uncommittedBytes + Int(lastIndex.rawValue - committed.rawValue) * MemoryLayout<Entry>.stride
    }

    private func bytes(after first: LogIndex, through last: LogIndex) -> Int {
        var (index, sum) = (Swift.max(first, base.index), 0)
        while index < last {
            index = index.next
            sum += ring.dataBytes(at: offset(of: index)) + MemoryLayout<Entry>.stride
        }
        return sum
    }

    private func offset(of index: LogIndex) -> Int { Int(truncatingIfNeeded: index.rawValue &- base.index.rawValue &- 1) }

    /// Nil before `base` and after the last entry.
    func term(at index: LogIndex) -> Term? {
        if index == base.index { return base.term }
        guard index > base.index, index <= lastIndex else { return nil }
        return ring.term(at: offset(of: index))
    }

    /// Requires firstIndex ≤ index ≤ lastIndex.
    func entry(at index: LogIndex) -> Entry {
        precondition(index > base.index && index <= lastIndex, "entry \(index) is not in memory (\(firstIndex)...\(lastIndex))")
        return ring[offset(of: index)]
    }

    /// The entries from `index` to `through` as far as they are contiguous in memory; at least one.
    @_lifetime(borrow self)
    func run(from index: LogIndex, through: LogIndex) -> Span<Entry> {
        precondition(index > base.index && index <= through && through <= lastIndex)
        return ring.run(from: offset(of: index), limit: offset(of: through) - offset(of: index) + 1)
    }

    /// Entries from `index` on whose encoded sizes add up to at most `bytesMax`, but at least one entry if there is any.
    func entries(from index: LogIndex, bytesMax: Int) -> [Entry] {
        precondition(index > base.index)
        guard index <= lastIndex else { return [] }
        let start = offset(of: index)
        var end = start
        var bytes = 0
        while end < ring.count {
            bytes += ring.dataBytes(at: end) + Entry.overheadBytes
            if bytes > bytesMax && end > start { break }
            end += 1
        }
        var result: [Entry] = []
        result.reserveCapacity(end - start)
        for offset in start..<end { result.append(ring[offset]) }
        return result
    }

    /// The last index at or before `index` whose term is at most `term`. A log that has `term` at `index` can agree with this one
    /// there at the latest, so one exchange skips a whole term (Raft §5.3, last paragraphs). Terms never decrease, so a binary
    /// search finds it.
    func lastIndex(atOrBefore index: LogIndex, termAtMost term: Term) -> LogIndex {
        var low = base.index.rawValue
        var high = Swift.min(index, lastIndex).rawValue
        guard high >= low, base.term <= term else { return Swift.min(index, base.index) }
        while low < high {
            let middle = low + (high - low + 1) / 2
            if ring.term(at: offset(of: LogIndex(middle))) <= term { low = middle } else { high = middle - 1 }
        }
        return LogIndex(low)
    }

    /// The last index at or before `index` after which the entries take at least `kept` bytes; at most `applied`.
    func lastIndex(atOrBefore index: LogIndex, followedBy kept: Int) -> LogIndex {
        var (last, left) = (base.index, bytes)
        while last < Swift.min(index, lastIndex) {
            left -= ring.dataBytes(at: offset(of: last.next)) + MemoryLayout<Entry>.stride
            guard left >= kept else { break }
            last = last.next
        }
        return Swift.min(last, applied)
    }

    func isUpToDate(candidate: LogPosition) -> Bool {
        #if PLANTED_BUGS
            if PlantedBug.isActive(.voteForShorterLog) { return true }
        #endif
        return candidate.isUpToDate(with: last)
    }

    func hasConfigurationChange(after: LogIndex, through: LogIndex) -> Bool {
        var index = Swift.max(after, base.index).next
        while index <= through {
            if ring.kind(at: offset(of: index)) != .normal { return true }
            index = index.next
        }
        return false
    }

    /// Requires `end` ≤ lastIndex + 1.
    func lastUncommittedChange(before end: LogIndex) -> LogIndex? {
        var index: LogIndex = end.previous
        while index > committed {
            if ring.kind(at: offset(of: index)) != .normal { return index }
            index = index.previous
        }
        return nil
    }

    // MARK: Writing

    mutating func reserve(_ extra: Int) { ring.reserve(extra) }

    mutating func append(_ entry: consuming Entry) {
        precondition(entry.index == lastIndex.next)
        assert(entry.term >= last.term)
        uncommittedBytes += entry.data.count
        appendedBytes += entry.data.count + MemoryLayout<Entry>.stride
        ring.append(entry)
    }

    /// Removes all entries after `index`, which another leader's entries replace (Raft §5.3). Requires that they aren't
    /// committed. Writes in progress still make the rest of the log durable, but not the removed entries.
    mutating func truncate(after index: LogIndex) {
        precondition(index >= committed && index <= lastIndex)
        var position = index.next
        while position <= lastIndex {
            uncommittedBytes -= ring.dataBytes(at: offset(of: position))
            position = position.next
        }
        ring.removeLast(Int(lastIndex.rawValue - index.rawValue))
        limitDurable(to: index)
        handedToLog = Swift.min(handedToLog, index)
        assert(lastIndex == index)
    }

    private mutating func limitDurable(to index: LogIndex) {
        durable = Swift.min(durable, index)
        for position in flights.indices { flights[position].last = Swift.min(flights[position].last, index) }
    }

    /// Returns true if the commit index moved; it never decreases. Requires `index` ≤ lastIndex.
    mutating func commit(to index: LogIndex) -> Bool {
        guard index > committed else { return false }
        precondition(index <= lastIndex, "commit \(index) beyond the last entry \(lastIndex)")
        let moved = bytes(after: committed, through: index)
        unappliedBytes += moved
        uncommittedBytes -= moved - Int(index.rawValue - committed.rawValue) * MemoryLayout<Entry>.stride
        committed = index
        assert(uncommittedBytes >= 0)
        return true
    }

    /// Replaces the whole log by a snapshot. Requires the snapshot to be later than the commit index. `entries` continue it, and are on disk.
    mutating func restore(_ snapshot: Snapshot, before entries: ArraySlice<Entry> = []) {
        let position = snapshot.metadata.position
        precondition(position.index > committed)
        ring.removeFirst(ring.count)
        limitDurable(to: Swift.min(durable, committed))
        base = position
        committed = position.index
        (uncommittedBytes, unappliedBytes) = (0, 0)
        for entry in entries { append(entry) }
        handedToLog = lastIndex
        snapshotToWrite = snapshot
        snapshotInstalling = position.index
        assert(durable < position.index)
    }

    mutating func snapshotApplied(_ index: LogIndex) {
        guard let installing = snapshotInstalling, index >= applied else { return }
        precondition(index <= installing, "snapshot \(index) applied, which was never received")
        applied = index
        handedToApply = Swift.max(handedToApply, index)
        if index == installing { snapshotInstalling = nil }
    }

    /// Removes the entries up to `index` from memory. Requires them to be applied.
    mutating func compact(through index: LogIndex) {
        precondition(index <= applied && applied <= lastIndex, "compaction to \(index) beyond the applied entry \(applied)")
        guard index > base.index, snapshotInstalling == nil, let term = term(at: index) else { return }
        ring.removeFirst(Int(index.rawValue - base.index.rawValue))
        base = LogPosition(index: index, term: term)
    }

    // MARK: Handing out

    /// Whether there may be something to write or to apply.
    var hasOutput: Bool { handedToLog < lastIndex || snapshotInstalling != nil || hasEntriesToApply }

    /// Appends the entries that are new since the last call to `entries`. Returns false if there are none.
    mutating func takeEntries(into entries: inout [Entry]) -> Bool {
        guard handedToLog < lastIndex else { return false }
        var offset = offset(of: handedToLog.next)
        entries.reserveCapacity(ring.count - offset)
        while offset < ring.count {
            entries.append(ring[offset])
            offset += 1
        }
        handedToLog = lastIndex
        return true
    }

    mutating func takeSnapshot() -> Snapshot? { snapshotInstalling == nil ? nil : snapshotToWrite.take() }

    /// Numbers a write of everything taken so far.
    mutating func beginWrite(synced: Bool) -> WriteNumber {
        lastWrite = WriteNumber(lastWrite.rawValue + 1)
        if synced {
            lastSyncedWrite = lastWrite
            flights.append(Flight(number: lastWrite, last: handedToLog, appendedBytes: appendedBytes))
            #if PLANTED_BUGS
                if PlantedBug.isActive(.acknowledgeBeforeSync) { persisted(through: lastWrite) }
            #endif
        }
        return lastWrite
    }

    mutating func persisted(through number: WriteNumber) {
        precondition(number <= lastWrite, "write \(number.rawValue) was never requested")
        guard number > durableWrite else { return }
        durableWrite = number
        var done = 0
        while done < flights.count, flights[done].number <= number {
            durable = Swift.max(durable, flights[done].last)
            syncedBytes = flights[done].appendedBytes
            done += 1
        }
        flights.removeFirst(done)
        assert(durable <= handedToLog)
    }

    /// Entries may be applied that `takeToApply` has not returned yet.
    var hasEntriesToApply: Bool { snapshotInstalling == nil && !isApplyingHeld && handedToApply < Swift.min(committed, durable) }

    /// Returns the range of entries that may now be applied, and counts them as handed out: `bytesMax` of data, and one entry more. Empty
    /// (last < first) if there are none.
    mutating func takeToApply(bytesMax: Int) -> (first: LogIndex, last: LogIndex) {
        let first = handedToApply.next
        guard snapshotInstalling == nil, !isApplyingHeld else { return (first, handedToApply) }
        let end = Swift.min(committed, durable)
        var bytes = 0
        while handedToApply < end, bytes <= bytesMax {
            bytes += ring.dataBytes(at: Int(handedToApply.rawValue - base.index.rawValue))
            handedToApply = handedToApply.next
        }
        #if PLANTED_BUGS
            if PlantedBug.isActive(.applyBeforeDurable) { handedToApply = Swift.max(handedToApply, committed) }
        #endif
        checkOrder()
        return (first, handedToApply)
    }

    /// The entries after `applied` are handed out again.
    mutating func takeBackUnapplied() { handedToApply = applied }

    /// Checks the invariants in the type's comment. Called once per output, where the comparisons cost nothing measurable.
    private func checkOrder() {
        precondition(applied <= handedToApply && handedToApply <= committed && committed <= lastIndex)
        precondition(durable <= handedToLog && handedToLog <= lastIndex)
        #if !PLANTED_BUGS
            precondition(snapshotInstalling != nil || (base.index <= applied && handedToApply <= durable))
        #endif
    }

    mutating func applied(through index: LogIndex) {
        precondition(index <= handedToApply, "entry \(index) was never handed out to be applied")
        unappliedBytes -= bytes(after: applied, through: index)
        applied = Swift.max(applied, index)
        assert(unappliedBytes >= 0)
    }
}
