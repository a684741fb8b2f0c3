import EtcdBase
import EtcdWire
import Membership
import Storage

/// What a database holds besides keys (formats.md §4.2), and how it stands to its log.
extension StoredKeys {
    package var byteCount: Int { stored.byteCount }
    /// False for a snapshot, and for the database of a Go member.
    package var isLMDB: Bool { stored.isLMDB }
    package var hasDigest: Bool { stored.hasDigest }

    package func users() throws(ToolError) -> [Authpb.User] { try rows(.authUsers) { try Authpb.User(decoding: $1) } }
    package func roles() throws(ToolError) -> [Authpb.Role] { try rows(.authRoles) { try Authpb.Role(decoding: $1) } }
    package func leases() throws(ToolError) -> [Leasepb.Lease] { try rows(.lease) { try Leasepb.Lease(decoding: $1) } }
    package func alarms() throws(ToolError) -> [Etcdserverpb.AlarmMember] { try rows(.alarm) { key, _ in try .init(decoding: key) } }
    package func members() throws(ToolError) -> [MemberRecord] { try rows(.members) { MemberRecord(try MemberDescription(json: $1)) } }

    /// As in the response to MemberList.
    package func listedMembers() throws(ToolError) -> [Etcdserverpb.Member] { try members().map(\.listed) }

    package func memberIDs() throws(ToolError) -> [MemberID] { try members().map(\.id) }

    package func removedMembers() throws(ToolError) -> [MemberID] {
        try rows(.membersRemoved) { key, _ in UInt64(String(decoding: key.array, as: UTF8.self), radix: 16).map { MemberID($0) } }
    }

    package func isAuthEnabled() throws(ToolError) -> Bool { try setting(.auth, "authEnabled") == [1] }
    package func clusterVersion() throws(ToolError) -> [UInt8]? { try setting(.cluster, "clusterVersion") }

    private func setting(_ bucket: Bucket, _ name: String) throws(ToolError) -> [UInt8]? {
        try rows(bucket) { key, value in key.array == Array(name.utf8) ? value.array : nil }.first
    }

    private func rows<Item>(_ bucket: Bucket, _ decode: (RawSpan, RawSpan) throws -> Item?) throws(ToolError) -> [Item] {
        var items: [Item] = []
        try read(bucket) { key, value, place in
            do { if let item = try decode(key, value) { items.append(item) } } catch {
                throw ToolError("\(files.path) is damaged: the row at byte \(place), in bucket \(bucket.name): \(error)")
            }
        }
        return items
    }

    /// Calls `body` with each lease and its keys, both ascending. The row is nil if keys name a lease that does not exist.
    package func forEachLease(keysMax: Int, _ body: (_ id: Int64, Leasepb.Lease?, _ count: Int, _ keys: [[UInt8]]) -> Void) throws(ToolError) {
        var catalog = KeyCatalog()
        var leaseOfKey: [Int64] = reservedForKeys()
        try scan(KeySelection(prefix: []), through: 0) { key, change, _ in
            let number = catalog.number(of: key)
            if number == leaseOfKey.count { leaseOfKey.append(change.lease) } else { leaseOfKey[number] = change.lease }
        }
        catalog.seal()
        // The sort is stable.
        var attached = catalog.sorted(where: { leaseOfKey[$0] != 0 }).sorted { leaseOfKey[Int($0)] < leaseOfKey[Int($1)] }[...]
        var rows = try leases().sorted { $0.id < $1.id }[...]
        while !rows.isEmpty || !attached.isEmpty {
            let id = min(rows.first?.id ?? .max, attached.first.map { leaseOfKey[Int($0)] } ?? .max)
            let keys = attached.prefix { leaseOfKey[Int($0)] == id }
            attached = attached.dropFirst(keys.count)
            body(id, rows.first?.id == id ? rows.removeFirst() : nil, keys.count, keys.prefix(keysMax).map { catalog.key(Int($0)).array })
        }
    }

    /// Why the keys may be older than what the member has acknowledged; nil for a snapshot, and if they are not.
    package var staleness: String? { findings.lack }
}

extension MemberRecord {
    /// The fields that upstream etcd has too, as the client API lists them.
    package var listed: Etcdserverpb.Member {
        .with { ($0.id, $0.name, $0.isLearner, $0.peerURLs, $0.clientURLs) = (id.rawValue, name, isLearner, peerURLs, clientURLs) }
    }
}
