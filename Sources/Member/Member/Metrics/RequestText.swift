import EtcdBase
import EtcdWire
import MVCC
import Replica
import TextFormats

/// A request in a few words, for the log: keys, ranges and sizes, as etcd writes them. Never a value or a password.
enum RequestText {
    /// Operations of one transaction that are named.
    private static let operationsMax = 5

    static func describe(_ kind: RequestTimes.Kind, _ message: Bytes) -> String {
        switch kind {
        case .range: describe(call: .range, message)
        case .readOnlyTxn: describe(call: .txn, message)
        case .applied(let body):
            switch body {
            case .range: describe(call: .range, message)
            case .put: describe(call: .put, message)
            case .deleteRange: describe(call: .deleteRange, message)
            case .txn: describe(call: .txn, message)
            case .compaction: describe(call: .compact, message)
            case .leaseRevoke: describe(call: .leaseRevoke, message)
            default: ""
            }
        }
    }

    static func describe(call method: RequestMethod, _ message: Bytes) -> String {
        let span = message.span
        do throws(WireError) {
            switch method {
            case .range: return text(try Etcdserverpb.RangeRequest.View(decoding: span), span)
            case .put: return text(try Etcdserverpb.PutRequest.View(decoding: span), span)
            case .deleteRange: return text(try Etcdserverpb.DeleteRangeRequest.View(decoding: span), span)
            case .compact: return "revision:\(try Etcdserverpb.CompactionRequest(decoding: span).revision)"
            case .leaseRevoke: return "ID:\(try Etcdserverpb.LeaseRevokeRequest(decoding: span).id)"
            case .txn: return try transaction(span)
            default: return ""
            }
        } catch {
            return "malformed"
        }
    }

    private static func transaction(_ span: RawSpan) throws(WireError) -> String {
        var plan = TxnPlan()
        guard try plan.decodeUnlessHuge(span) else { return "too many operations" }
        let operations = plan.operations
        var parts = ["compares:\(plan.compares.count)"]
        for operation in operations.prefix(operationsMax) {
            switch operation {
            case .range(let range): parts.append("range:<\(text(range, span))>")
            case .put(let put): parts.append("put:<\(text(put, span))>")
            case .deleteRange(let delete): parts.append("delete_range:<\(text(delete, span))>")
            case .txn: parts.append("txn:<>")
            case .none: break
            }
        }
        if operations.count > operationsMax { parts.append("and \(operations.count - operationsMax) more") }
        return parts.joined(separator: " ")
    }

    private static func text(_ put: Etcdserverpb.PutRequest.View, _ span: RawSpan) -> String {
        "\(key(span.subscripted(put.key))) value_size:\(put.value.count)"
    }

    private static func text(_ delete: Etcdserverpb.DeleteRangeRequest.View, _ span: RawSpan) -> String {
        key(span.subscripted(delete.key), to: span.subscripted(delete.rangeEnd))
    }

    private static func text(_ range: Etcdserverpb.RangeRequest.View, _ span: RawSpan) -> String {
        var text = key(span.subscripted(range.key), to: span.subscripted(range.rangeEnd))
        if range.limit != 0 { text += " limit:\(range.limit)" }
        if range.revision != 0 { text += " revision:\(range.revision)" }
        if range.countOnly { text += " count_only:true" }
        if range.keysOnly { text += " keys_only:true" }
        return text
    }

    private static func key(_ key: RawSpan, to end: RawSpan = RawSpan()) -> String {
        "key:\(GoText.quote(key.array))" + (end.isEmpty ? "" : " range_end:\(GoText.quote(end.array))")
    }
}
