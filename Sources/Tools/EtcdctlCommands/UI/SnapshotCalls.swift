import APIV2
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import KeyTools
import MVCC
import Offline
import Service
import StoreV2

/// Answers the console's reads from a snapshot or a stopped member's database. Whoever can read the file needs no login, and no time passes in it.
///
/// All but the values is read at the start, so that damage shows there. Loop's thread.
final class SnapshotCalls: GRPCService, HTTPService {
    unowned var server: HTTPServer!
    private let table = ServiceTable()
    private let keys: SnapshotKeys
    private let leases: [Leasepb.Lease]
    /// The positions of the keys of each lease.
    private var attached: [Int64: [Int]] = [:]
    private let users: [Authpb.User]
    private let roles: [Authpb.Role]
    private let isAuthEnabled: Bool
    private let members: [Etcdserverpb.Member]
    private var header = Etcdserverpb.ResponseHeader()
    private var status = Etcdserverpb.StatusResponse()
    private var v2: V2Store

    var hasV2: Bool { v2.hasClientData }

    init(_ file: StoredKeys) throws(ToolError) {
        let index = try IndexedKeys(file)
        keys = SnapshotKeys(index: index)
        (leases, users, roles, isAuthEnabled) = (try file.leases(), try file.users(), try file.roles(), try file.isAuthEnabled())
        members = try file.listedMembers()
        v2 = try file.v2Store()
        for position in index.positions(of: KeySelection(prefix: [])) {
            if let lease = index.change(at: position, revision: file.revision)?.lease, lease != 0 { attached[lease, default: []].append(position) }
        }
        (header.revision, header.raftTerm) = (file.revision, file.appliedTerm.rawValue)
        (status.header, status.dbSize, status.raftTerm) = (header, Int64(file.byteCount), header.raftTerm)
        (status.raftIndex, status.raftAppliedIndex) = (file.appliedIndex.rawValue, file.appliedIndex.rawValue)
        status.version = String(decoding: try file.clusterVersion() ?? [], as: UTF8.self)
        for alarm in try file.alarms() {
            status.errors.append("memberID:\(alarm.memberID) alarm:\(alarm.alarm == .nospace ? "NOSPACE" : "CORRUPT") ")
        }
    }

    // MARK: Calls

    func route(_ path: RawSpan) -> GRPCRoute { table.route(path) }
    func hasService(_ name: RawSpan) -> Bool { table.hasService(name) }

    func unary(_ stream: StreamHandle, method: UInt8, message: RawSpan, _ metadata: borrowing CallMetadata) {
        do { server.respond(stream, message: try answer(GRPCMethod(rawValue: method), Bytes(copying: message))) } catch {
            let failure = ClientError(any: error)
            server.fail(stream, code: failure.code, message: failure.message)
        }
    }

    func streamOpened(_ stream: StreamHandle, method: UInt8, _ metadata: borrowing CallMetadata) {
        server.fail(stream, code: GRPCCode.unimplemented, message: Self.needsCluster)
    }

    func streamMessage(_ stream: StreamHandle, message: RawSpan) {}
    func streamHalfClosed(_ stream: StreamHandle) {}
    func streamClosed(_ stream: StreamHandle) {}
    func streamWritable(_ stream: StreamHandle) {}

    private static let needsCluster = "this call needs a running cluster, and the console shows a file"

