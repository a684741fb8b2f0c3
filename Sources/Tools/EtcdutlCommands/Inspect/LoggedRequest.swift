import EtcdBase
import EtcdWire
import Offline
import StoreV2

/// What a log entry asks for, in readable form (formats.md §2.7). Passwords, their hashes and tokens are hidden unless the user asks for them.
struct LoggedRequest {
    private(set) var type = "empty"
    private(set) var user = ReportCell.none
    private(set) var details = ReportCell.none
    /// All that name keys, also inside of transactions.
    private(set) var operations: [(type: String, keys: KeySelection)] = []
    private let call: InspectionCall
    private let showsValues: Bool

    /// The fields of InternalRaftRequest, and the entries that are none of them.
    static let types =
        Etcdserverpb.InternalRaftRequest.schema.names.filter { $0 != "ID" && $0 != "header" } + ["conf_change", "empty", "unknown"]

    /// Looking up the name of an enumeration's value takes longer than all else in an entry, and each write of Kubernetes has two.
    private static let targets: [Etcdserverpb.Compare.CompareTarget: String] = names()
    private static let results: [Etcdserverpb.Compare.CompareResult: String] = names()

    private static func names<Value: OpenEnum>() -> [Value: String] {
        Dictionary(uniqueKeysWithValues: (0..<8).map { (Value(rawValue: $0), Value(rawValue: $0).description) })
    }

    /// Without `showsValues` it is quick, and enough for a filter.
    init(_ entry: Entry, _ call: InspectionCall, showsValues: Bool = true) {
        (self.call, self.showsValues) = (call, showsValues)
        do throws(WireError) {
            switch entry.kind {
            case .normal: if !entry.data.isEmpty { try read(entry.data.span) }
            case .configurationChange:
                let change = try Raftpb.ConfChange(decoding: entry.data)
                (type, details) = ("conf_change", .object(Self.fields(change.type, change.nodeID) + Self.context(change.context)))
            case .configurationChangeV2:
                let change = try Raftpb.ConfChangeV2(decoding: entry.data)
                let changes = ReportCell.list(change.changes.map { .object(Self.fields($0.type, $0.nodeID)) })
                (type, details) = ("conf_change", .object([("changes", changes)] + Self.context(change.context)))
            }
        } catch { (type, details) = ("unknown", .object([("bytes", .size(entry.data.count))])) }
    }

    static func fields(_ key: [UInt8], _ end: [UInt8]) -> ReportCell.Fields {
        [("key", .bytes(key))] + (end.isEmpty ? [] : [("range_end", .bytes(end))])
    }

    private static func fields(_ kind: Raftpb.ConfChangeType, _ member: UInt64) -> ReportCell.Fields {
        [("change", .text("\(kind)")), ("member", .text(MemberID(member).hex))]
    }

    private static func context(_ bytes: [UInt8]?) -> ReportCell.Fields {
        guard let bytes, !bytes.isEmpty else { return [] }
        return [("context", .either(bytes.contains(UInt8(ascii: "\n")) ? .bytes(bytes) : .json(bytes), .bytes(bytes)))]
    }

    private mutating func read(_ data: RawSpan) throws(WireError) {
        guard let view = try? Etcdserverpb.InternalRaftRequest.View(decoding: data) else { return try readV2(data) }
        if view.body == .v2 { return try readV2(data.subscripted(view.bodyBytes)) }
        let request = try Etcdserverpb.InternalRaftRequest(decoding: data)
        if let name = request.header?.username, !name.isEmpty { user = .name(name) }
        let fields: ReportCell.Fields
        if let operation = Self.operation(of: request) {
            (type, fields) = describe(operation)
        } else if let grant = request.leaseGrant {
            (type, fields) = ("lease_grant", [("lease", .lease(grant.id)), ("ttl", .number(grant.ttl))])
        } else if let revoke = request.leaseRevoke {
            (type, fields) = ("lease_revoke", [("lease", .lease(revoke.id))])
        } else {
            return try describeOther(view.body, data.subscripted(view.bodyBytes))
        }
        details = .object(fields)
    }

    private static func operation(of request: Etcdserverpb.InternalRaftRequest) -> Etcdserverpb.RequestOp.Request? {
        if let put = request.put { return .requestPut(put) }
        if let txn = request.txn { return .requestTxn(txn) }
        if let deletion = request.deleteRange { return .requestDeleteRange(deletion) }
        return request.range.map { .requestRange($0) }
    }

