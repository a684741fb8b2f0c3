import EtcdBase
import EtcdWire

@testable import EtcdCoordination

/// The keys of a cluster, as far as locks and elections need them, and the calls that are made on them. Every question and every watch
/// response waits until the test lets it go on, so that any interleaving can be tried.
struct Cluster {
    struct Caller {
        var call: CoordinationCall
        var question: (CoordinationQuestion, Bytes)?
        /// By watch id.
        var watches: [Int64: Etcdserverpb.WatchCreateRequest] = [:]
        /// A watch that was compacted keeps its id until it is cancelled.
        var watchIDs: Set<Int64> = []
        var responses: [Etcdserverpb.WatchResponse] = []
        var messages: [Bytes] = []
        /// The status; nil while the call goes on.
        var end: (code: Int, text: String)?
    }

    private(set) var revision: Int64 = 1
    private(set) var keys: [[UInt8]: Mvccpb.KeyValue] = [:]
    private var history: [Mvccpb.Event] = []
    var leases: Set<Int64> = []
    private(set) var callers: [Caller] = []
    private var compacted: Int64 = 0

    // MARK: Calls

    mutating func start(_ method: CoordinationMethod, _ request: some WireMessage) -> Int {
        var call = CoordinationCall(method)
        let steps = call.begin(request.encoded().span)
        callers.append(Caller(call: call))
        carryOut(steps, callers.count - 1)
        return callers.count - 1
    }

    mutating func lock(_ name: String, lease: Int64) -> Int {
        leases.insert(lease)
        return start(
            .lock,
            V3lockpb.LockRequest.with {
                $0.name = Array(name.utf8)
                $0.lease = lease
            })
    }

    mutating func campaign(_ name: String, lease: Int64, _ value: String) -> Int {
        leases.insert(lease)
        return start(
            .campaign,
            V3electionpb.CampaignRequest.with {
                $0.name = Array(name.utf8)
                $0.lease = lease
                $0.value = Array(value.utf8)
            })
    }

    /// Answers the caller's question, or delivers the next response of its watches. False if it waits for something else.
    mutating func proceed(_ caller: Int) -> Bool {
        if let (question, message) = callers[caller].question {
            callers[caller].question = nil
            let steps: [CoordinationStep]
            do throws(GRPCError) {
                steps = callers[caller].call.answered(try answer(question, message))
            } catch {
                steps = callers[caller].call.failed(code: error.code, error.text)
            }
            carryOut(steps, caller)
            return true
        }
        guard !callers[caller].responses.isEmpty else { return false }
        let response = callers[caller].responses.removeFirst()
        carryOut(callers[caller].call.watched(response), caller)
        return true
    }

    /// The answer to the caller's question is lost. `isDone`: the question was carried out all the same.
    mutating func loseAnswer(_ caller: Int, isDone: Bool) {
        guard let (question, message) = callers[caller].question else { return }
        callers[caller].question = nil
        if isDone { _ = try? answer(question, message) }
        carryOut(callers[caller].call.failed(code: 14, "etcdserver: request timed out"), caller)
    }

    /// Lets all callers go on until each waits for another.
    mutating func settle() {
        while callers.indices.contains(where: { proceed($0) }) {}
    }

    mutating func abandon(_ caller: Int) { carryOut(callers[caller].call.abandon(), caller) }

    private mutating func carryOut(_ steps: [CoordinationStep], _ caller: Int) {
        for step in steps {
            switch step {
            case .ask(let question, let message):
                precondition(callers[caller].question == nil, "one question at a time")
                callers[caller].question = (question, message)
            case .watch(let message): watch(try! Etcdserverpb.WatchRequest(decoding: message), caller)
            case .send(let message): callers[caller].messages.append(message)
            case .end: callers[caller].end = (0, "")
            case .fail(let code, let text): callers[caller].end = (code, text)
            }
        }
        if callers[caller].call.isOver { callers[caller].watches = [:] }
    }

    // MARK: Watches

    private mutating func watch(_ request: Etcdserverpb.WatchRequest, _ caller: Int) {
        switch request.requestUnion {
        case .createRequest(let create):
            precondition(create.watchID != 0, "each watch has its own number")
            guard callers[caller].watchIDs.insert(create.watchID).inserted else {
                return callers[caller].responses.append(
                    response(-1) {
                        $0.canceled = true
                        $0.cancelReason = "mvcc: duplicate watch ID provided on the WatchStream"
                    })
            }
            callers[caller].responses.append(response(create.watchID) { $0.created = true })
            guard create.startRevision > compacted else {
                return callers[caller].responses.append(
                    response(create.watchID) {
                        $0.canceled = true
                        $0.compactRevision = compacted
                    })
            }
            callers[caller].watches[create.watchID] = create
            deliver(history.filter { $0.kv!.modRevision >= create.startRevision }, to: caller, create)
        case .cancelRequest(let cancel):
            callers[caller].watches[cancel.watchID] = nil
            if callers[caller].watchIDs.remove(cancel.watchID) != nil {
                callers[caller].responses.append(response(cancel.watchID) { $0.canceled = true })
            }
        case .progressRequest, nil: break
        }
    }

    private func response(_ id: Int64, _ fill: (inout Etcdserverpb.WatchResponse) -> Void) -> Etcdserverpb.WatchResponse {
        var response = Etcdserverpb.WatchResponse()
        response.header = header
        response.watchID = id
        fill(&response)
        return response
    }