    private func answer(_ method: GRPCMethod?, _ message: Bytes) throws -> Bytes {
        switch method {
        case .range:
            var response = try keys.range(.init(decoding: message))
            response.header = header
            return response.encoded()
        case .children:
            var response = try keys.children(.init(decoding: message))
            response.header = header
            return response.encoded()
        case .search:
            var response = try keys.search(.init(decoding: message))
            response.header = header
            return response.encoded()
        case .leaseLeases:
            return Etcdserverpb.LeaseLeasesResponse.with { ($0.header, $0.leases) = (header, leases.map { lease in .with { $0.id = lease.id } }) }
                .encoded()
        case .leaseTimeToLive: return timeToLive(try .init(decoding: message)).encoded()
        case .status: return status.encoded()
        case .memberList: return Etcdserverpb.MemberListResponse.with { ($0.header, $0.members) = (header, members) }.encoded()
        case .authStatus: return Etcdserverpb.AuthStatusResponse.with { ($0.header, $0.enabled) = (header, isAuthEnabled) }.encoded()
        case .userList:
            let names = users.map { String(decoding: $0.name, as: UTF8.self) }
            return Etcdserverpb.AuthUserListResponse.with { ($0.header, $0.users) = (header, names) }.encoded()
        case .roleList:
            let names = roles.map { String(decoding: $0.name, as: UTF8.self) }
            return Etcdserverpb.AuthRoleListResponse.with { ($0.header, $0.roles) = (header, names) }.encoded()
        case .userGet:
            let name = Array(try Etcdserverpb.AuthUserGetRequest(decoding: message).name.utf8)
            guard let user = users.first(where: { $0.name == name }) else { throw ClientError(.userNotFound) }
            return Etcdserverpb.AuthUserGetResponse.with { ($0.header, $0.roles) = (header, user.roles) }.encoded()
        case .roleGet:
            let name = try Etcdserverpb.AuthRoleGetRequest(decoding: message).role
            guard let role = roles.first(where: { $0.name == Array(name.utf8) }) else { throw ClientError(.roleNotFound) }
            // The role root permits everything, whatever its row says.
            let permissions: [Authpb.Permission] = name == "root" ? [.with { ($0.permType, $0.rangeEnd) = (.readwrite, [0]) }] : role.keyPermission
            return Etcdserverpb.AuthRoleGetResponse.with { ($0.header, $0.perm) = (header, permissions) }.encoded()
        default: throw ClientError(code: GRPCCode.unimplemented, message: Self.needsCluster)
        }
    }

    /// The time is that with which a member would start: of the last checkpoint, or else all of it.
    private func timeToLive(_ request: Etcdserverpb.LeaseTimeToLiveRequest) -> Etcdserverpb.LeaseTimeToLiveResponse {
        var response = Etcdserverpb.LeaseTimeToLiveResponse()
        (response.header, response.id, response.ttl) = (header, request.id, -1)
        guard let lease = leases.first(where: { $0.id == request.id }) else { return response }
        (response.ttl, response.grantedTTL) = (lease.remainingTTL > 0 ? lease.remainingTTL : lease.ttl, lease.ttl)
        if request.keys { response.keys = attached[lease.id, default: []].map(keys.index.key) }
        return response
    }

    // MARK: The v2 keys

    func request(_ stream: StreamHandle, _ request: HTTPRequest) {
        let answer = listing(request)
        server.respond(stream, status: answer.status, headers: answer.headers, body: answer.body)
    }

    func requestClosed(_ stream: StreamHandle) {}
    func responseWritable(_ stream: StreamHandle) {}

    private func listing(_ request: HTTPRequest) -> PlainAnswer {
        let path: RequestPath
        do throws(RequestPath.Refusal) { path = try RequestPath(request.target) } catch { return error.answer }
        let (root, now) = (Array(KeysRequest.root.utf8), Clock.wallNanoseconds)
        var body = ByteBuffer()
        var status = 200
        do throws(V2Error) {
            let wanted = try KeysRequest(request, key: path.remainder(after: "/v2/keys") ?? "", now: now).message
            guard !wanted.wait else { throw V2Error(.invalidField, Self.needsCluster) }
            try v2.get(V2Path(wanted.path), isRecursive: wanted.recursive, isSorted: wanted.sorted, now: now, without: root, into: &body)
        } catch {
            status = Int(error.httpStatus)
            error.write(into: &body, without: root)
        }
        return PlainAnswer(
            status: status, headers: [("Content-Type", "application/json"), ("X-Etcd-Index", "\(v2.index)")], body: Bytes(body.freeze()))
    }
}

extension ClientError {
    /// What a caller is told of a failure in this process.
    init(any error: any Error) {
        switch error {
        case let error as ClientError: self = error
        case let refusal as UsageRefusal: self.init(code: GRPCCode.invalidArgument, message: "etcdserver: " + refusal.text)
        default: self.init(code: error is ToolError ? GRPCCode.dataLoss : GRPCCode.internal, message: "\(error)")
        }
    }
}
