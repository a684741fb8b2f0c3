import Auth
import EtcdBase
import EtcdWire
import StateMachine
import StoreV2

/// Who may do what by the v2 API (v2.md §7).
///
/// Users and roles are read from the tree for each request, so that a change holds from the next request on. Keys are under `/1`; all else
/// belongs to those who have the role root.
extension V2Store {
    enum V2Access {
        case allowed
        case refused(String)
        /// Decided when the password has been compared with the hash, which was stored at `index`.
        case open(password: [UInt8], hash: [UInt8], index: UInt64)
    }

    static let refusalV2: String = "Insufficient credentials"
    private static let closedV2: String =
        "the v2 API is closed since authentication was enabled for v3: start the members with --enable-v2 to open it, then enable v2 "
        + "authentication (PUT /v2/auth/enable)"

    var isV2LoginRequired: Bool { file(V2Path("/2/enabled"))?.value == Array("true".utf8) }

    /// `auth` has the users of v3. `demandsLogin`: the member has a root password. `isOpen`: it has `--enable-v2`.
    func accessV2(
        _ request: Request, _ batch: RequestBatch, _ provedAt: UInt64?, _ auth: AuthStore, demandsLogin: Bool, isOpen: Bool
    ) throws(CallError) -> V2Access {
        let isRequired = isV2LoginRequired
        guard isRequired || auth.isEnabled || demandsLogin else { return .allowed }
        let message: V2Request
        do throws(WireError) { message = try V2Request(decoding: batch.block.span.subscripted(request.range)) } catch { throw .malformed(error) }
        let path = V2Path(message.path)
        if message.method == .get, path == V2Path("/2/enabled") { return .allowed }
        let caller = batch.caller(of: request)
        if !isRequired, demandsLogin { return Self.accessAsRootOfV3(caller, batch.block, provedAt, auth) }
        guard isRequired else { return isOpen ? .allowed : .refused(Self.closedV2) }
        if isGuestV2(caller, batch.block) { return mayAsGuest(message, path, demandsLogin: demandsLogin) }
        if !caller.token.isEmpty {
            guard let login = BasicLogin(batch.block.span.subscripted(caller.token)), let (user, index) = userV2(login.name) else {
                return .refused(Self.refusalV2)
            }
            guard provedAt == index else {
                let password = Array(login.password.prefix(PasswordHash.passwordBytesMax))
                return .open(password: password, hash: Array(user.password.utf8), index: index)
            }
            return may(user.roles ?? [], message, path)
        }
        let name = Bytes(batch.block, caller.certificateName).string
        if !name.isEmpty, let (user, _) = userV2(name) { return may(user.roles ?? [], message, path) }
        return mayAsGuest(message, path, demandsLogin: demandsLogin)
    }

    private func mayAsGuest(_ message: V2Request, _ path: V2Path, demandsLogin: Bool) -> V2Access {
        demandsLogin ? .refused(Self.refusalV2) : may([RoleRecord.guest.name], message, path)
    }

    /// With a root password, and while the v2 API has no users of its own, it is open to root alone.
    private static func accessAsRootOfV3(_ caller: Caller, _ block: ByteBlock, _ provedAt: UInt64?, _ auth: AuthStore) -> V2Access {
        guard let login = BasicLogin(block.span.subscripted(caller.token)), login.name == "root",
            let hash = try? auth.passwordHash(ofUser: Array(login.name.utf8))
        else { return .refused(Self.refusalV2) }
        guard provedAt != auth.revision else { return .allowed }
        return .open(password: Array(login.password.prefix(PasswordHash.passwordBytesMax)), hash: hash, index: auth.revision)
    }

    private func may(_ roles: [String], _ message: V2Request, _ path: V2Path) -> V2Access {
        let isRoot = roles.contains(RoleRecord.root.name)
        guard let key = Self.key(path) else { return isRoot ? .allowed : .refused(Self.refusalV2) }
        let isWrite = message.method != .get && message.method != .head
        let isAllowed =
            isRoot
            || roles.contains { name in
                guard let record = recordV2("roles", name), let role = try? RoleRecord(json: Bytes(record.value).span) else { return false }
                if role.allows(key, isWrite: isWrite, isRecursive: message.isRecursive) { return true }
                // A key in the order of creation lies below the path.
                return message.method == .post && role.allows(key + "/", isWrite: true, isRecursive: false)
            }
        return isAllowed ? .allowed : .refused(Self.refusalV2)
    }

    /// The key as clients name it; nil for what is no key of theirs.
    static func key(_ path: V2Path) -> String? {
        guard !path.text.elementsEqual("/1".utf8) else { return "/" }
        return path.text.starts(with: "/1/".utf8) ? String(decoding: path.text.dropFirst(2), as: UTF8.self) : nil
    }

    private func userV2(_ name: String) -> (UserRecord, index: UInt64)? {
        guard let record = recordV2("users", name), let user = try? UserRecord(json: Bytes(record.value).span) else { return nil }
        return (user.withRootRole(), record.modifiedIndex)
    }

    /// A name that is a path could lead to a record that anybody has written among the keys.
    private func recordV2(_ kind: String, _ name: String) -> (value: [UInt8], modifiedIndex: UInt64)? {
        guard !name.isEmpty, name != ".", name != "..", !name.utf8.contains(UInt8(ascii: "/")) else { return nil }
        return file(V2Path("/2/\(kind)/\(name)"))
    }

    private func isGuestV2(_ caller: Caller, _ block: ByteBlock) -> Bool {
        caller.token.count == BasicLogin.guest.utf8.count && block.span.subscripted(caller.token).array.elementsEqual(BasicLogin.guest.utf8)
    }

    /// For the audit log: whom the client says to be, where it has to prove that.
    func nameV2(_ caller: Caller, _ block: ByteBlock, demandsLogin: Bool) -> Bytes {
        guard !isGuestV2(caller, block) else { return Bytes() }
        guard isV2LoginRequired || demandsLogin, let login = BasicLogin(block.span.subscripted(caller.token)) else {
            return Bytes(block, caller.certificateName)
        }
        return Bytes(login.name)
    }
}
