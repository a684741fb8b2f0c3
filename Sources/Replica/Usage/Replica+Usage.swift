import Auth
import EtcdBase
import EtcdWire
import MVCC

/// The calls of usagepb.Usage. As for a range, the permissions are those of the state in which the call begins.
extension Replica {
    /// Such a call is under way, and keeps the replica busy.
    package var isScanning: Bool { longAnswers.hasScans }

    mutating func admitUsage(_ request: Request, _ batch: RequestBatch, _ responses: ResponseBuilder) throws(CallError) {
        guard try isSerializable(usage: request, batch) else { return try gather(request, batch) }
        try beginUsage(WaitingRequest(request, of: batch), by: try user(of: request, batch), responses)
    }

    /// Top is about this member alone, and needs no quorum.
    func isSerializable(usage request: Request, _ batch: RequestBatch) throws(CallError) -> Bool {
        let message = batch.block.span.subscripted(request.range)
        switch request.method {
        case .children: return try decoded(Usagepb.ChildrenRequest.self, message).serializable
        case .search: return try decoded(Usagepb.SearchRequest.self, message).serializable
        default: return true
        }
    }

    mutating func beginUsage(_ waiting: WaitingRequest, by user: AuthenticatedUser?, _ responses: ResponseBuilder) throws(CallError) {
        try checkOutstanding(responses)
        // Ranges stop adding to these bytes at half of this.
        guard longAnswers.heldBytes < 2 * configuration.answerBytesInMaking else { throw .grpc(.requestTooManyRequests) }
        let readable: KeyIntervals?
        do throws(AuthError) { readable = try state.auth.readableKeys(state.access(user)) } catch { throw CallError(error) }
        let scan = try makeScan(waiting.request.method, waiting.block.span.subscripted(waiting.request.range), readable)
        // Top keeps the tables of the present period, which the next request that is counted has to copy.
        let heldBytes = (waiting.request.method == .top ? 1 << 16 : 4096) + 2 * waiting.request.range.count
        longAnswers.add(
            LongAnswer(
                call: waiting.call, client: waiting.connection, method: waiting.request.method,
                content: .scan(scan, heldBytes: heldBytes), visible: state.store.currentRevision, began: now))
    }

    private func makeScan(_ method: RequestMethod, _ message: RawSpan, _ readable: KeyIntervals?) throws(CallError) -> any UsageScan {
        switch method {
        case .children:
            let request = try decoded(Usagepb.ChildrenRequest.self, message)
            let (cursor, isPartial) = try cursor(request.namespace, request.prefix, from: [], at: request.revision, readable)
            do throws(UsageRefusal) { return ChildrenScan(cursor, try ChildTally(request), isPartial: isPartial) } catch { throw CallError(error) }
        case .search:
            let request = try decoded(Usagepb.SearchRequest.self, message)
            let (cursor, isPartial) = try cursor(request.namespace, request.prefix, from: request.start, at: request.revision, readable)
            do throws(UsageRefusal) { return SearchScan(cursor, try KeySearch(request), isPartial: isPartial) } catch { throw CallError(error) }
        default:
            let request = try decoded(Usagepb.TopRequest.self, message)
            if readable?.parts(ofPrefix: request.namespace + request.prefix).isEmpty == true { throw .grpc(.permissionDenied) }
            do throws(UsageRefusal) { return try TopScan(request, readable: readable, traffic, now: now) } catch { throw CallError(error) }
        }
    }

    /// Over the readable keys with the prefix. A caller who may read none of them is refused.
    private func cursor(
        _ namespace: [UInt8], _ prefix: [UInt8], from start: [UInt8], at revision: Int64, _ readable: KeyIntervals?
    ) throws(CallError) -> (cursor: UsageCursor, isPartial: Bool) {
        let (keys, prefix) = (readable ?? .all, namespace + prefix)
        guard !keys.parts(ofPrefix: prefix).isEmpty else { throw .grpc(.permissionDenied) }
        // No key is empty, so the one that equals the namespace is not in it.
        let parts = keys.parts(ofPrefix: prefix, from: namespace + (start.isEmpty ? [0] : start))
        do throws(StoreError) {
            return (try state.store.cursor(over: parts, namespaceBytes: namespace.count, revision: revision), !keys.contains(prefix: prefix))
        } catch { throw CallError(error) }
    }

    /// One slice. Another client's request may wait for it, so it is very short. In a turn that is long anyway it grows in proportion, so that
    /// the call ends also under load.
    mutating func continueScan(_ answer: LongAnswer, _ scan: any UsageScan, _ responses: ResponseBuilder) throws(CallError) {
        // What a short turn has made leaves only at its end. So the slice waits for the next turn, which follows at once; but not twice in a row.
        scan.hasYielded = !scan.hasYielded && (1...Input.lightWeight).contains(commitNews.turnWeight)
        guard !scan.hasYielded else { return longAnswers.add(answer, goesOn: true) }
        let effort = longAnswers.alternatesWithPieces ? 1 << 16 : min(1 << 16, configuration.scanSliceEffort + 32 * commitNews.turnWeight)
        let start = responses.bytes.count
        responses.bytes.appendResponseHeader(stamp, revision: answer.visible)
        let isDone: Bool
        do throws(StoreError) { isDone = try scan.advance(in: state.store, effort: effort, into: &responses.bytes) } catch { throw CallError(error) }
        if isDone { return responses.finishMessage(answer.call.ticket, from: start) }
        responses.bytes.truncate(to: start)
        longAnswers.add(answer, goesOn: true)
    }
}

extension CallError {
    fileprivate init(_ refusal: UsageRefusal) { self = .invalid("etcdserver: " + refusal.text) }
}
