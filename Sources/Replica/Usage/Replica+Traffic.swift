import EtcdBase
import EtcdWire
import MVCC

/// Counts the reads and writes of keys that this member's clients ask for. Most requests cost only the decision that they are not in the sample.
extension Replica {
    /// A request is proposed. It counts whatever becomes of it.
    @inline(__always)
    mutating func countProposed(_ request: @autoclosure () -> WaitingRequest, bytes: Int) {
        let weight = traffic.weight(bytes: bytes)
        if weight != 0 { count(request(), weight: weight, answerBytes: 0) }
    }

    /// A read was served. Without `answerBytes` its answer is a long one, whose bytes are counted as they are made.
    @inline(__always)
    mutating func countRead(_ read: @autoclosure () -> WaitingRequest, answerBytes: Int) {
        let weight = traffic.weight(bytes: answerBytes == 0 ? 1 << 20 : answerBytes)
        if weight != 0 { count(read(), weight: weight, answerBytes: answerBytes) }
    }

    @inline(never)
    private mutating func count(_ waiting: WaitingRequest, weight: Int64, answerBytes: Int) {
        let message = Bytes(waiting.block, waiting.request.range)
        let operations = operations(of: waiting.request.method, message.span)
        guard !operations.isEmpty else { return }
        let user = (try? user(waiting.caller, in: waiting.block))?.name ?? Bytes(waiting.block, waiting.caller.certificateName)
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
        if answerBytes == 0 { longAnswers.count(waiting.call, to: source) }
    }

    /// Of a transaction that writes, only the writes count. Its outcome is not known yet: they are those of its success branches, if
    /// it has any there.
    private mutating func operations(of method: RequestMethod, _ message: RawSpan) -> [TxnPlan.Operation] {
        do throws(WireError) {
            switch method {
            case .range, .rangeStream: return [.range(try .init(decoding: message))]
            case .put: return [.put(try .init(decoding: message))]
            case .deleteRange: return [.deleteRange(try .init(decoding: message))]
            case .txn: try state.plan.decode(message)
            default: return []
            }
        } catch { return [] }
        let (all, isReadOnly) = (state.plan.operations, state.plan.isReadOnly)
        func counts(_ operation: TxnPlan.Operation) -> Bool {
            switch operation {
            case .range: isReadOnly
            case .put, .deleteRange: true
            case .txn, .none: false
            }
        }
        let onSuccess = state.plan.levels.flatMap { all[$0.success] }.filter(counts)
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
