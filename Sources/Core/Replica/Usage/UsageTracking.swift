import Auth
import EtcdBase
import EtcdWire
import MVCC
import StateMachine

/// The calls of usagepb.Usage, and the counts of reads and writes that Top shows. Decides what a call may see, how long its slices are, and to which
/// keys a request is counted. Owned by the replica's thread.
struct UsageTracking {
    /// Who has read and written which keys in the last minutes.
    private var traffic: TrafficLog
    private let sliceEffort: Int

    private static let sliceEffortMax = 1 << 16

    init(sliceEffort: Int, now: Instant) {
        traffic = TrafficLog(now: now)
        self.sliceEffort = sliceEffort
    }

    /// Every tick has something to do: the sample's rate follows the time.
    mutating func tick(now: Instant) { traffic.age(now: now) }

    // MARK: Calls

    /// Top is about this member alone, and needs no quorum.
    static func isSerializable(_ request: Request, _ batch: RequestBatch) throws(CallError) -> Bool {
        let message = batch.block.span.subscripted(request.range)
        switch request.method {
        case .children: return try decoded(Usagepb.ChildrenRequest.self, message).serializable
        case .search: return try decoded(Usagepb.SearchRequest.self, message).serializable
        default: return true
        }
    }

    /// As for a range, the permissions are those of the state in which the call begins.
    func makeScan(
        _ method: RequestMethod, _ message: RawSpan, by user: AuthenticatedUser?, _ auth: AuthStore, _ store: borrowing Store, now: Instant
    ) throws(CallError) -> any UsageScan {
        precondition(method == .children || method == .search || method == .top)
        let readable: KeyIntervals?
        do throws(AuthError) { readable = try auth.readableKeys(auth.access(user)) } catch { throw CallError(error) }
        switch method {
        case .children:
            let request = try decoded(Usagepb.ChildrenRequest.self, message)
            let (cursor, isPartial) = try cursor(request.namespace, request.prefix, from: [], at: request.revision, readable, store)
            do throws(UsageRefusal) { return ChildrenScan(cursor, try ChildTally(request), isPartial: isPartial) } catch { throw CallError(error) }
        case .search:
            let request = try decoded(Usagepb.SearchRequest.self, message)
            let (cursor, isPartial) = try cursor(request.namespace, request.prefix, from: request.start, at: request.revision, readable, store)
            do throws(UsageRefusal) { return SearchScan(cursor, try KeySearch(request), isPartial: isPartial) } catch { throw CallError(error) }
        default:
            let request = try decoded(Usagepb.TopRequest.self, message)
            if readable?.parts(ofPrefix: request.namespace + request.prefix).isEmpty == true { throw .grpc(.permissionDenied) }
            do throws(UsageRefusal) { return try TopScan(request, readable: readable, traffic, now: now) } catch { throw CallError(error) }
        }
    }

    /// Over the readable keys with the prefix. A caller who may read none of them is refused.
    private func cursor(
        _ namespace: [UInt8], _ prefix: [UInt8], from start: [UInt8], at revision: Int64, _ readable: KeyIntervals?, _ store: borrowing Store
    ) throws(CallError) -> (cursor: UsageCursor, isPartial: Bool) {
        let (keys, prefix) = (readable ?? .all, namespace + prefix)
        guard !keys.parts(ofPrefix: prefix).isEmpty else { throw .grpc(.permissionDenied) }
        // No key is empty, so the one that equals the namespace is not in it.
        let parts = keys.parts(ofPrefix: prefix, from: namespace + (start.isEmpty ? [0] : start))
        do throws(StoreError) {
            return (try store.cursor(over: parts, namespaceBytes: namespace.count, revision: revision), !keys.contains(prefix: prefix))
        } catch { throw CallError(error) }
    }

    /// The effort of the scan's next slice; nil if it leaves this turn to other clients. Another client's request may wait for a slice, so it is very
    /// short. In a turn that is long anyway it grows in proportion, so that the call ends also under load.
    func nextSlice(of scan: any UsageScan, turnWeight: Int, alternatesWithPieces: Bool) -> Int? {
        precondition(turnWeight >= 0)
        // What a short turn has made leaves only at its end. So the slice waits for the next turn, which follows at once; but not twice in a row.
        scan.hasYielded = !scan.hasYielded && (1...Replica.Input.lightWeight).contains(turnWeight)
        guard !scan.hasYielded else { return nil }
        return alternatesWithPieces ? Self.sliceEffortMax : min(Self.sliceEffortMax, sliceEffort + 32 * turnWeight)
    }