    /// The decoder has limited the depth.
    private mutating func describe(_ operation: Etcdserverpb.RequestOp.Request) -> (type: String, fields: ReportCell.Fields) {
        switch operation {
        case .requestRange(let range): return note("range", range.key, range.rangeEnd)
        case .requestDeleteRange(let deletion): return note("delete_range", deletion.key, deletion.rangeEnd)
        case .requestPut(let put):
            guard showsValues else { return note("put", put.key, []) }
            let value = put.ignoreValue ? [("ignore_value", .flag(true))] : call.value(put.value, of: put.key).fields(call.format)
            return note("put", put.key, [], value + [put.ignoreLease ? ("ignore_lease", .flag(true)) : ("lease", .lease(put.lease))])
        case .requestTxn(let txn):
            return ("txn", [("compare", .list(txn.compare.map { describe($0) })), ("success", list(txn.success)), ("failure", list(txn.failure))])
        }
    }

    private mutating func list(_ branch: [Etcdserverpb.RequestOp]) -> ReportCell {
        .list(branch.compactMap(\.request).map { describe($0) }.map { .object([("type", .text($0.type))] + $0.fields) })
    }

    private mutating func describe(_ compare: Etcdserverpb.Compare) -> ReportCell {
        let operand: ReportCell =
            switch compare.targetUnion {
            case .version(let number), .createRevision(let number), .modRevision(let number): .number(number)
            case .value(let value): showsValues ? call.value(value, of: compare.key).cell(call.format) : .none
            case .lease(let id): id == 0 ? .number(0) : .lease(id)
            case nil: compare.target == .value ? .bytes([]) : .number(0)
            }
        let (target, result) = (Self.targets[compare.target] ?? "\(compare.target)", Self.results[compare.result] ?? "\(compare.result)")
        let fields: ReportCell.Fields = [("target", .text(target)), ("result", .text(result)), ("operand", operand)]
        return .object(note("txn", compare.key, compare.rangeEnd, fields).fields)
    }

    private mutating func note(
        _ type: String, _ key: [UInt8], _ end: [UInt8], _ more: ReportCell.Fields = []
    ) -> (type: String, fields: ReportCell.Fields) {
        operations.append((type, KeySelection(key: key, end: end)))
        return (type, Self.fields(key, end) + more)
    }

    /// In the JSON of a message with this field alone, which is `{"type":{…}}`.
    private mutating func describeOther(_ body: Etcdserverpb.InternalRaftRequest.Body, _ bytes: RawSpan) throws(WireError) {
        guard body != .none else { return type = "unknown" }
        var message = ByteBuffer()
        message.field(body.rawValue << 3 | 2, always: bytes)
        let request = try Etcdserverpb.InternalRaftRequest(decoding: message.span)
        var writer = JSONWriter(.gatewayText)
        writer.value(call.showsSecrets ? request : Self.withoutSecrets(request))
        let parts = writer.text.dropFirst(2).dropLast().split(separator: UInt8(ascii: ":"), maxSplits: 1)
        (type, details) = (String(decoding: parts[0].dropLast(), as: UTF8.self), .json(Array(parts[1])))
    }

    private static func withoutSecrets(_ original: Etcdserverpb.InternalRaftRequest) -> Etcdserverpb.InternalRaftRequest {
        func hide(_ text: String?) -> String { text?.isEmpty == false ? "(hidden)" : "" }
        var request = original
        request.authenticate?.password = hide(original.authenticate?.password)
        request.authenticate?.simpleToken = hide(original.authenticate?.simpleToken)
        request.authUserAdd?.password = hide(original.authUserAdd?.password)
        request.authUserAdd?.hashedPassword = hide(original.authUserAdd?.hashedPassword)
        request.authUserChangePassword?.password = hide(original.authUserChangePassword?.password)
        request.authUserChangePassword?.hashedPassword = hide(original.authUserChangePassword?.hashedPassword)
        return request
    }

    /// Clients' keys are below `/1`, and the users of the v2 API, with the hashes of their passwords, below `/2/users`.
    private mutating func readV2(_ data: RawSpan) throws(WireError) {
        let request = try V2Request(decoding: data)
        guard request.method != .unknown else { return type = "unknown" }
        let key = request.path.starts(with: "/1/".utf8) ? Array(request.path.dropFirst(2)) : request.path
        let isHidden = !call.showsSecrets && request.path.starts(with: "/2/users".utf8)
        func cell(_ value: [UInt8]) -> ReportCell {
            value.isEmpty ? .none : isHidden ? .text("(hidden)") : call.value(value, of: key).cell(call.format)
        }
        var fields: ReportCell.Fields = [("method", .text("\(request.method)")), ("path", request.path.isEmpty ? .none : .bytes(request.path))]
        fields += [("value", cell(request.value)), ("prev_value", cell(request.previousValue))]
        fields += [("dir", request.isDirectory), ("recursive", request.isRecursive)].filter(\.1).map { ($0.0, .flag(true)) }
        if !key.isEmpty { operations.append(("v2", request.isRecursive ? KeySelection(prefix: key) : KeySelection(key: key, end: []))) }
        (type, details) = ("v2", .object(fields))
    }
}
