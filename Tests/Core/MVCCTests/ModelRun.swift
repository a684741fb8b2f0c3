import EtcdBase
import EtcdWire
import Storage
import Testing

@testable import MVCC

/// Runs random operations on the store and on the model.
struct ModelRun: ~Copyable {
    var random: RandomSource
    var model = NaiveStore()
    var store: Store
    var plan = TxnPlan()
    var earlierTxn: (LongCompares, PB.TxnResponse)?
    var changes = ChangeSet()
    /// For a recording: each request with the store's answer, to be compared with the answers of the real etcd.
    var transcript: [String]?

    /// The rows that the backend has to hold: those of the model, and dropped ones that a compaction has yet to delete.
    var disk: MemoryDisk
    var stored: [NaiveStore.Row] = []
    var expectedJobs: [ExpectedJob] = []
    var waitingJobs: [(job: CompactionJob, expected: ExpectedJob)] = []
    var finishedCompaction: Int64 = -1
    var lastCommit: CommitBatch.ID?

    struct ExpectedJob {
        var revision: Int64
        var previous: Int64
        var dropped: [Revision]
        /// The rows that a reader at the revision sees, and tombstones of that revision.
        var keep: Set<Revision>
    }

    init(seed: UInt64) throws {
        let disk = MemoryDisk()
        self.init(seed, disk, try Store(backend: Backend.inMemory(disk)))
    }

    private init(_ seed: UInt64, _ disk: MemoryDisk, _ store: consuming Store) {
        random = RandomSource(seed: seed)
        self.disk = disk
        self.store = store
        self.store.keysPerChange = 1
    }

    // MARK: steps

    mutating func step() throws {
        switch pick(20) {
        case 0..<6: try stepRange()
        case 6..<11: try stepPut()
        case 11..<13: try chance(transcript == nil ? 20 : 0) ? stepDeleteKeys() : stepDelete()
        case 13..<18: try stepTxn()
        case 18: try stepCompact()
        default:
            stepBackground()
            if chance(30) { try runJob() }
            if chance(50) { try commitAll() }
            try checkHash()
            if transcript == nil, chance(10) { try restart() }
        }
        let newest = stored.last?.revision ?? Revision(main: 0, sub: 0)
        stored += model.rows.filter { $0.revision > newest }
        let (current, compacted) = (store.currentRevision, store.compactRevision)
        #expect(current == model.currentRevision)
        #expect(compacted == model.compactRevision)
        try checkCounts()
    }

    mutating func record(_ request: Bytes, _ method: String, _ out: borrowing ByteBuffer, _ error: StoreError?) {
        guard transcript != nil else { return }
        let answer = error.map { "error\t\($0.status?.text ?? "?")" } ?? "ok\t\(hex(out.span.array))"
        let line = "\(method)\t\(hex(request.array))\t\(answer)"
        transcript?.append(line)
    }

    func hex(_ bytes: [UInt8]) -> String { bytes.map { String(UInt16($0) + 256, radix: 16).dropFirst() }.joined() }

    func bytes(_ message: some WireMessage) -> Bytes {
        var buffer = ByteBuffer()
        message.encode(into: &buffer)
        return Bytes(buffer.freeze())
    }

    mutating func compareResult<R: WireMessage>(
        _ request: some WireMessage, _ expected: Result<R, StoreError>, _ out: inout ByteBuffer, _ error: StoreError?
    ) throws {
        switch expected {
        case .success(let response):
            #expect(error == nil, "\(request)")
            let block = out.freeze()
            guard error == nil else { return }
            #expect(try R(decoding: block.span) == response, "\(request)")
        case .failure(let wanted):
            let isEmpty = out.isEmpty
            #expect(error == wanted && isEmpty, "\(request)")
        }
    }

    mutating func stepRange() throws {
        let request = rangeRequest()
        let message = bytes(request)
        let model = model
        let expected = Result { () throws(StoreError) in try model.range(request, visible: model.currentRevision) }
        var out = ByteBuffer()
        var failure: StoreError?
        let view = try PB.RangeRequest.View(decoding: message.span)
        var budget = AnswerBudget.message
        do { _ = try store.range(view, in: message.span, stamp: nil, &budget, into: &out) } catch { failure = error }
        record(message, "Range", out, failure)
        if case .success(let response) = expected, failure == nil { try readInParts(view, message, response) }
        try compareResult(request, expected, &out, failure)
    }

