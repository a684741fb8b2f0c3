import Doctor
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Gateway

/// Who may see what. A member decides it for each token, and its decision is kept for a short time, or until the members, the leader or the
/// users change.
extension ClusterObserver {
    /// All who ask with one token, or with none.
    final class Caller {
        let token: String
        /// It may list the members. All such callers see the same of the cluster.
        fileprivate(set) var isAdmitted = false
        /// Why it is not admitted, if a member has said so.
        fileprivate(set) var refusal: GRPCStatus?
        /// Why the last check has had no result.
        fileprivate(set) var failure: GRPCStatus?
        fileprivate var checkDueAt = Instant.never
        fileprivate var isBeingChecked = false
        fileprivate var isRootUntil = Instant.never
        var lastTop: (request: Usagepb.TopRequest, answer: PlainAnswer, until: Instant)?

        fileprivate init(_ token: String) { self.token = token }

        /// It has been admitted or refused, and that still holds.
        var isDecided: Bool { (isAdmitted || refusal != nil) && !isBeingChecked && Clock.now < checkDueAt }

        func expire() { (checkDueAt, isRootUntil, lastTop) = (.never, .never, nil) }
    }

    private static let callersMax = 256
    private static let checkPause = Interval.seconds(30)
    /// A member never takes the name in a gateway's certificate for the user (CVE-2018-16886).
    static let gatewayField = (name: "grpcgateway-accept", value: "*/*")

    func caller(_ token: String) -> Caller {
        if let known = callers[token] { return known }
        if callers.count >= Self.callersMax {
            // Anyone can invent tokens, so those that are not admitted go first.
            let admitted: [String: Caller] = callers.filter(\.value.isAdmitted)
            callers = Dictionary(uniqueKeysWithValues: Array(admitted.prefix(Self.callersMax / 2)))
            publishAdmitted()
        }
        let made = Caller(token)
        callers[token] = made
        return made
    }

    func publishAdmitted() { openQuestions.setAdmitted(Set(callers.values.filter(\.isAdmitted).map(\.token))) }

    func isOwnUser(_ caller: Caller) -> Bool { settings.hasOwnUser && caller.token.isEmpty }

    /// Where to ask what any voter knows: at one that answers, if possible with a leader, or else at all configured endpoints.
    private var informants: [MemberAddress] {
        let configured = addresses.filter { settings.client.endpoints.contains($0.endpoint) }
        guard settings.member == nil else { return configured }
        let known = listed.members.compactMap { route(to: $0.id) }.filter { settings.objection(to: $0.endpoint) == nil }
        let voters: [MemberAddress] = (configured + known).filter { $0.reading?.isLearner == false }
        return (voters.first { $0.reading?.status.leader != 0 } ?? voters.first).map { [$0] } ?? configured
    }

    /// Has a member check the caller's login, and renews the member list on the way. Without an answer, the last decision stands.
    func admit(_ caller: Caller, then: @escaping () -> Void) {
        defer { wait(for: { !caller.isBeingChecked }, then: then) }
        let asked = informants
        guard !caller.isBeingChecked, Clock.now >= caller.checkDueAt, !asked.isEmpty else { return }
        (caller.isBeingChecked, caller.checkDueAt) = (true, Clock.now + Self.checkPause)
        var (open, isDecided) = (asked.count, false)
        for address in asked {
            list(at: address, as: caller) { [self] failure in
                open -= 1
                guard !isDecided else { return }
                isDecided = failure?.refusesLogin ?? true
                if isDecided {
                    (caller.isAdmitted, caller.refusal) = (failure == nil, failure)
                    publishAdmitted()
                }
                guard isDecided || open == 0 else { return }
                (caller.isBeingChecked, caller.failure) = (false, isDecided ? nil : failure)
                // Only our members' metrics show each change of the member list.
                let isQuiet = isDecided && address.reading?.metrics?.isOurs == true
                let pause = isQuiet ? Self.checkPause : address.reading?.isOfficial == true ? Self.pollPauseMin : Self.statusPause
                caller.checkDueAt = min(caller.checkDueAt, Clock.now + (isDecided ? pause : Self.patience))
            }
        }
    }

