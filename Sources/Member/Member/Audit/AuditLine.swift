import EtcdBase
import EtcdHTTP
import EtcdSystem
import EtcdWire
import MVCC
import Replica

/// What the audit log says about a call: when, from where, by which user, which call, about which keys, users, roles, leases or members,
/// and how it ended. Never a value or a password.
enum AuditLine {
    /// Keys of one transaction that are named; a line with more says how many there are.
    private static let keysMax = 100

    /// Appends nothing for a message of a watch that does not begin one.
    static func append(_ record: AuditRecord, microseconds: Int64, to out: inout ByteBuffer) {
        var json = JSONWriter(.go)
        json.open()
        json.field("ts", always: LogFormat.time(microseconds))
        json.field("remote", string: record.address.string)
        json.field("user", string: record.user.string)
        json.field("call", always: record.method.served?.name ?? "\(record.method)")
        do throws(WireError) {
            guard try describe(record, &json) else { return }
        } catch {
            json.field("malformed", always: true)
        }
        json.field("outcome", always: GRPCCode.name(record.code))
        json.close()
        out.append(json.text)
        out.append("\n")
    }

    static func append(leftOut count: Int, microseconds: Int64, to out: inout ByteBuffer) {
        var json = JSONWriter(.go)
        json.open()
        json.field("ts", always: LogFormat.time(microseconds))
        json.field("left_out", always: Int64(count))
        json.close()
        out.append(json.text)
        out.append("\n")
    }

    /// False if the request deserves no line.
    private static func describe(_ record: AuditRecord, _ json: inout JSONWriter) throws(WireError) -> Bool {
        let span = record.request.span
        switch record.method {
        case .range, .put, .deleteRange, .txn: try keys(record.method, span, &json)
        case .watch:
            guard case .createRequest(let create) = try Etcdserverpb.WatchRequest(decoding: span).requestUnion else { return false }
            list(&json) { json in key("watch", Bytes(create.key).span, Bytes(create.rangeEnd).span, &json) }
        case .children, .search, .top:
            // All three begin with the same two fields. The text of a search may be a secret.
            let scope = try Usagepb.Scope(decoding: span)
            json.field("prefix", always: String(decoding: scope.namespace + scope.prefix, as: UTF8.self))
        case .compact: json.field("revision", always: try Etcdserverpb.CompactionRequest(decoding: span).revision)
        case .leaseGrant: json.field("lease", always: try Etcdserverpb.LeaseGrantRequest(decoding: span).id)
        case .leaseRevoke: json.field("lease", always: try Etcdserverpb.LeaseRevokeRequest(decoding: span).id)
        case .leaseTimeToLive: json.field("lease", always: try Etcdserverpb.LeaseTimeToLiveRequest(decoding: span).id)
        case .memberAdd: json.field("peer_urls", list: try Etcdserverpb.MemberAddRequest(decoding: span).peerURLs)
        case .memberRemove: json.field("member", always: MemberID(try Etcdserverpb.MemberRemoveRequest(decoding: span).id).hex)
        case .memberUpdate:
            let request = try Etcdserverpb.MemberUpdateRequest(decoding: span)
            json.field("member", always: MemberID(request.id).hex)
            json.field("peer_urls", list: request.peerURLs)
        case .memberPromote: json.field("member", always: MemberID(try Etcdserverpb.MemberPromoteRequest(decoding: span).id).hex)
        case .siteState, .siteMove, .siteTakeOver, .siteLost, .siteRejoin, .siteKeep:
            let request: Sitepb.SiteRequest = try Sitepb.SiteRequest(decoding: span)
            json.field("login", string: request.user)
            json.field("site", string: request.site)
            json.field("dry_run", bool: request.dryRun)
        case .v2, .v2Watch: try keysV2(record, &json)
        case .moveLeader: json.field("member", always: MemberID(try Etcdserverpb.MoveLeaderRequest(decoding: span).targetID).hex)
        default: try usersAndRoles(record.method, span, &json)
        }
        return true
    }

