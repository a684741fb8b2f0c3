import EtcdBase
import EtcdWire
import Replica

/// An administrator turns authentication on during the run and goes on changing permissions, roles and passwords. The plain clients are
/// users then: some have a certificate, the others log in, and now and then with a wrong password. Half of the leases and watch streams are
/// theirs too.
extension Workload {
    typealias Change = Etcdserverpb.InternalRaftRequest

    /// A plain client that is a user.
    struct Session {
        var name: String
        var hasCertificate: Bool
        /// From the last login; nil: it has to log in.
        var login: ClientIdentity?
    }

    private static let roles = ["r0", "r1", "r2"]
    /// Permits what every transaction compares (`drawTxn`).
    private static let commonRole = "common"

    func makeSessions() {
        for place in clients.indices { sessions.append(Session(name: "u\(place % 4)", hasCertificate: dice.happens(1, in: 2))) }
    }

    // MARK: Clients

    /// Who sends this request of a plain client. What only administrators may do comes from one.
    func user(_ place: Int, _ request: OperationRequest) -> ClientIdentity {
        guard !sessions.isEmpty else { return .root }
        switch request {
        case .range, .put, .deleteRange, .txn, .authenticate:
            return sessions[place].login ?? ClientIdentity(name: sessions[place].hasCertificate ? sessions[place].name : "")
        default: return .root
        }
    }

    /// Who holds a lease or watches: an administrator, or as often one of the other users.
    func drawUser() -> ClientIdentity {
        guard !sessions.isEmpty, dice.happens(1, in: 2) else { return .root }
        let session = dice.pick(sessions)
        return session.login ?? ClientIdentity(name: session.name)
    }

    /// Nil if the client needs no login.
    func loginRequest(_ place: Int) -> OperationRequest? {
        guard !sessions.isEmpty, !sessions[place].hasCertificate, sessions[place].login == nil, witness.model.users.isEnabled else { return nil }
        let name = sessions[place].name
        let known = witness.model.users.users[name].map { String(decoding: $0.password, as: UTF8.self) }
        let password = dice.happens(1, in: 10) ? "wrong" : known ?? ""
        return .authenticate(.with { ($0.name, $0.password) = (name, password) })
    }

    func noteLogin(_ place: Int, _ outcome: Outcome) {
        guard !sessions.isEmpty else { return }
        switch outcome {
        case .authenticate(let response): sessions[place].login = ClientIdentity(name: sessions[place].name, token: response.token)
        case .failure(GRPCError.invalidAuthToken.rawValue): sessions[place].login = nil
        default: break
        }
    }

    // MARK: The administrator

    func administratorIsDue(_ now: Instant) {
        abandon(&administrator, now)
        let isReady = witness.model.users.isEnabled
        administrator.due = later(now, mean: isReady ? .seconds(4) : .milliseconds(500))
        guard phase == .running, let slot = pickSlot() else { return }
        administrator = ask(.changeUsers(drawChange(witness.model.users)), slot: slot, owner: .administrator, client: -2, now)
    }

    func administratorAnswered(_ answer: Answer, _ now: Instant) {
        guard finish(&administrator, answer, now) != nil else { return }
        administrator.due = later(now, mean: witness.model.users.isEnabled ? .seconds(4) : .milliseconds(500))
    }

    /// First what is missing, then any change.
    private func drawChange(_ known: UserModel) -> Change {
        guard let root = known.users["root"] else { return addition("root") }
        if !root.roles.contains("root") { return grant("root", to: "root") }
        guard let common = known.roles[Self.commonRole] else { return .with { $0.authRoleAdd = .with { $0.name = Self.commonRole } } }
        if common.keyPermission.isEmpty { return permission(.read, Array("t".utf8), Array("u".utf8) + nextMark(), to: Self.commonRole) }
        for role in Self.roles {
            guard let row = known.roles[role] else { return .with { $0.authRoleAdd = .with { $0.name = role } } }
            if row.keyPermission.isEmpty, !known.isEnabled { return drawPermission(to: role) }
        }
        for name in Set(sessions.map(\.name)).sorted() {
            guard let user = known.users[name] else { return addition(name) }
            if !user.roles.contains(Self.commonRole) { return grant(Self.commonRole, to: name) }
            if user.roles.count == 1, !known.isEnabled { return grant(dice.pick(Self.roles), to: name) }
        }
        return known.isEnabled ? drawLaterChange(known) : .with { $0.authEnable = .init() }
    }