    // MARK: Counting

    /// For how many requests this one is to be counted. For most it is 0, and they cost only this decision.
    @inline(__always)
    mutating func weight(bytes: Int) -> Int64 { traffic.weight(bytes: bytes) }

    /// Returns to whom the request's last operation is counted; nil if it has none on keys.
    mutating func count(
        _ waiting: WaitingRequest, weight: Int64, answerBytes: Int, _ state: inout ReplicatedState, now: Instant
    ) -> TrafficLog.Source? {
        precondition(weight > 0, "only requests of the sample are counted")
        let message = Bytes(waiting.block, waiting.request.range)
        let operations = Self.operations(of: waiting.request.method, message.span, &state.plan)
        guard !operations.isEmpty else { return nil }
        let proved = state.auth.isEnabled ? try? state.user(waiting.caller, in: waiting.block, now: now) : nil
        let user = proved?.name ?? Bytes(waiting.block, waiting.caller.certificateName)
        var source = TrafficLog.Source(key: .init(Bytes()), user: user, address: Bytes(waiting.block, waiting.caller.address).host, weight: weight)
        for operation in operations {
            var counts = TrafficTable.Counts()
            switch operation {
            case .range(let range):
                source.key = Self.name(range.key, range.rangeEnd, in: message)
                (counts.reads, counts.readBytes) = (1, Int64(answerBytes / operations.count))
            case .put(let put):
                source.key = Self.name(put.key, ByteRange(), in: message)
                (counts.writes, counts.writeBytes) = (1, Int64(put.key.count + put.value.count))
            case .deleteRange(let delete):
                source.key = Self.name(delete.key, delete.rangeEnd, in: message)
                (counts.writes, counts.writeBytes) = (1, Int64(delete.key.count))
            case .txn, .none: continue
            }
            traffic.add(counts, to: source)
        }
        return source
    }

    /// Further bytes of a long answer.
    mutating func count(readBytes: Int, to source: TrafficLog.Source) { traffic.add(TrafficTable.Counts(readBytes: Int64(readBytes)), to: source) }

    /// Of a transaction that writes, only the writes count. Its outcome is not known yet: they are those of its success branches, if
    /// it has any there.
    private static func operations(of method: RequestMethod, _ message: RawSpan, _ plan: inout TxnPlan) -> [TxnPlan.Operation] {
        do throws(WireError) {
            switch method {
            case .range, .rangeStream: return [.range(try .init(decoding: message))]
            case .put: return [.put(try .init(decoding: message))]
            case .deleteRange: return [.deleteRange(try .init(decoding: message))]
            case .txn: try plan.decode(message)
            default: return []
            }
        } catch { return [] }
        let (all, isReadOnly) = (plan.operations, plan.isReadOnly)
        func counts(_ operation: TxnPlan.Operation) -> Bool {
            switch operation {
            case .range: isReadOnly
            case .put, .deleteRange: true
            case .txn, .none: false
            }
        }
        let onSuccess = plan.levels.flatMap { all[$0.success] }.filter(counts)
        return onSuccess.isEmpty ? all.filter(counts) : onSuccess
    }

    /// The key, or the longest prefix of all keys in the range.
    private static func name(_ key: ByteRange, _ end: ByteRange, in message: Bytes) -> TrafficTable.Name {
        let (key, end) = (message.slice(Int(key.offset), count: key.count), message.slice(Int(end.offset), count: end.count))
        guard !end.isEmpty else { return .init(key) }
        var length = end.count == 1 && end.span.byte(at: 0) == 0 ? 0 : key.sharedBytes(with: end)
        // The end of a prefix is the prefix with its last byte increased.
        if end.count == length + 1, key.count > length, Int(end.span.byte(at: length)) == Int(key.span.byte(at: length)) + 1 { length += 1 }
        return .init(key.slice(0, count: length), isPrefix: true)
    }
}

extension Bytes {
    /// An address without its port, which differs for each connection.
    fileprivate var host: Bytes {
        let colon = (0..<count).last { span.byte(at: $0) == UInt8(ascii: ":") }
        return slice(0, count: colon ?? count)
    }
}

extension CallError {
    fileprivate init(_ refusal: UsageRefusal) { self = .invalid("etcdserver: " + refusal.text) }
}