    /// What is left when little may be read at once, is put together from parts of a few rows.
    private mutating func readInParts(_ view: PB.RangeRequest.View, _ message: Bytes, _ expected: PB.RangeResponse) throws {
        var out = ByteBuffer()
        var budget = AnswerBudget.atOnce(bytes: pick(3) * 1100)
        let rest = try store.range(view, in: message.span, stamp: nil, &budget, into: &out)
        if let rest { try complete(AnswerOutline(&out, from: 0, rest), into: &out) }
        #expect(try PB.RangeResponse(decoding: out.span) == expected, "\(view)")
    }

    /// Little may be read at once in half of the writes.
    private mutating func budget() -> AnswerBudget { transcript == nil && chance(50) ? .atOnce(bytes: pick(3) * 1100) : .message }

    /// Reads what the answer of a write lacks. The write's own later changes must not show.
    private mutating func complete(_ out: inout ByteBuffer) throws {
        if let gaps = store.takeGaps() { try complete(AnswerOutline(&out, from: 0, gaps), into: &out) }
    }

    /// Reads what an answer lacks, in pieces of random size.
    mutating func complete(_ answer: AnswerOutline, into out: inout ByteBuffer) throws {
        while !answer.isMeasured {
            let (textMax, rowsMax) = (pick(200), 1 + pick(9))
            if chance(50), case let bytesMax = 1 + pick(200) {
                let job = try answer.beginJob(in: store, textMax: textMax, bytesMax: bytesMax, rowsMax: rowsMax)
                if chance(80) { job?.run() }
            }
            try answer.prepare(from: store, textMax: textMax, rowsMax: rowsMax)
        }
        while !answer.isSent {
            let (bytesMax, rowsMax) = (chance(20) ? answer.bytes : 1 + pick(99), 1 + pick(9))
            if chance(50) { try answer.beginJob(in: store, textMax: 0, bytesMax: bytesMax, rowsMax: rowsMax)?.run() }
            try answer.appendPart(from: store, bytesMax: bytesMax, rowsMax: rowsMax, into: &out)
            #expect(answer.isSent == (answer.sentBytes == answer.bytes))
        }
        let length = out.count
        #expect(answer.bytes == length && answer.sentBytes == length)
    }

    mutating func stepPut() throws {
        let request = putRequest()
        let message = bytes(request)
        var after = model
        var transaction = NaiveStore.Transaction(main: model.currentRevision + 1)
        let expected: Result<PB.PutResponse, StoreError> = Result { () throws(StoreError) in
            if request.lease != 0, !after.leases.contains(request.lease) { throw .leaseNotFound }
            return try after.put(request, &transaction)
        }
        after.currentRevision = transaction.visible
        var out = ByteBuffer()
        var failure: StoreError?
        changes.removeAll()
        let leases = model.leases
        let budget = budget()
        do {
            try store.put(
                try PB.PutRequest.View(decoding: message.span), in: message.span, stamp: nil, leaseExists: { leases.contains($0.rawValue) },
                budget: budget, changes: &changes, into: &out)
        } catch let error as StoreError { failure = error }
        try complete(&out)
        record(message, "Put", out, failure)
        try compareResult(request, expected, &out, failure)
        checkChanges(after)
        if failure == nil { model = after }
    }

    mutating func stepDelete() throws {
        let request = deleteRequest()
        let message = bytes(request)
        var after = model
        var transaction = NaiveStore.Transaction(main: model.currentRevision + 1)
        let expected = Result<PB.DeleteRangeResponse, StoreError>.success(after.delete(request, &transaction))
        after.currentRevision = transaction.visible
        var out = ByteBuffer()
        changes.removeAll()
        let budget = budget()
        try store.deleteRange(
            try PB.DeleteRangeRequest.View(decoding: message.span), in: message.span, stamp: nil, budget: budget, changes: &changes, into: &out)
        try complete(&out)
        record(message, "DeleteRange", out, nil)
        try compareResult(request, expected, &out, nil)
        checkChanges(after)
        model = after
    }

    /// Deletes keys in one transaction, as the end of a lease does.
    mutating func stepDeleteKeys() throws {
        let keys = Set((0..<4).map { _ in key() }).sorted { $0.lexicographicallyPrecedes($1) }
        var after = model
        var transaction = NaiveStore.Transaction(main: model.currentRevision + 1)
        for key in keys {
            var request = PB.DeleteRangeRequest()
            request.key = key
            _ = after.delete(request, &transaction)
        }
        after.currentRevision = transaction.visible
        changes.removeAll()
        try store.delete(keys: keys.map { Bytes($0) }, changes: &changes)
        checkChanges(after)
        model = after
    }