    private mutating func deliver(_ events: [Mvccpb.Event], to caller: Int, _ watch: Etcdserverpb.WatchCreateRequest) {
        let wanted = events.filter { event in
            let key = event.kv!.key
            let isInside =
                watch.rangeEnd.isEmpty ? key == watch.key : !key.lexicographicallyPrecedes(watch.key) && key.lexicographicallyPrecedes(watch.rangeEnd)
            return isInside && !watch.filters.contains(event.type == .put ? .noput : .nodelete)
        }
        if !wanted.isEmpty { callers[caller].responses.append(response(watch.watchID) { $0.events = wanted }) }
    }

    // MARK: Keys

    private var header: Etcdserverpb.ResponseHeader { .with { $0.revision = revision } }

    private mutating func commit(_ events: [Mvccpb.Event]) {
        guard !events.isEmpty else { return }
        history += events
        for caller in callers.indices { for watch in callers[caller].watches.values { deliver(events, to: caller, watch) } }
    }

    mutating func delete(_ key: [UInt8]) {
        guard keys.removeValue(forKey: key) != nil else { return }
        revision += 1
        commit([deletion(key, at: revision)])
    }

    private func deletion(_ key: [UInt8], at revision: Int64) -> Mvccpb.Event {
        .with {
            $0.type = .delete
            $0.kv = .with {
                $0.key = key
                $0.modRevision = revision
            }
        }
    }

    /// The lease ends, and its keys with it.
    mutating func end(lease: Int64) {
        leases.remove(lease)
        for key in keys.values.filter({ $0.lease == lease }).map(\.key) { delete(key) }
    }

    /// Cancels the watches that begin before the present revision, as a compaction does with those that lag.
    mutating func compact() {
        compacted = revision
        for caller in callers.indices {
            for id in callers[caller].watches.keys {
                callers[caller].responses.append(
                    response(id) {
                        $0.canceled = true
                        $0.compactRevision = revision
                    })
            }
            callers[caller].watches = [:]
        }
    }

    private mutating func answer(_ question: CoordinationQuestion, _ message: Bytes) throws(GRPCError) -> Bytes {
        switch question {
        case .range: return range(try! Etcdserverpb.RangeRequest(decoding: message)).encoded()
        case .deleteRange:
            let request = try! Etcdserverpb.DeleteRangeRequest(decoding: message)
            guard !request.key.isEmpty else { throw .emptyKey }
            delete(request.key)
            return Etcdserverpb.DeleteRangeResponse.with { $0.header = header }.encoded()
        case .leaseGrant:
            let id = Int64(leases.count) + 1000
            leases.insert(id)
            return Etcdserverpb.LeaseGrantResponse.with { $0.id = id }.encoded()
        case .txn: return try transact(try! Etcdserverpb.TxnRequest(decoding: message)).encoded()
        }
    }

    private func range(_ request: Etcdserverpb.RangeRequest) -> Etcdserverpb.RangeResponse {
        var found = keys.values.filter {
            request.rangeEnd.isEmpty
                ? $0.key == request.key : !$0.key.lexicographicallyPrecedes(request.key) && $0.key.lexicographicallyPrecedes(request.rangeEnd)
        }
        if request.maxCreateRevision > 0 { found.removeAll { $0.createRevision > request.maxCreateRevision } }
        found.sort { request.sortOrder == .descend ? $0.createRevision > $1.createRevision : $0.createRevision < $1.createRevision }
        return .with {
            $0.header = header
            $0.kvs = request.limit > 0 ? Array(found.prefix(Int(request.limit))) : found
        }
    }

    private mutating func transact(_ request: Etcdserverpb.TxnRequest) throws(GRPCError) -> Etcdserverpb.TxnResponse {
        let holds = request.compare.allSatisfy { compare in
            switch compare.targetUnion {
            case .createRevision(let wanted)?: return (keys[compare.key]?.createRevision ?? 0) == wanted
            case .modRevision(let wanted)?: return (keys[compare.key]?.modRevision ?? 0) == wanted
            default: preconditionFailure("only revisions are compared")
            }
        }
        let operations = holds ? request.success : request.failure
        for case .requestPut(let put)? in operations.map(\.request) {
            if put.ignoreValue || put.ignoreLease, keys[put.key] == nil { throw .keyNotFound }
            if put.lease != 0, !leases.contains(put.lease) { throw .leaseNotFound }
        }
        let next = revision + 1
        var events: [Mvccpb.Event] = []
        var results: [Etcdserverpb.ResponseOp] = []
        for operation in operations {
            switch operation.request {
            case .requestPut(let put)?:
                let pair = Mvccpb.KeyValue.with {
                    $0.key = put.key
                    $0.value = put.ignoreValue ? keys[put.key]?.value ?? [] : put.value
                    $0.lease = put.ignoreLease ? keys[put.key]?.lease ?? 0 : put.lease
                    $0.createRevision = keys[put.key]?.createRevision ?? next
                    $0.modRevision = next
                }
                keys[put.key] = pair
                events.append(.with { $0.kv = pair })
                results.append(.with { $0.response = .responsePut(.init()) })
            case .requestDeleteRange(let delete)?:
                if keys.removeValue(forKey: delete.key) != nil { events.append(deletion(delete.key, at: next)) }
                results.append(.with { $0.response = .responseDeleteRange(.init()) })
            case .requestRange(let range)?: results.append(.with { $0.response = .responseRange(self.range(range)) })
            case .requestTxn?, nil: preconditionFailure("nothing else is asked")
            }
        }
        if !events.isEmpty { revision = next }
        commit(events)
        return .with {
            $0.header = header
            $0.succeeded = holds
            $0.responses = results
        }
    }
}
