import Auth
import EtcdBase
import EtcdWire
import StateMachine

/// Requests that wait for a computation with a password, and logins on their way through the log.
///
/// A program may log in for each of its calls. Each sync of the log holds up the writes of others, so logins enter it together: with the
/// next write, or a few milliseconds after the last ones.
struct PasswordQueue {
    struct Job {
        var request: WaitingRequest
        /// Of the users and roles, when the computation began.
        var authRevision: UInt64
        var deadline: Instant
    }

    private var jobs: [UInt64: Job] = [:]
    private var next: UInt64 = 1
    /// By the id of the proposal.
    private var logins: [UInt64: Job] = [:]
    /// Logins with the right password that are yet to be proposed, each with the random letters of its token.
    private var checked: [(login: Job, prefix: String)] = []
    /// When the next ones may be, if there is no write with which they could go.
    private var nextProposal = Instant(nanoseconds: .min)
    private static let proposalInterval = Interval.milliseconds(5)

    mutating func start(_ task: PasswordWork.Task, for job: Job, into effects: inout Effects) {
        jobs[next] = job
        effects.passwords.append(PasswordWork(id: next, task: task))
        next += 1
    }

    mutating func finish(_ id: UInt64) -> Job? { jobs.removeValue(forKey: id) }

    mutating func proposed(_ id: UInt64, _ login: Job) { logins[id] = login }
    mutating func applied(_ id: UInt64) -> Job? { logins.removeValue(forKey: id) }

    mutating func passed(_ login: Job, prefix: String) { checked.append((login, prefix)) }

    var nextDeadline: Instant? { checked.isEmpty ? nil : nextProposal }

    /// The logins to propose now.
    mutating func takeChecked(now: Instant, isWriting: Bool) -> [(login: Job, prefix: String)] {
        guard !checked.isEmpty, isWriting || nextProposal <= now else { return [] }
        nextProposal = now + Self.proposalInterval
        defer { checked = [] }
        return checked
    }

    /// Their clients have been told that it took too long.
    mutating func forgetLogins(before now: Instant) { logins = logins.filter { $0.value.deadline > now } }
}

extension Replica {
    func job(_ request: WaitingRequest) -> PasswordQueue.Job {
        PasswordQueue.Job(request: request, authRevision: state.auth.revision, deadline: now + configuration.requestTimeout)
    }

    mutating func passwordDone(_ id: UInt64, _ result: PasswordResult, into effects: inout Effects) {
        guard var job = passwords.finish(id) else { return }
        // The wait in a herd counts only against the client's own deadline.
        job.deadline = now + configuration.requestTimeout
        let responses = effects.responses[Int(job.request.loop)]
        do throws(CallError) {
            if job.request.request.method.isV2 { return try continueV2(job, result, into: &effects) }
            if job.request.request.method.served?.service == .sites, case .matches = result { return try serveSiteCall(job.request, into: &effects) }
            switch result {
            case .hashed(let hash): try propose(hash, for: job.request)
            case .unchanged:
                let header: Etcdserverpb.ResponseHeader = state.header(stamp)
                responses.answer(job.request.request.ticket, Etcdserverpb.AuthUserChangePasswordResponse.with { $0.header = header })
            case .matches(let prefix): passwords.passed(job, prefix: prefix)
            case .signed(let token): answerLogin(job.request, token, responses)
            case .differs: throw .grpc(.authFailed)
            case .failed(let text): throw .other(text)
            case .refused: throw .grpc(.requestTooManyRequests)
            }
        } catch {
            responses.fail(job.request.request.ticket, error)
        }
    }

    // MARK: Storing a password

    /// The log gets the hash and never the password.
    mutating func admitUserAdd(_ request: Request, _ batch: RequestBatch, into effects: inout Effects) throws(CallError) {
        let message = try decoded(Etcdserverpb.AuthUserAddRequest.self, batch.block.span.subscripted(request.range))
        try checkName(message.name)
        let waiting = WaitingRequest(request, of: batch)
        guard message.options?.noPassword != true else { return try propose([], for: waiting) }
        passwords.start(.hash(password: Array(message.password.utf8)), for: job(waiting), into: &effects)
    }

    /// Setting the password that a user already has changes nothing, so it gets no log entry. A new hash would invalidate the user's tokens and watches.
    /// The stored hash is read behind a read barrier, because this member may not have applied the latest change.
    mutating func admitPasswordChange(_ request: Request, _ batch: RequestBatch, into effects: inout Effects) throws(CallError) {
        let message = try decoded(Etcdserverpb.AuthUserChangePasswordRequest.self, batch.block.span.subscripted(request.range))
        let waiting = WaitingRequest(request, of: batch)
        guard batch.waits.last == .barrier else {
            try checkMayPropose()
            return postpone(request, batch)
        }
        let stored: [UInt8] = state.auth.storedPassword(ofUser: Array(message.name.utf8))
        passwords.start(.change(password: Array(message.password.utf8), stored: stored), for: job(waiting), into: &effects)
    }

