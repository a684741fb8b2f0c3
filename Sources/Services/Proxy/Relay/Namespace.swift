import EtcdBase
import EtcdClientCore
import EtcdWire

/// `--namespace`: clients see only the keys that begin with its prefix, and without the prefix.
///
/// Translates keys, ranges and whole encoded messages in both directions. Users' permissions are about the whole keys.
struct Namespace: Sendable {
    let prefix: [UInt8]
    /// The first key behind the namespace, as the end of a range.
    let end: [UInt8]

    init(_ prefix: String) {
        self.prefix = Array(prefix.utf8)
        end = RawKeyRange.end(ofPrefix: self.prefix)
    }

    // MARK: Keys

    func inside(_ key: RawSpan) -> [UInt8] { prefix + key.array }

    /// The end of a range. An empty one makes no range, and a single zero byte means all keys from the beginning on.
    func inside(end: RawSpan) -> [UInt8] {
        if end.isEmpty { return [] }
        return end.byteCount == 1 && end.byte(at: 0) == 0 ? self.end : inside(end)
    }

    func contains(_ key: RawSpan) -> Bool { key.byteCount >= prefix.count && prefix.equals(key._extracting(unchecked: 0, count: prefix.count)) }

    // MARK: Calls

    static let refusalText: String = "this proxy serves only a namespace"

    /// False for a call that would read or change what lies outside. Clients may see the cluster's state and their own permissions.
    static func allows(_ method: GRPCMethod, _ message: RawSpan) -> Bool {
        switch method {
        case .range, .put, .deleteRange, .txn, .rangeStream, .watch, .children, .search, .top: true
        case .lock, .unlock, .campaign, .proclaim, .leader, .resign, .observe: true
        // `RevocationCheck` limits the revocation.
        case .leaseGrant, .leaseRevoke, .leaseTimeToLive, .leaseKeepAlive: true
        case .status, .memberList, .siteState, .healthCheck, .healthList, .healthWatch: true
        case .authStatus, .authenticate, .userGet, .roleGet, .roleList: true
        case .alarm: method.isRead(message)
        case .snapshot, .hash, .hashKV, .compact, .leaseLeases, .defragment, .moveLeader, .downgrade: false
        case .memberAdd, .memberRemove, .memberUpdate, .memberPromote, .siteMove, .siteTakeOver, .siteLost, .siteRejoin, .siteKeep: false
        case .authEnable, .authDisable, .userAdd, .userList, .userDelete, .userChangePassword, .userGrantRole, .userRevokeRole: false
        case .roleAdd, .roleDelete, .roleGrantPermission, .roleRevokePermission: false
        }
    }

    // MARK: Messages

    enum Direction { case request, response }

    /// The message as the other side has to get it.
    func translated(_ message: RawSpan, as kind: KeyedMessage, _ direction: Direction) throws(WireError) -> Bytes {
        var out = ByteBuffer(capacity: message.byteCount + prefix.count + 16)
        var cursor = try FieldCursor(message)
        try translate(&cursor, message, kind, direction, into: &out)
        return Bytes(out.freeze())
    }

    private func translate(
        _ cursor: inout FieldCursor, _ message: RawSpan, _ kind: KeyedMessage, _ direction: Direction, into out: inout ByteBuffer
    ) throws(WireError) {
        var hasKey = false
        while !cursor.isAtEnd {
            let start = cursor.position
            let tag = try cursor.tag(message)
            let field = kind.field(tag.number)
            if case .other = field {
                try cursor.skip(message, tag)
                out.append(message._extracting(unchecked: start, count: cursor.position - start))
                continue
            }
            let range = try cursor.range(message, tag)
            let value = message.subscripted(range)
            switch field {
            case .key where direction == .request:
                // An empty key stays empty, so that the member refuses it.
                guard !value.isEmpty || kind.missingKey != nil else { continue }
                hasKey = true
                out.field(tag.rawValue, always: value.isEmpty ? prefix + (kind.missingKey ?? []) : inside(value))
            case .end where direction == .request: out.field(tag.rawValue, always: inside(end: value))
            case .key, .end, .attachedKey:
                let isInside = contains(value)
                // Only what lists the keys of a lease can name others.
                if case .attachedKey = field, !isInside { continue }
                let skipped = isInside ? prefix.count : 0
                out.field(tag.rawValue, always: value._extracting(unchecked: skipped, count: value.byteCount - skipped))
            case .message(let inner):
                out.append(varint: UInt64(tag.rawValue))
                let lengthAt = out.count
                var nested = try cursor.nested(range)
                try translate(&nested, message, inner, direction, into: &out)
                out.insert(varint: UInt64(out.count - lengthAt), at: lengthAt)
            case .other: break
            }
        }
        if direction == .request, !hasKey, let key = kind.missingKey { out.field(1 << 3 | 2, always: prefix + key) }
    }
}
