import EtcdBase
import EtcdWire

/// Checks one watch of one client, which is resumed whenever its connection ends: what it receives must be filtered, ordered,
/// unique, atomic, reliable, resumable and bookmarkable, with the right previous values (etcd's watch guarantees).
///
/// The model has every revision before a watcher receives it, so each response is checked when it arrives.
package struct WatchCheck: Sendable {
    package let request: Etcdserverpb.WatchCreateRequest
    /// The first revision that was not received yet; nil while it is unknown, because the watch begins with the present revision.
    package private(set) var next: Int64?
    /// The member has confirmed the watch, so a progress notification of the whole stream applies to it too.
    package private(set) var isCreated = false
    private var fragments: [Mvccpb.Event] = []

    package enum End: Sendable, Equatable {
        /// The watch must be resumed from this revision.
        case compacted(Int64)
        case cancelled(String)
    }

    package init(_ request: Etcdserverpb.WatchCreateRequest) {
        self.request = request
        next = request.startRevision > 0 ? request.startRevision : nil
    }

    /// The create request with which the client resumes the watch at another member.
    package var resumption: Etcdserverpb.WatchCreateRequest {
        var resumed = request
        resumed.startRevision = next ?? 0
        return resumed
    }

    /// The connection has ended; the fragments of an incomplete response are discarded.
    package mutating func disconnected() {
        fragments = []
        isCreated = false
    }

    /// Returns nil if the watch continues.
    package mutating func receive(
        _ response: Etcdserverpb.WatchResponse, _ model: borrowing Model, at now: Instant
    ) throws(Violation) -> End? {
        let revision = response.header?.revision ?? 0
        guard revision <= model.revision else {
            throw violation("a response names revision \(revision), but the log is at \(model.revision)", now)
        }
        if response.canceled { return try cancelled(response, model, now) }
        if response.created {
            guard response.events.isEmpty else { throw violation("events in the answer to a creation", now) }
            if next == nil { next = revision + 1 }
            isCreated = true
            return nil
        }
        guard let next else { throw violation("a response before the answer to the creation", now) }
        if response.events.isEmpty, fragments.isEmpty {
            try progress(revision, from: next, model, now)
        } else {
            try events(response, next, model, now)
        }
        return nil
    }

    private mutating func cancelled(_ response: Etcdserverpb.WatchResponse, _ model: borrowing Model, _ now: Instant) throws(Violation) -> End {
        guard response.isCompaction else { return .cancelled(response.cancelReason) }
        // The previous values of the events at a compaction's revision are gone, so a watch that wants them goes on behind it.
        let lost: Int64 = request.prevKv && replacesValue(at: response.compactRevision - 1, model) ? 1 : 0
        guard response.compactRevision - lost <= model.compactRevision else {
            throw violation("cancelled for a compaction at \(response.compactRevision), but the log's last is \(model.compactRevision)", now)
        }
        // Revision `compactRevision` itself is still available.
        if let next, next >= response.compactRevision {
            throw violation("cancelled for a compaction at \(response.compactRevision), although revisions from \(next) on are available", now)
        }
        disconnected()
        next = response.compactRevision
        return .compacted(response.compactRevision)
    }

    private mutating func progress(_ revision: Int64, from next: Int64, _ model: borrowing Model, _ now: Instant) throws(Violation) {
        guard revision >= next - 1 else {
            throw violation("progress to \(revision), although \(next - 1) was received or requested before", now)
        }
        if let missed = firstExpected(from: next, through: revision, model) {
            throw violation("progress to \(revision) before the event of revision \(missed)", now)
        }
        self.next = revision + 1
    }

    private mutating func events(
        _ response: Etcdserverpb.WatchResponse, _ next: Int64, _ model: borrowing Model, _ now: Instant
    ) throws(Violation) {
        fragments += response.events
        if response.fragment {
            guard request.fragment else { throw violation("a fragment that was not requested", now) }
            return
        }
        let received = fragments
        fragments = []
        var place = model.firstChange(after: next - 1)
        var last: Int64 = next
        for event in received {
            let revision = event.kv?.modRevision ?? 0
            guard revision >= next else { throw violation("event of revision \(revision) , but \(next) is the next", now) }
            while place < model.changes.count, !isWanted(model.changes[place], model) { place += 1 }
            guard place < model.changes.count else { throw violation("an event at \(revision) without a change in the log", now) }
            let change = model.changes[place]
            guard change.revision == revision else {
                throw violation("event of revision \(revision) , but the next change is at \(change.revision)", now)
            }
            try compare(event, change, model, now)
            last = revision
            place += 1
        }
        while place < model.changes.count, model.changes[place].revision == last {
            guard !isWanted(model.changes[place], model) else { throw violation("revision \(last) was split over several responses", now) }
            place += 1
        }
        guard last <= response.header?.revision ?? 0 else {
            throw violation("events up to \(last) under a header of revision \(response.header?.revision ?? 0)", now)
        }
        if let missed = firstExpected(from: last + 1, through: response.header?.revision ?? 0, model) {
            throw violation("a header of revision \(response.header?.revision ?? 0) before the event of revision \(missed)", now)
        }
        self.next = last + 1
    }

    private func compare(_ event: Mvccpb.Event, _ change: Model.Change, _ model: borrowing Model, _ now: Instant) throws(Violation) {
        let version = model.version(change)
        var expected = Mvccpb.Event()
        if version.isDelete {
            expected.type = .delete
            expected.kv = .with {
                $0.key = model.keys[change.key]
                $0.modRevision = change.revision
            }
        } else {
            expected.kv = model.row(change.key, version)
        }
        let previous = model.live(change.key, at: change.revision - 1)
        if request.prevKv, let previous { expected.prevKv = model.row(change.key, previous) }
        if event == expected { return }
        throw violation("event \(event), should be \(expected)", now)
    }

    /// Whether an event of this revision deletes a key or changes one that existed.
    private func replacesValue(at revision: Int64, _ model: borrowing Model) -> Bool {
        var place = model.firstChange(after: revision - 1)
        while place < model.changes.count, model.changes[place].revision == revision {
            let change = model.changes[place]
            if isWanted(change, model), model.version(change).isDelete || model.live(change.key, at: revision - 1) != nil { return true }
            place += 1
        }
        return false
    }

    private func isWanted(_ change: Model.Change, _ model: borrowing Model) -> Bool {
        guard Model.contains(model.keys[change.key], request.key, request.rangeEnd) else { return false }
        let isDelete = model.version(change).isDelete
        return !request.filters.contains(isDelete ? .nodelete : .noput)
    }

    /// The revision of the first event that was not received yet, of those up to `last`.
    private func firstExpected(from first: Int64, through last: Int64, _ model: borrowing Model) -> Int64? {
        var place = model.firstChange(after: first - 1)
        while place < model.changes.count, model.changes[place].revision <= last {
            if isWanted(model.changes[place], model) { return model.changes[place].revision }
            place += 1
        }
        return nil
    }

    /// To be called when the cluster is idle: no event may be missing.
    package func finish(_ model: borrowing Model, at now: Instant) throws(Violation) {
        guard let next else { throw Violation(.liveness, "the watch on \(name) was never created", at: now) }
        if let missed = firstExpected(from: next, through: model.revision, model) {
            throw violation("the event of revision \(missed) was never received; \(next) is the next, and the log is at \(model.revision)", now)
        }
    }

    package var name: String { "\(readable(request.key))…\(readable(request.rangeEnd))" }

    private func violation(_ text: String, _ now: Instant) -> Violation {
        Violation(.watch, "watch on \(name) from \(request.startRevision): \(text)", at: now)
    }
}

extension Model {
    package func version(_ change: Change) -> Version { versions[change.key][change.version] }
}
