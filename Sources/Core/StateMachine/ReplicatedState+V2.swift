import EtcdBase
import EtcdWire
import MVCC
import Membership
import Storage
import StoreV2

/// Requests of the v2 store, and the members' place in it. Up to 3.5 a cluster keeps its members in this store, and every change of them has
/// an index there. So all of them are applied here too, or the indexes that clients see would differ between members.
extension ReplicatedState {
    package struct AppliedV2 {
        package var event: V2Event?
        package var error: V2Error?
        package var notices: AppliedRequest.Notices = []
    }

    /// Applies a request that stands in the log without an InternalRaftRequest around it (formats.md §2.7): attributes, the cluster's version and
    /// all v2 requests of releases up to 3.5.
    ///
    /// `unixTime`, in nanoseconds since 1970, is used for the seconds that the answer shows, and changes nothing.
    package mutating func apply(_ request: V2Request, unixTime: Int64) -> AppliedV2 {
        assert(notices.isEmpty)
        if let version = request.clusterVersion {
            setClusterVersion(version)
            return AppliedV2(notices: takeNotices())
        }
        if let (id, attributes) = request.memberAttributes {
            setAttributes(of: id, name: attributes.name, clientURLs: attributes.clientURLs, endsOnV2: false)
            return AppliedV2(notices: takeNotices())
        }
        var applied = AppliedV2()
        #if PLANTED_BUGS
            var request = request
            if PlantedBug.isActive(.expireV2ByLocalClock), request.method == .sync { request.time = unixTime }
        #endif
        agreeOnV2Index(request)
        do throws(V2Error) {
            applied.event = try v2.apply(request, renewsDirectories: renewsV2Directories, now: unixTime)
        } catch {
            applied.error = error
        }
        if let event = applied.event, Self.mayRevokeV2Access(event, in: v2) { v2.dismissWatchers() }
        // Rows end the checkpoint. A Go member cannot replay this entry, even if it has failed.
        if configuration.keepsBbolt, renewsV2Directories { v2.beginStoring() }
        keepV2()
        return applied
    }

    /// A v2 watch is checked only when it begins. After such a change of users or roles, its client has to ask again.
    private static func mayRevokeV2Access(_ event: V2Event, in v2: borrowing V2Store) -> Bool {
        guard event.node.key.starts(with: "/2/".utf8), event.action != .get else { return false }
        let enabled = V2Path("/2/enabled")
        return v2.file(enabled)?.value == Array("true".utf8) && (!event.isCreation || event.node.key.elementsEqual(enabled.text))
    }

    /// No member of 3.5 can be in a cluster of 3.6, and later Go members have no v2 API. The tree has the version as of the present entry, also
    /// in a replay.
    package var renewsV2Directories: Bool { (v2.clusterVersion ?? membership.version).map { $0 >= Version(3, 6) } ?? false }

    /// Go members of 3.6 do not keep the index of the v2 store, and each of their `.snap` files has another. Members that start from these would
    /// give the same key different names and indexes. So the first key of a client gets the index of its log entry.
    private mutating func agreeOnV2Index(_ request: V2Request) {
        guard request.method == .put || request.method == .post, !v2.hasClientData, renewsV2Directories else { return }
        v2.raiseIndex(to: applied.rawValue)
    }

    /// Writes the changes of the v2 store. Until a client has used the API there are no rows: the log and the `.snap` file suffice.
    package mutating func keepV2() {
        if !v2.isStored {
            guard v2.hasClientData else { return }
            v2.beginStoring()
        }
        v2.storeChanges(in: &store.backend)
    }

    /// Whether an entry that the database has already must still be applied to the v2 store, because that one is of the `.snap` file.
    ///
    /// Such an entry changes nothing else.
    package mutating func replayV2(_ data: RawSpan, unixTime: Int64) {
        assert(replaysV2)
        guard let request = CommittedRequest(decoding: data) else {
            guard let request = try? V2Request(decoding: data) else { return }
            return replay(request, unixTime)
        }
        let body = data.subscripted(request.body)
        switch request.kind {
        case .v2: if let request = try? V2Request(decoding: body) { replay(request, unixTime) }
        case .clusterVersionSet:
            guard let request = try? Membershippb.ClusterVersionSetRequest(decoding: body), let version = Version(request.ver) else { return }
            v2.setClusterVersion(version)
        case .clusterMemberAttrSet:
            guard let request = try? Membershippb.ClusterMemberAttrSetRequest(decoding: body), let attributes = request.memberAttributes else {
                return
            }
            v2.setAttributes(of: MemberID(request.memberID), name: attributes.name, clientURLs: attributes.clientURLs)
        default: return
        }
    }

