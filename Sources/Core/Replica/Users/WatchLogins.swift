import Auth
import EtcdBase
import EtcdWire
import MVCC
import StateMachine

/// Whose each Watch stream is. Owned by the replica's thread.
///
/// A stream's token is fixed when the stream opens, and a client that only watches lets it expire. So a token has to be valid once. From then on the
/// stream is its user's for as long as that login holds (`AuthStore.holdsLogin`), and has the permissions that the user has at each moment.
struct WatchLogins {
    private struct Login {
        var name: Bytes
        /// As in `AuthStore.holdsLogin`. The greatest revision for a certificate, which no password can end.
        var revision: UInt64
        var passwordMark: UInt64
        /// The keys that the user could read when all of the stream's watches were last checked. Nil: it has got another since.
        var checkedKeys: KeyIntervals?
    }

    /// Nil: the stream has watches, and has proved no user.
    private var logins: [WatchStreamID: Login?] = [:]
    /// The streams whose clients create their watches again when the stream ends.
    private var resuming: Set<WatchStreamID> = []
    /// The streams on which a change of users has cancelled a watch.
    private var revoked: Set<WatchStreamID> = []
    /// The state of the users against which all watches have been checked.
    private var checked: (isEnabled: Bool, revision: UInt64) = (false, 0)

    /// Remembers the stream's user, if it has none yet and `caller` proves one. Also while authentication is disabled: it may be enabled later.
    mutating func note(_ stream: WatchStreamID, _ caller: Caller, in block: ByteBlock, _ state: inout ReplicatedState, now: Instant) {
        if case .some(.some) = logins[stream] { return }
        logins.updateValue(Self.login(caller, in: block, &state, now: now), forKey: stream)
    }

    private static func login(_ caller: Caller, in block: ByteBlock, _ state: inout ReplicatedState, now: Instant) -> Login? {
        if !caller.user.isEmpty {
            let name = Bytes(copying: block.span.subscripted(caller.user))
            guard state.auth.holdsLogin(of: name.span, caller, hasForked: state.hasForked) else { return nil }
            let isOfPresent: Bool = caller.passwordMark != 0 && caller.passwordMark == state.auth.passwordMark(of: name.span)
            guard caller.authRevision > state.auth.revision, !isOfPresent else { return presentLogin(of: name, state.auth) }
            // The token is of a state that this member has yet to reach.
            return Login(name: name, revision: caller.authRevision, passwordMark: caller.passwordMark)
        }
        if !caller.token.isEmpty {
            guard let name = state.tokens.user(of: Bytes(block, caller.token), now: now) else { return nil }
            return presentLogin(of: name, state.auth)
        }
        guard !caller.certificateName.isEmpty else { return nil }
        return Login(name: Bytes(copying: block.span.subscripted(caller.certificateName)), revision: .max, passwordMark: 0)
    }

    private static func presentLogin(of name: Bytes, _ auth: AuthStore) -> Login {
        let mark = auth.passwordMark(of: name.span)
        return Login(name: name, revision: auth.revision, passwordMark: mark)
    }

    mutating func noteResuming(_ stream: WatchStreamID) { resuming.insert(stream) }

    func resumes(_ stream: WatchStreamID) -> Bool { resuming.contains(stream) }

    mutating func noteRevocation(on stream: WatchStreamID) { revoked.insert(stream) }

    func hasRevocation(on stream: WatchStreamID) -> Bool { revoked.contains(stream) }

    mutating func forget(_ stream: WatchStreamID) {
        logins.removeValue(forKey: stream)
        resuming.remove(stream)
        revoked.remove(stream)
    }

    /// Nil if the stream has proved no user. Throws if its login has ended.
    func user(of stream: WatchStreamID, _ auth: AuthStore) throws(CallError) -> AuthenticatedUser? {
        guard case .some(.some(let login)) = logins[stream] else { return nil }
        let name = login.name
        guard auth.holdsLogin(of: name.span, revision: login.revision, passwordMark: login.passwordMark) else { throw .grpc(.invalidAuthToken) }
        return AuthenticatedUser(name: name, authRevision: auth.revision)
    }

    /// Whether the users have changed since `takeStreamsToCheck`, by an entry or with a snapshot.
    @inline(__always)
    func isBehind(isEnabled: Bool, revision: UInt64) -> Bool { checked.revision != revision || checked.isEnabled != isEnabled }

    /// Whether authentication was enabled at the last `takeStreamsToCheck`.
    var wasAuthEnabled: Bool { checked.isEnabled }

    /// The stream gets another watch.
    mutating func uncheck(_ stream: WatchStreamID) { logins[stream]??.checkedKeys = nil }

    /// False if the user has lost no key since the last check.
    mutating func takeCheck(of stream: WatchStreamID, _ access: AuthStore.KeyAccess, _ auth: AuthStore) -> Bool {
        let before: KeyIntervals? = logins[stream]??.checkedKeys
        guard case .limited = access, let keys = try? auth.readableKeys(access) else { return true }
        logins[stream]??.checkedKeys = keys
        return before.map(keys.contains) != true
    }

    /// In a fixed order, so that a simulation can be repeated.
    mutating func takeStreamsToCheck(_ auth: AuthStore) -> [WatchStreamID] {
        checked = (auth.isEnabled, auth.revision)
        return auth.isEnabled ? logins.keys.ordered { ($0.loop, $0.rawValue) < ($1.loop, $1.rawValue) } : []
    }
}
