import EtcdBase
import EtcdHTTP
import EtcdWire

/// The user that a client signs in as, and the token that its calls carry.
///
/// Decides when a token has to be replaced, and gets the next one with a single request, however many calls wait for it. Leaves it to
/// the callers to send their requests again. All channels of a client share one login. Loop's thread.
package final class Login {
    /// Nil before the first login, and while the servers have authentication switched off.
    package var token: String? { didSet { tokenNumber += 1 } }
    /// Counts the tokens, so that a call can tell whether the one that was refused has been replaced meanwhile.
    package private(set) var tokenNumber = 0

    private var account: (user: String, password: String)?
    /// The user's earlier passwords, the latest first, until the present one has worked: the cluster may not have that yet.
    private var formerPasswords: [String] = []
    package static let formerPasswordsMax: Int = 3
    /// Without a token, servers take the name in the client's certificate for the user.
    private let hasCertificate: Bool
    /// The answer to the last login.
    private var isSwitchedOff = false
    /// The channel on which tokens are requested: the first that uses the login.
    private weak var channel: Channel?
    private var waiting: [(GRPCStatus?) -> Void] = []

    init(_ configuration: ClientConfiguration) {
        token = configuration.token
        hasCertificate = configuration.security.certificateFile != nil
        if !configuration.user.isEmpty, !configuration.password.isEmpty { account = (configuration.user, configuration.password) }
    }

    func attach(_ channel: Channel) { if self.channel == nil { self.channel = channel } }

    /// Signs in as another user from now on.
    func change(user: String, password: String, token: String) {
        (account, formerPasswords) = ((user, password), [])
        self.token = token
    }

    /// For the next login. The token stays in use if the user is the same. Without a user, `secret` is a token.
    package func use(user: String?, secret: String) {
        if user == nil || user != account?.user { (token, isSwitchedOff) = (user == nil ? secret : nil, false) }
        let known: [String] = account.map { $0.user == user ? [$0.password] + formerPasswords : [] } ?? []
        formerPasswords = Array(known.filter { $0 != secret }.prefix(Login.formerPasswordsMax))
        account = user.map { ($0, secret) }
    }

    /// There is a name and a password, and no token yet.
    var lacksToken: Bool { token == nil && account != nil }

    /// A call without a token would not be refused but carried out as another user: that of the certificate.
    package var mustSignInFirst: Bool { hasCertificate && lacksToken && !isSwitchedOff }

    /// How often in a row one call replaces its token. Members that do not accept each other's tokens would keep it busy for ever.
    private static let replacementsMax = 10

    /// With these texts a server refuses a token that it does not know or that is older than the last change of users and roles. The
    /// request had no effect. Maintenance calls of 3.5 have texts of their own (errors.tsv, "auth.ErrUserEmpty (3.5 maintenance)").
    private static let refusals = [
        GRPCError.invalidAuthToken.text, GRPCError.authOldRevision.text, GRPCError.userEmpty.text, "auth: invalid auth token",
        "auth: revision in header is old", "auth: user name is empty",
    ]

    /// With these a server denies a request to its user, and with those below it says that the user does not exist. Maintenance calls of 3.5
    /// have texts of their own.
    private static let denials = [GRPCError.permissionDenied.text, "auth: permission denied"]
    private static let unknownUsers = [GRPCError.userNotFound.text, "auth: user not found"]

    /// Whether the request that a server has refused with this text can be sent again after `replaceToken`. `replacements` counts how often
    /// that was done for this request.
    package func canMend(_ refusal: String, after replacements: Int = 0) -> Bool {
        guard replacements < Login.replacementsMax else { return false }
        // With a client certificate there is no token to replace. Users and roles may change while the server checks such a request.
        guard account != nil else { return token == nil && refusal.hasSuffix(GRPCError.authOldRevision.text) }
        if token == nil {
            // The server has taken the name in the client's certificate for the user.
            if Login.denials.contains(where: { refusal.hasSuffix($0) }) { return true }
            // Or the request is about a user who does not exist. Only a login can tell, and one is enough.
            if hasCertificate, replacements == 0, Login.unknownUsers.contains(where: { refusal.hasSuffix($0) }) { return true }
        }
        return Login.refusals.contains { refusal.hasSuffix($0) }
    }

    /// Gets a token in place of the one with this number, unless that has been replaced. `done` gets the reason when there is none, at
    /// `deadline` or later: callers watch their own time.
    package func replaceToken(_ number: Int, deadline: Instant, _ done: @escaping (GRPCStatus?) -> Void) {
        guard number == tokenNumber else { return done(nil) }
        waiting.append(done)
        if waiting.count == 1 { signIn(deadline: deadline) }
    }

    private func signIn(deadline: Instant) {
        guard let account else { return resume(nil) }
        // The cluster may get the new password between two attempts.
        let fallback: [String] = formerPasswords.isEmpty ? [] : formerPasswords + [account.password]
        signIn(with: account.password, otherwise: fallback[...], deadline: deadline)
    }

    private func signIn(with password: String, otherwise others: ArraySlice<String>, deadline: Instant) {
        guard let account, let channel else { return resume(nil) }
        let request = Etcdserverpb.AuthenticateRequest.with {
            $0.name = account.user
            $0.password = password
        }
        // A server that does not answer must not hold up the calls that have no deadline.
        let limit: Interval = .seconds(30)
        channel.preferLastHeard()
        let needsLeader: Bool = channel.configuration.silence != nil
        channel.unary(.authenticate, request.encoded(), deadline: deadline, silenceMax: limit, needsLeader: needsLeader, patience: .seconds(2)) {
            [weak self] outcome in
            guard let self else { return }
            guard self.account?.user == account.user, self.account?.password == account.password else { return signIn(deadline: deadline) }
            if case .failure(let status) = outcome, status.message == GRPCError.authFailed.text, let next = others.first {
                return signIn(with: next, otherwise: others.dropFirst(), deadline: deadline)
            }
            if case .success = outcome, password == account.password { formerPasswords = [] }
            answered(outcome)
        }
    }

    private func answered(_ outcome: Result<Bytes, GRPCStatus>) {
        var failure: GRPCStatus?
        switch outcome {
        case .success(let bytes):
            if let response = try? Etcdserverpb.AuthenticateResponse(decoding: bytes) {
                token = response.token
                isSwitchedOff = false
            } else {
                failure = GRPCStatus(code: GRPCCode.internal, message: "malformed answer to a login", mayHaveRun: false)
            }
        case .failure(let status) where status.message == GRPCError.authNotEnabled.text:
            token = nil
            isSwitchedOff = true
        case .failure(let status): failure = GRPCStatus(code: status.code, message: status.message, mayHaveRun: false)
        }
        resume(failure)
    }

    private func resume(_ failure: GRPCStatus?) {
        let calls = waiting
        waiting = []
        for done in calls { done(failure) }
    }
}
