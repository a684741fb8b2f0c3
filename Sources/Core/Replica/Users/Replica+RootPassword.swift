import Auth
import EtcdBase
import EtcdWire
import Raft
import StateMachine

/// What a member with a root password keeps while the cluster's authentication is disabled.
struct RootSetup {
    /// When the entries are proposed again, since a proposal may be lost.
    var nextProposal = Instant(nanoseconds: .min)
    /// Logins that wait until authentication is enabled, in the order of their deadlines.
    var logins: [(request: WaitingRequest, deadline: Instant)] = []

    static let loginsMax = 1000
}

/// A member with a root password (`ReplicaConfiguration.rootPasswordHash`) serves nobody without a login.
///
/// Whenever it finds authentication disabled, it refuses its clients and proposes what an operator would do: add root, and enable authentication.
/// These entries name no user. So every member refuses them if authentication is enabled when they are applied, and they cannot replace the password
/// of a cluster that has one.
extension Replica {
    /// The member serves no data at present.
    var awaitsAuthentication: Bool { state.demandsLogin && !state.auth.isEnabled }

    /// A client that is told that authentication is disabled would go on without a token.
    mutating func holdLogin(_ request: WaitingRequest) throws(CallError) {
        guard rootSetup.logins.count < RootSetup.loginsMax else { throw .grpc(.requestTooManyRequests) }
        rootSetup.logins.append((request.alone(), now + configuration.requestTimeout))
    }

    /// Part of every turn.
    mutating func enableAuthentication(into effects: inout Effects) {
        guard let hash = configuration.rootPasswordHash else { return }
        continueHeldLogins(into: &effects)
        guard !state.auth.isEnabled else { return rootSetup.nextProposal = now }
        guard rootSetup.nextProposal <= now, raft.leader != .zero, state.appliedTerm == raft.term, !isWithoutDatabase else { return }
        rootSetup.nextProposal = now + configuration.electionTimeout
        effects.warnings.append(
            "authentication is disabled and this member has a root password: giving root this password, and enabling authentication")
        proposeRoot(hashedPassword: Base64.text(hash))
    }

    /// Root may exist or not when the entries are applied: one of `userAdd` and `userChangePassword` sets its password.
    private mutating func proposeRoot(hashedPassword: String) {
        typealias Messages = Etcdserverpb
        let root = "root"
        // A user who was added without a password cannot get one.
        if state.auth.hasNoPassword(Array(root.utf8)) {
            proposeChange(Messages.AuthUserDeleteRequest.with { $0.name = root }, .authUserDelete, .userDelete)
        }
        proposeChange(Messages.AuthUserAddRequest.with { ($0.name, $0.hashedPassword) = (root, hashedPassword) }, .authUserAdd, .userAdd)
        let change = Messages.AuthUserChangePasswordRequest.with { ($0.name, $0.hashedPassword) = (root, hashedPassword) }
        proposeChange(change, .authUserChangePassword, .userChangePassword)
        proposeChange(Messages.AuthUserGrantRoleRequest.with { ($0.user, $0.role) = (root, root) }, .authUserGrantRole, .userGrantRole)
        proposeChange(Messages.AuthEnableRequest(), .authEnable, .authEnable)
    }

    private mutating func proposeChange(_ request: some WireMessage, _ kind: CommittedRequest.Kind, _ method: RequestMethod) {
        proposeInternally(request, field: Int(kind.rawValue), method)
    }

    private mutating func continueHeldLogins(into effects: inout Effects) {
        while let (login, deadline) = rootSetup.logins.first, state.auth.isEnabled || deadline <= now {
            rootSetup.logins.removeFirst()
            do throws(CallError) {
                guard state.auth.isEnabled else { throw .authenticationPending }
                try beginLogin(login, into: &effects)
            } catch {
                effects.responses[Int(login.loop)].fail(login.request.ticket, login.request.method, error)
            }
        }
    }
}

extension ReplicatedState {
    var demandsLogin: Bool { configuration.demandsLogin }
}

extension AuthStore {
    /// Refuses what could be carried out without a login. Where the request has its effect, authentication may have been disabled through another member.
    func checkLogin(of request: Request, _ batch: RequestBatch) throws(CallError) {
        let caller = batch.caller(of: request)
        let isAnonymous = caller.token.isEmpty && caller.user.isEmpty && caller.certificateName.isEmpty
        switch request.method {
        // These tell no data, come from other members, or check their client themselves.
        case .authenticate, .probeLinearizable, .probeSerializable, .peerVersion, .peerLeaseKeepAlive, .peerLeaseTimeToLive, .peerLeaseDeadlines,
            .peerPromote,
            .peerHashKV, .peerDowngradeEnabled, .v2, .v2Watch, .v2Statistics, .v2PasswordHash, .siteState, .siteMove, .siteTakeOver, .siteLost,
            .siteRejoin, .siteKeep, .peerState:
            return
        case .status where batch.isFromProxy(status: request): return
        // A watch is refused by a message of its stream.
        case .watch where isEnabled: return
        case .authStatus where isEnabled: return
        default: if isAnonymous { throw .grpc(.userEmpty) }
        }
        // This member may only lag behind the one that has answered the login.
        guard isEnabled else { throw batch.waits.contains(.barrier) ? .authenticationPending : .earlyToken }
    }
}