    /// Compares piece by piece, and as of a revision that later writes have passed.
    private mutating func finishEarlierTxn() throws {
        guard let (txn, expected) = earlierTxn.take() else { return }
        var out = ByteBuffer()
        do throws(StoreError) {
            while !txn.isDone, case let keysMax = 1 + pick(4) { try txn.advance(in: store, keysMax: keysMax)?.run() }
            let budget = budget()
            _ = try store.answer(txn, stamp: nil, budget: budget, into: &out)
        } catch {
            #expect(error == .compacted && model.compactRevision >= 0)
            return
        }
        try complete(&out)
        #expect(try PB.TxnResponse(decoding: out.span) == expected)
    }

    mutating func stepTxn() throws {
        try finishEarlierTxn()
        let request = txnRequest(depth: 0)
        let message = bytes(request)
        var after = model
        var transaction = NaiveStore.Transaction(main: model.currentRevision + 1)
        let outcomes = model.outcomes(request)
        let expected: Result<PB.TxnResponse, StoreError> = Result { () throws(StoreError) in
            var slice = outcomes[...]
            try after.check(request, &slice, puts: true)
            slice = outcomes[...]
            try after.check(request, &slice, puts: false)
            slice = outcomes[...]
            var response = try after.txn(request, &slice, &transaction)
            response.header = after.header(transaction.visible)
            return response
        }
        after.currentRevision = transaction.visible
        var out = ByteBuffer()
        var failure: StoreError?
        changes.removeAll()
        let leases = model.leases
        try plan.decode(message.span)
        // The store gets only valid requests.
        do { try RequestValidation.check(plan, in: message.span, operationsMax: 128) } catch {
            return record(message, "Txn", out, error)
        }
        if plan.isReadOnly, case .success(let response) = expected { earlierTxn = (try LongCompares(message, at: store.currentRevision), response) }
        let budget = budget()
        do {
            try store.txn(
                &plan, in: message.span, stamp: nil, leaseExists: { leases.contains($0.rawValue) }, budget: budget, changes: &changes, into: &out)
        } catch { failure = error }
        try complete(&out)
        record(message, "Txn", out, failure)
        // etcd panics if a put has to keep the value of a key that the same transaction has deleted.
        if case .failure = expected, transaction.count > 0 {
            let isUnchanged = failure != nil && changes.isEmpty && out.isEmpty
            #expect(isUnchanged, "\(request)")
            return
        }
        try compareResult(request, expected, &out, failure)
        if failure == nil {
            checkChanges(after)
            model = after
        }
    }

    mutating func stepCompact() throws {
        let revision = model.currentRevision - Int64(pick(12)) + 1
        var failure: StoreError?
        var expected: StoreError?
        let before = Set(model.rows.map(\.revision))
        let previous = model.compactRevision
        do { try model.compact(to: revision) } catch { expected = error }
        do { try store.compact(to: revision) } catch { failure = error }
        #expect(failure == expected)
        var request = PB.CompactionRequest()
        request.revision = revision
        var out = ByteBuffer()
        out.appendResponseHeader(nil, revision: store.currentRevision)
        record(bytes(request), "Compact", out, failure)
        guard expected == nil else { return }
        expectJob(revision, previous: previous, before: before)
    }

    func checkChanges(_ after: NaiveStore) {
        let expected = after.rows.filter { $0.revision.main > model.currentRevision }
        let count = changes.changes.count
        #expect(count == expected.count)
        guard count == expected.count else { return }
        for (index, row) in expected.enumerated() {
            let change = changes.changes[index]
            let kv = try? Mvccpb.KeyValue(decoding: changes.bytes.span.subscripted(change.kv))
            let key = changes.bytes.span.subscripted(change.key).array
            #expect(change.revision == row.revision && change.isDelete == row.isTombstone)
            #expect(kv == row.kv && key == row.kv.key)
            let before = after.rows.last { $0.revision < row.revision && $0.kv.key == row.kv.key }
            let previous = before.flatMap { $0.isTombstone ? nil : $0 }
            #expect(change.previous == previous?.revision)
            #expect(change.oldLease.rawValue == previous?.kv.lease ?? 0 && change.newLease.rawValue == row.kv.lease)
        }
    }

    func checkCounts() throws {
        let live = model.live([0], [0], at: model.currentRevision).count
        let count = store.keyCount
        #expect(count == live)
    }
}