    private static func usersAndRoles(_ method: RequestMethod, _ span: RawSpan, _ json: inout JSONWriter) throws(WireError) {
        var (user, role) = ("", "")
        switch method {
        case .authenticate: user = try Etcdserverpb.AuthenticateRequest(decoding: span).name
        case .userAdd: user = try Etcdserverpb.AuthUserAddRequest(decoding: span).name
        case .userGet: user = try Etcdserverpb.AuthUserGetRequest(decoding: span).name
        case .userDelete: user = try Etcdserverpb.AuthUserDeleteRequest(decoding: span).name
        case .userChangePassword: user = try Etcdserverpb.AuthUserChangePasswordRequest(decoding: span).name
        case .userGrantRole:
            let request = try Etcdserverpb.AuthUserGrantRoleRequest(decoding: span)
            (user, role) = (request.user, request.role)
        case .userRevokeRole:
            let request = try Etcdserverpb.AuthUserRevokeRoleRequest(decoding: span)
            (user, role) = (request.name, request.role)
        case .roleAdd: role = try Etcdserverpb.AuthRoleAddRequest(decoding: span).name
        case .roleGet: role = try Etcdserverpb.AuthRoleGetRequest(decoding: span).role
        case .roleDelete: role = try Etcdserverpb.AuthRoleDeleteRequest(decoding: span).role
        case .roleGrantPermission:
            let request = try Etcdserverpb.AuthRoleGrantPermissionRequest(decoding: span)
            role = request.name
            if let permission = request.perm {
                list(&json) { json in
                    key("permit \(permission.permType.description.lowercased())", Bytes(permission.key).span, Bytes(permission.rangeEnd).span, &json)
                }
            }
        case .roleRevokePermission:
            let request = try Etcdserverpb.AuthRoleRevokePermissionRequest(decoding: span)
            role = request.role
            list(&json) { json in key("forbid", Bytes(request.key).span, Bytes(request.rangeEnd).span, &json) }
        default: return
        }
        json.field("target_user", string: user)
        json.field("role", string: role)
    }

    // MARK: Keys

    private static func keys(_ method: RequestMethod, _ span: RawSpan, _ json: inout JSONWriter) throws(WireError) {
        switch method {
        case .range:
            let range = try Etcdserverpb.RangeRequest.View(decoding: span)
            list(&json) { json in key("read", span.subscripted(range.key), span.subscripted(range.rangeEnd), &json) }
        case .put:
            let put = try Etcdserverpb.PutRequest.View(decoding: span)
            list(&json) { json in key("write", span.subscripted(put.key), RawSpan(), &json) }
            json.field("lease", int64: put.lease)
        case .deleteRange:
            let delete = try Etcdserverpb.DeleteRangeRequest.View(decoding: span)
            list(&json) { json in key("delete", span.subscripted(delete.key), span.subscripted(delete.rangeEnd), &json) }
        default:
            var plan = TxnPlan()
            guard try plan.decodeUnlessHuge(span) else { return json.field("keys_in_all", always: Int64(try TxnShape(span).itemCount)) }
            let (compares, operations) = (plan.compares, plan.operations)
            list(&json) { json in
                for compare in compares.prefix(keysMax) {
                    key("compare", span.subscripted(compare.key), span.subscripted(compare.rangeEnd), &json)
                }
                for operation in operations.prefix(max(0, keysMax - compares.count)) {
                    switch operation {
                    case .range(let range): key("read", span.subscripted(range.key), span.subscripted(range.rangeEnd), &json)
                    case .put(let put): key("write", span.subscripted(put.key), RawSpan(), &json)
                    case .deleteRange(let delete): key("delete", span.subscripted(delete.key), span.subscripted(delete.rangeEnd), &json)
                    case .txn, .none: break
                    }
                }
            }
            let count = compares.count + operations.count
            if count > keysMax { json.field("keys_in_all", always: Int64(count)) }
        }
    }

    /// Users and roles of the v2 API are keys too, under `/2`; clients' own are under `/1`, which they do not see.
    private static func keysV2(_ record: AuditRecord, _ json: inout JSONWriter) throws(WireError) {
        let request = try Etcdserverpb.Request(decoding: record.request.span)
        let use =
            switch request.method {
            case "DELETE": "delete"
            case "PUT", "POST": "write"
            default: record.method == .v2Watch ? "watch" : "read"
            }
        json.field("method", always: request.method)
        let path = request.path.hasPrefix("/1/") ? String(request.path.dropFirst(2)) : request.path == "/1" ? "/" : request.path
        list(&json) { json in key(use, Bytes(path).span, RawSpan(), &json) }
        json.field("recursive", bool: request.recursive)
    }

    private static func list(_ json: inout JSONWriter, _ body: (inout JSONWriter) -> Void) {
        json.name("keys")
        json.openList()
        body(&json)
        json.closeList()
    }

    private static func key(_ use: String, _ key: RawSpan, _ rangeEnd: RawSpan, _ json: inout JSONWriter) {
        json.open()
        json.field("use", always: use)
        text("key", key.array, &json)
        if !rangeEnd.isEmpty { text("range_end", rangeEnd.array, &json) }
        json.close()
    }

    /// Keys are bytes. Those that are no text are written in base64, under another name.
    private static func text(_ name: String, _ bytes: [UInt8], _ json: inout JSONWriter) {
        if let text = String(validating: bytes, as: UTF8.self) {
            json.field(name, always: text)
        } else {
            json.field(name + "_base64", always: bytes)
        }
    }
}