    private func list(at address: MemberAddress, as caller: Caller, _ done: @escaping (GRPCStatus?) -> Void) {
        // The call would wait for the next attempt to connect.
        if let error = address.channel.connectionError {
            let ofMember = "the console cannot call its own member (\(error)): if clients need certificates, set one with --client-cert-file"
            return done(GRPCStatus(code: GRPCCode.unavailable, message: settings.member == nil ? "no member can be reached" : ofMember))
        }
        let status = Etcdserverpb.StatusRequest().encoded()
        // The serving member has its own list. A learner would refuse the call for it, and answers this one to the same users.
        guard settings.member == nil else { return call(.status, status, at: address, as: caller) { done($0.failure) } }
        call(.memberList, Etcdserverpb.MemberListRequest().encoded(), at: address, as: caller) { [self] outcome in
            guard let list = try? Etcdserverpb.MemberListResponse(answer: outcome), let header = list.header else {
                return done(outcome.failure ?? GRPCStatus(code: GRPCCode.unavailable, message: "a proxy lists itself instead of the members"))
            }
            (listed.members, listed.term, clusterID) = (list.members, header.raftTerm, header.clusterID)
            guard !addresses.contains(where: { $0.reading?.leads == true }) else { return done(nil) }
            // Metrics do not say which other member leads.
            call(.status, status, at: address, as: caller) { [self] in
                listed.leader = (try? Etcdserverpb.StatusResponse(answer: $0))?.leader ?? 0
                done(nil)
            }
        }
    }

    /// Calls `then` if the caller has the role root or the right to monitor, or there are no users, and answers with the refusal otherwise.
    func requireMonitor(_ caller: Caller, mayRemember: Bool, _ done: @escaping ClusterDesk.Done, then: @escaping () -> Void) {
        func refuse(_ status: GRPCStatus) {
            guard status.refusesLogin, status.code != GRPCCode.unauthenticated else { return done(status.answer) }
            done(Failure.answer(GRPCCode.permissionDenied, GRPCError.permissionDenied.text + ": that needs the role root, or the right to monitor"))
        }
        if let refusal = caller.refusal { return refuse(refusal) }
        if mayRemember, Clock.now < caller.isRootUntil { return then() }
        guard let address = informants.first else { return done(Self.noMember) }
        if settings.member != nil, let failure = caller.failure { return done(failure.answer) }
        // Our members answer that page without a quorum. The call is for all others, and tells the reason of a refusal.
        readPage("/debug/watches", at: address, as: caller) { [self] result in
            if (try? result.get())?.status == 200 { return then() }
            call(.userList, Etcdserverpb.AuthUserListRequest().encoded(), at: address, as: caller) { [self] outcome in
                guard let failure = outcome.failure else {
                    caller.isRootUntil = Clock.now + Self.checkPause
                    return then()
                }
                // The owner of the credentials can run `etcdctl doctor` as well, and needs it most when there is no quorum.
                if isOwnUser(caller), !failure.refusesLogin { then() } else { refuse(failure) }
            }
        }
    }

    // MARK: Requests with a token

    func readPage(_ path: String, at address: MemberAddress, as caller: Caller, _ done: @escaping PooledHTTPClient.Done) {
        if let objection = settings.objection(to: address.endpoint) { return done(.failure(HTTP1ClientFailure(.connect, objection))) }
        let token = isOwnUser(caller) ? main.login.token ?? "" : caller.token
        send(HTTP1ClientRequest("GET", path, headers: token.isEmpty ? [] : [("Authorization", token)]), to: address, with: http, done)
    }

    func call(
        _ method: GRPCMethod, _ request: Bytes, at address: MemberAddress, as caller: Caller, patience: Interval = patience,
        maySignIn: Bool = true, _ done: @escaping (Result<Bytes, GRPCStatus>) -> Void
    ) {
        if let reason = settings.objection(to: address.endpoint) {
            return done(.failure(GRPCStatus(code: GRPCCode.unavailable, message: reason, mayHaveRun: false)))
        }
        let (login, isOwn) = (main.login, isOwnUser(caller))
        let tokenNumber = login.tokenNumber
        func signIn() {
            login.replaceToken(tokenNumber, deadline: Clock.now + patience + address.channel.connectAllowance) { [self] failure in
                if let failure { return done(.failure(failure)) }
                call(method, request, at: address, as: caller, patience: patience, maySignIn: false, done)
            }
        }
        if isOwn, maySignIn, login.mustSignInFirst { return signIn() }
        var fields = isOwn ? main.ownMetadata : [Self.gatewayField.name: Self.gatewayField.value]
        if !caller.token.isEmpty { fields.append("token", caller.token) }
        SingleCall.start(GRPCRequestHead(method.path, fields), request, on: address.channel, silenceMax: patience) { outcome in
            if isOwn, maySignIn, let failure = outcome.failure, login.canMend(failure.message) { signIn() } else { done(outcome) }
        }
    }
}

extension GRPCStatus {
    /// The caller has no valid login, or lacks a permission. Maintenance calls of etcd 3.5 have texts and codes of their own (errors.tsv).
    var refusesLogin: Bool {
        code == GRPCCode.unauthenticated || code == GRPCCode.permissionDenied
            || ["user name is empty", "invalid auth token", "permission denied", "is old", "invalid user ID or password"].contains(
                where: message.hasSuffix)
    }

    var answer: PlainAnswer { Failure.answer(code, message) }
}

extension Result<Bytes, GRPCStatus> {
    var failure: GRPCStatus? { if case .failure(let status) = self { status } else { nil } }
}
