import EtcdBase
import Raft
import Replica
import Storage

/// The state of a member's log thread: it takes all waiting items, writes and syncs them together, and repeats this.
struct LogThreadState {
    enum Item {
        case work(LogWork)
        /// The `.snap` file has been written. Its record follows.
        case snapshotFile(RaftSnapshot)
        /// Leaves when everything before it is durable.
        case message(Message)
    }

    /// Writes that share one write and one sync on the disk.
    struct Group {
        var state: HardState?
        var mustSync = false
        var number = WriteNumber.zero
        /// Entries of the writes to report as durable, oldest first.
        var reports: [[Entry]] = []
        /// Entries that are durable after the sync.
        var appended: [(LogIndex, Term)] = []
        var messages: [Message] = []

        var isEmpty: Bool { number == .zero && messages.isEmpty }
    }

    enum Phase: Equatable {
        case idle
        /// Items are being processed.
        case running
        /// The sync of `group` is in progress.
        case syncing
        /// The disk time of the item at `position` has passed.
        case ready
    }

    var queue: [Item] = []
    var taken: [Item] = []
    var position = 0
    var group = Group()
    var phase = Phase.idle
    var isScheduled = false
}

extension Node {
    func scheduleLog(after delay: Interval) {
        guard condition == .up, !logThread.isScheduled else { return }
        guard logThread.phase != .idle || !logThread.queue.isEmpty else { return }
        logThread.isScheduled = true
        world.queue.push(.log, at: world.now + delay, node: slot, epoch: epoch)
    }

    /// To be called for each `log` event.
    func continueLog() {
        guard isRunning, !isDiskStalled, let log else { return }
        logThread.isScheduled = false
        do throws(Stop) { try runLog(log) } catch { handle(error) }
    }

    private func runLog(_ log: VirtualLog) throws(Stop) {
        if logThread.phase == .syncing {
            logThread.phase = .running
            try log.sync()
            try finishGroup(log)
        }
        while true {
            while logThread.position < logThread.taken.count {
                guard try !runItem(log) else { return }
                logThread.position += 1
            }
            if !logThread.group.isEmpty {
                guard try !closeGroup(log) else { return }
            }
            logThread.taken = logThread.queue
            logThread.queue = []
            logThread.position = 0
            guard !logThread.taken.isEmpty else { break }
            logThread.phase = .running
        }
        logThread.phase = .idle
        try log.prepare()
    }

    /// Returns true if the log thread waits for the disk; it is then called again.
    private func runItem(_ log: VirtualLog) throws(Stop) -> Bool {
        switch logThread.taken[logThread.position] {
        case .message(let message):
            logThread.group.messages.append(message)
            return false
        case .work(.append(let write, let entries)):
            add(write, entries, log)
            return false
        case .work(.saveSnapshot(let snapshot)):
            writeFile(of: snapshot, after: diskTime().scaled(by: 3))
            return false
        case .snapshotFile(let snapshot):
            if try waits(log) { return true }
            log.record(snapshot.record)
            try log.write()
            try log.sync()
            try passes(.snapshotAfterRecord)
            durableState = log.state
            try purge(log, through: snapshot.index)
            post(.snapshotSaved(snapshot.index))
            return false
        case .work(.restore(let snapshot, let file, let state)):
            if try waits(log) { return true }
            if let disk = file.content as? MemoryDisk { database.keep(disk, index: snapshot.index) }
            try save(snapshot)
            log.add(snapshot.record)
            log.add(state)
            try log.write()
            try log.sync()
            try passes(.snapshotAfterRecord)
            durable.restart(after: snapshot.index)
            note(state)
            try purge(log, through: snapshot.index)
            return false
        }
    }

    /// Before a snapshot's record, the pending group is written, and then the disk time of the record passes. Returns true while one of
    /// them takes time.
    private func waits(_ log: VirtualLog) throws(Stop) -> Bool {
        if !logThread.group.isEmpty { guard try !closeGroup(log) else { return true } }
        if logThread.phase == .ready {
            logThread.phase = .running
            return false
        }
        logThread.phase = .ready
        // The record needs one sync, so the time of a steadily slow disk is added only once.
        scheduleLog(after: diskTime().scaled(by: 3) - world.addedSyncTime(of: slot).scaled(by: 2))
        return true
    }

    private func add(_ write: LogWrite, _ entries: [Entry], _ log: VirtualLog) {
        for entry in entries {
            log.add(entry)
            logThread.group.appended.append((entry.index, entry.term))
        }
        if let state = write.hardState { logThread.group.state = state }
        logThread.group.mustSync = logThread.group.mustSync || write.mustSync
        logThread.group.number = write.number
        if write.mustSync { logThread.group.reports.append(entries) }
    }

    /// Writes the group. Returns true if its sync is in progress.
    private func closeGroup(_ log: VirtualLog) throws(Stop) -> Bool {
        if let state = logThread.group.state { log.add(state) }
        try log.write()
        guard logThread.group.mustSync else {
            try finishGroup(log)
            return false
        }
        logThread.phase = .syncing
        scheduleLog(after: diskTime())
        return true
    }

    /// The group is written, and durable where it must be: its messages leave, and the replica receives the reports.
    private func finishGroup(_ log: VirtualLog) throws(Stop) {
        let group = logThread.group
        logThread.group = LogThreadState.Group()
        if group.mustSync {
            for (index, term) in group.appended { durable.append(index, term) }
            if let state = group.state { note(state) }
        }
        if log.isSegmentFull { try log.cut() }
        for message in group.messages { world.send(message, from: self) }
        if !group.messages.isEmpty { try passes(.walAfterHeldMessages) }
        for entries in group.reports { post(.persisted(group.number, entries)) }
    }

    /// Notes that `state` is durable.
    private func note(_ state: HardState) { durableState = state }

    private func diskTime() -> Interval {
        let time = dice.interval(world.profile.syncTime).scaled(by: disk.slowness) + world.addedSyncTime(of: slot)
        syncTime = time
        return time
    }

    // MARK: Snapshots

    /// Writes the `.snap` file, which is durable under its name on return.
    private func save(_ snapshot: RaftSnapshot) throws(Stop) {
        note("saves the snapshot of \(snapshot.index)")
        let temporary = "tmp-\(snapshot.name)"
        try passes(.snapshotBeforeFile)
        try disk.create(temporary)
        try disk.write(SnapCodec.encode(snapshot).span, to: temporary, at: 0)
        try passes(.snapshotAfterTemporaryFile)
        try disk.sync(temporary)
        try disk.rename(temporary, to: snapshot.name.description)
        disk.syncNames()
        try passes(.snapshotAfterSnapFile)
    }

    /// The thread that writes a `.snap` file while the log thread goes on.
    private func writeFile(of snapshot: RaftSnapshot, after delay: Interval) {
        let process = epoch
        world.at(delay) { [unowned self] in
            guard epoch == process else { return }
            guard !isPaused, !isDiskStalled else { return writeFile(of: snapshot, after: .milliseconds(10)) }
            do throws(Stop) {
                try save(snapshot)
                logThread.queue.append(.snapshotFile(snapshot))
                scheduleLog(after: .zero)
            } catch { handle(error) }
        }
    }

    private func purge(_ log: VirtualLog, through index: LogIndex) throws(Stop) {
        log.purge(through: index)
        let names = disk.list().compactMap { SnapName(fileName: $0) }.sorted()
        if limits.snapshotsKept > 0 { for name in names.dropLast(limits.snapshotsKept) { disk.remove(name.description) } }
        if let newest = names.last { database.purge(before: newest.index) }
        try passes(.snapshotAfterPurge)
    }
}