    private mutating func replay(_ request: V2Request, _ unixTime: Int64) {
        if let version = request.clusterVersion { return v2.setClusterVersion(version) }
        if let (id, attributes) = request.memberAttributes {
            return v2.setAttributes(of: id, name: attributes.name, clientURLs: attributes.clientURLs)
        }
        agreeOnV2Index(request)
        _ = try? v2.apply(request, renewsDirectories: renewsV2Directories, now: unixTime)
    }

    /// The text for a `.snap` file or for a snapshot message. From 3.6 on a Go member refuses one that has keys of clients. Ours read those
    /// from the database in any case, so that they are also left out where the text would take long to write.
    package func v2Snapshot(bytesMax: Int) -> (bytes: Bytes, hasKeys: Bool) {
        var out = ByteBuffer()
        let hasKeys = isV2TextNeeded && v2.snapshotBytes <= bytesMax && v2.writeSnapshot(bytesMax: bytesMax, into: &out)
        if !hasKeys {
            out.removeAll()
            v2.writeSnapshot(withKeys: false, into: &out)
        }
        return (Bytes(out.freeze()), hasKeys)
    }

    /// A Go member of 3.5 may be in the cluster, which has the v2 keys from nowhere else.
    package var isV2TextNeeded: Bool { membership.version.map { $0 < Version(3, 6) } ?? true }
}

extension V2Request {
    /// Only a plain PUT means the cluster: with a condition it is a change of the key alone, as in etcd.
    private var isPlainPut: Bool { method == .put && previousExists == nil && previousIndex == 0 && previousValue.isEmpty }

    /// Nil if the request does not set it.
    package var clusterVersion: Version? {
        isPlainPut && path == Array("/0/version".utf8) ? Version(String(decoding: value, as: UTF8.self)) : nil
    }

    /// Nil if the request is not about a member's name and client URLs.
    package var memberAttributes: (MemberID, MemberDescription)? {
        guard isPlainPut, let id = MemberRecord.id(attributesPath: String(decoding: path, as: UTF8.self)),
            let attributes = try? MemberDescription(json: value.rawSpan)
        else { return nil }
        return (id, attributes)
    }
}

/// The members in the v2 store (formats.md §8). Each call has as many indexes as in etcd.
extension V2Store {
    private static func path(_ id: MemberID, _ part: String = "") -> V2Path { V2Path("/0/members/\(id.hex)\(part)") }

    /// `member` is as the change has made it; nil if it was removed.
    package mutating func note(_ change: LoggedChange, _ member: MemberRecord?) {
        let id = change.member
        guard let member else {
            _ = try? delete(Self.path(id), isDirectory: true, isRecursive: true, now: 0)
            _ = try? create(V2Path("/0/removed_members/\(id.hex)"), [], now: 0)
            return
        }
        let path = Self.path(id, "/raftAttributes")
        guard exists(path) else { return add(member) }
        _ = try? update(path, Array(member.raftAttributesJSON.utf8), now: 0)
    }

    private mutating func add(_ member: MemberRecord) {
        _ = try? create(Self.path(member.id, "/raftAttributes"), Array(member.raftAttributesJSON.utf8), now: 0)
    }

    /// The keys of clients go into a new cluster.
    package mutating func found(_ members: [MemberRecord]) {
        for path in ["/0/members", "/0/removed_members", "/0/version"].map({ V2Path($0) }) where exists(path) {
            _ = try? delete(path, isDirectory: true, isRecursive: true, now: 0)
        }
        for member in members { add(member) }
    }

    mutating func setAttributes(of id: MemberID, name: String, clientURLs: [String]) {
        guard exists(Self.path(id)) else { return }
        var member = MemberRecord(id: id, name: name, peerURLs: [])
        member.clientURLs = clientURLs
        _ = try? set(Self.path(id, "/attributes"), Array(member.attributesJSON.utf8), now: 0)
    }

    /// The members as the database has them, where no text tells.
    package mutating func describe(_ membership: Membership) {
        for member in membership.sorted {
            add(member)
            if !member.name.isEmpty { setAttributes(of: member.id, name: member.name, clientURLs: member.clientURLs) }
        }
        for id in membership.removed.ordered() { _ = try? create(V2Path("/0/removed_members/\(id.hex)"), [], now: 0) }
        if let version = membership.version { setClusterVersion(version) }
    }

    fileprivate var clusterVersion: Version? {
        file(Self.versionPath).flatMap { Version(String(decoding: $0.value, as: UTF8.self)) }
    }

    private static let versionPath = V2Path("/0/version")

    mutating func setClusterVersion(_ version: Version) {
        _ = try? set(Self.versionPath, Array(version.description.utf8), now: 0)
    }
}