    private func drawLaterChange(_ known: UserModel) -> Change {
        let (name, role) = (dice.pick(sessions).name, dice.pick(Self.roles))
        switch dice.below(20) {
        case 0: return .with { $0.authDisable = .init() }
        case 1, 2: return .with { $0.authUserChangePassword = .with { ($0.name, $0.hashedPassword) = (name, nextPassword()) } }
        case 3...8:
            guard known.users[name]?.roles.contains(role) == true else { return grant(role, to: name) }
            return dice.happens(1, in: 2)
                ? .with { $0.authUserRevokeRole = .with { ($0.name, $0.role) = (name, role) } } : drawPermission(to: role)
        default:
            // Some remain, so that there is always something to revoke and something to refuse.
            let permissions = known.roles[role]?.keyPermission ?? []
            guard !permissions.isEmpty, dice.happens(permissions.count, in: 6) else { return drawPermission(to: role) }
            let revoked = dice.pick(permissions)
            return .with { $0.authRoleRevokePermission = .with { ($0.role, $0.key, $0.rangeEnd) = (role, revoked.key, revoked.rangeEnd) } }
        }
    }

    /// No range is granted twice: there is no key of the name in which it begins or ends.
    private func drawPermission(to role: String) -> Change {
        let kind = dice.pick([Authpb.Permission.Kind.read, .write, .readwrite, .readwrite])
        guard dice.happens(1, in: 2) else { return permission(kind, Array("j".utf8) + nextMark(), [0], to: role) }
        let first = dice.below(mix.keys)
        return permission(kind, key(first), key(dice.within(first...mix.keys - 1)) + [0, 0xFF] + nextMark(), to: role)
    }

    private func permission(_ kind: Authpb.Permission.Kind, _ key: [UInt8], _ end: [UInt8], to role: String) -> Change {
        let permission = Authpb.Permission.with { ($0.permType, $0.key, $0.rangeEnd) = (kind, key, end) }
        return .with { $0.authRoleGrantPermission = .with { ($0.name, $0.perm) = (role, permission) } }
    }

    private func grant(_ role: String, to name: String) -> Change { .with { $0.authUserGrantRole = .with { ($0.user, $0.role) = (name, role) } } }

    private func addition(_ name: String) -> Change { .with { $0.authUserAdd = .with { ($0.name, $0.hashedPassword) = (name, nextPassword()) } } }

    /// In the form in which the log has it.
    private func nextPassword() -> String {
        return Base64.text(nextMark())
    }

    // MARK: Bytes

    /// The call that leads to this entry. A client sends the password, and the log gets its hash.
    func call(for change: Change) -> (method: RequestMethod, bytes: Bytes) {
        if let message = change.authEnable { return (.authEnable, message.encoded()) }
        if let message = change.authDisable { return (.authDisable, message.encoded()) }
        if let message = change.authUserGrantRole { return (.userGrantRole, message.encoded()) }
        if let message = change.authUserRevokeRole { return (.userRevokeRole, message.encoded()) }
        if let message = change.authRoleAdd { return (.roleAdd, message.encoded()) }
        if let message = change.authRoleGrantPermission { return (.roleGrantPermission, message.encoded()) }
        if let message = change.authRoleRevokePermission { return (.roleRevokePermission, message.encoded()) }
        if var message = change.authUserAdd {
            (message.password, message.hashedPassword) = (Self.password(message.hashedPassword), "")
            return (.userAdd, message.encoded())
        }
        guard var message = change.authUserChangePassword else { preconditionFailure("no change of users") }
        (message.password, message.hashedPassword) = (Self.password(message.hashedPassword), "")
        return (.userChangePassword, message.encoded())
    }

    private static func password(_ text: String) -> String { String(decoding: Base64.decode(Array(text.utf8)) ?? [], as: UTF8.self) }
}

extension UserModel {
    static func summary(_ change: Etcdserverpb.InternalRaftRequest) -> String {
        if change.authEnable != nil { return "enable authentication" }
        if change.authDisable != nil { return "disable authentication" }
        if let add = change.authUserAdd { return "add user \(add.name)" }
        if let passwd = change.authUserChangePassword { return "another password for \(passwd.name)" }
        if let grant = change.authUserGrantRole { return "\(grant.user) gets role \(grant.role)" }
        if let revoke = change.authUserRevokeRole { return "\(revoke.name) loses role \(revoke.role)" }
        if let add = change.authRoleAdd { return "add role \(add.name)" }
        if let grant = change.authRoleGrantPermission, let permission = grant.perm {
            return "\(grant.name) may \(permission.permType) \(readable(permission.key))…\(readable(permission.rangeEnd))"
        }
        guard let revoke = change.authRoleRevokePermission else { return "nothing" }
        return "\(revoke.role) may no longer \(readable(revoke.key))…\(readable(revoke.rangeEnd))"
    }
}