    /// Proposes the request with the hash in the place of the password.
    private mutating func propose(_ hash: [UInt8], for waiting: WaitingRequest) throws(CallError) {
        let span = waiting.block.span.subscripted(waiting.request.range)
        let encoded = Base64.text(hash)
        if waiting.request.method == .userAdd {
            var message = try decoded(Etcdserverpb.AuthUserAddRequest.self, span)
            (message.password, message.hashedPassword) = ("", encoded)
            try propose(message.encoded().span, field: Int(Etcdserverpb.InternalRaftRequest.Body.authUserAdd.rawValue), waiting)
        } else {
            var message = try decoded(Etcdserverpb.AuthUserChangePasswordRequest.self, span)
            // etcd reports success, and stores nothing.
            if !hash.isEmpty, state.auth.hasNoPassword(Array(message.name.utf8)) {
                throw .invalid("etcdserver: this user was added with --no-password, and cannot get one; delete the user, and add it with a password")
            }
            // A hash that the client has sent is not taken over: it could be any text, or cost hours to compare.
            (message.password, message.hashedPassword) = ("", encoded)
            try propose(message.encoded().span, field: Int(Etcdserverpb.InternalRaftRequest.Body.authUserChangePassword.rawValue), waiting)
        }
    }

    // MARK: Logging in

    /// To be called behind a read barrier, so that a password which was changed before is not accepted.
    ///
    /// ```
    ///   barrier ─▶ compare the password ─▶ propose the login ─▶ applied ─▶ answer with the token
    ///                      ▲                                       │
    ///                      └───── it has changed meanwhile ────────┘
    /// ```
    mutating func beginLogin(_ request: WaitingRequest, into effects: inout Effects) throws(CallError) {
        if awaitsAuthentication { return try holdLogin(request) }
        try comparePassword(job(request), into: &effects)
    }

    private mutating func comparePassword(_ job: PasswordQueue.Job, into effects: inout Effects) throws(CallError) {
        let message = try job.credentials()
        let hash: [UInt8]
        do throws(AuthError) { hash = try state.auth.passwordHash(ofUser: Array(message.name.utf8)) } catch { throw CallError(error) }
        var job = job
        job.authRevision = state.auth.revision
        // More would not be compared, and could be megabytes.
        let password = Array(message.password.utf8.prefix(PasswordHash.passwordBytesMax))
        passwords.start(.compare(password: password, hash: hash), for: job, into: &effects)
    }

    mutating func proposeLogins(into effects: inout Effects) {
        for (job, prefix) in passwords.takeChecked(now: now, isWriting: proposals.hasUnproposed) {
            do throws(CallError) { try continueLogin(job, prefix, into: &effects) } catch {
                effects.responses[Int(job.request.loop)].fail(job.request.request.ticket, error)
            }
        }
    }

    private mutating func continueLogin(_ job: PasswordQueue.Job, _ prefix: String, into effects: inout Effects) throws(CallError) {
        guard job.deadline > now else { throw .timeout }
        guard hasSamePassword(job) else { return try comparePassword(job, into: &effects) }
        let user = try job.credentials().name
        let login = Etcdserverpb.InternalAuthenticateRequest.with { ($0.name, $0.simpleToken) = (user, prefix) }
        let id = proposals.nextID
        try proposals.add(
            login.encoded().span, field: RequestField.authenticate, by: RawSpan(), authRevision: 0,
            for: client(of: job.request.request, job.request.loop))
        passwords.proposed(id, job)
    }

    /// The login's entry was applied, and its answer begins at `start`.
    mutating func loginApplied(_ id: UInt64, _ waiter: WaitingClient, from start: Int, into effects: inout Effects) {
        let responses = effects.responses[Int(waiter.loop)]
        guard let job = passwords.applied(id) else { return responses.finishMessage(waiter.ticket, from: start) }
        let isCurrent = hasSamePassword(job)
        guard !isCurrent || configuration.signsTokens else { return responses.finishMessage(waiter.ticket, from: start) }
        responses.bytes.truncate(to: start)
        do throws(CallError) {
            guard isCurrent else { return try comparePassword(job, into: &effects) }
            let user = Array(try job.credentials().name.utf8)
            let mark = state.auth.passwordMark(of: user.rawSpan)
            passwords.start(.sign(user: user, authRevision: state.auth.revision, passwordMark: mark), for: job, into: &effects)
        } catch {
            responses.fail(waiter.ticket, error)
        }
    }

    /// The user's password is still the one that was compared.
    private func hasSamePassword(_ job: PasswordQueue.Job) -> Bool {
        let name = Bytes((try? job.credentials())?.name ?? "")
        return state.auth.holdsLogin(of: name.span, revision: job.authRevision)
    }

    private func answerLogin(_ request: WaitingRequest, _ token: String, _ responses: ResponseBuilder) {
        let header = state.header(stamp)
        responses.answer(request.request.ticket, Etcdserverpb.AuthenticateResponse.with { ($0.header, $0.token) = (header, token) })
    }
}

extension PasswordQueue.Job {
    fileprivate func credentials() throws(CallError) -> Etcdserverpb.AuthenticateRequest {
        try decoded(Etcdserverpb.AuthenticateRequest.self, request.block.span.subscripted(request.request.range))
    }
}
