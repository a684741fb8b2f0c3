import EtcdBase
import EtcdWire
import StateMachine
import StoreV2

/// Requests of the v2 API, and the passwords that they wait for.
extension Replica {
    /// Serves a request if its client may send it. `provedAt`: its password was found to be that of the user's record of this index.
    mutating func serveV2(
        _ request: Request, _ batch: RequestBatch, _ responses: ResponseBuilder, provedAt: UInt64? = nil, into effects: inout Effects
    ) throws(CallError) {
        // The keys are being replaced. A request that comes now has waited for its password, or is a watch.
        guard !isInstalling else { throw .notCaughtUp }
        // Users and permissions may be those of before the log that is applied again.
        if request.method == .v2, state.replaysV2, state.applied < committedAtStart { return postpone(request, batch) }
        switch try state.v2.accessV2(request, batch, provedAt, state.auth, demandsLogin: state.demandsLogin, isOpen: configuration.isV2Open) {
        case .allowed where request.method == .v2: try admitV2(request, batch, responses, into: &effects)
        case .allowed: try watchV2(request, batch, responses)
        case .refused(let reason): refuseV2(request.ticket, V2Error(.unauthorized, reason), responses)
        case .open(let password, let hash, let index):
            let job = PasswordQueue.Job(
                request: WaitingRequest(request, of: batch), authRevision: index, deadline: now + configuration.requestTimeout)
            passwords.start(.compare(password: password, hash: hash), for: job, into: &effects)
        }
    }

    // MARK: Passwords

    /// The request's bytes are a password; the answer is the hash to be stored.
    mutating func hashPasswordV2(_ request: Request, _ batch: RequestBatch, into effects: inout Effects) {
        let job = PasswordQueue.Job(request: WaitingRequest(request, of: batch), authRevision: 0, deadline: now + configuration.requestTimeout)
        passwords.start(.hash(password: batch.block.span.subscripted(request.range).array), for: job, into: &effects)
    }

    /// The computation for a v2 request has ended.
    mutating func continueV2(_ job: PasswordQueue.Job, _ result: PasswordResult, into effects: inout Effects) throws(CallError) {
        let responses = effects.responses[Int(job.request.loop)]
        let ticket = job.request.request.ticket
        switch result {
        case .hashed(let hash): responses.answer(ticket, text: String(decoding: hash, as: UTF8.self))
        case .matches:
            guard job.deadline > now else { throw .timeout }
            let batch = job.request.batch(responses)
            try serveV2(batch.requests[0], batch, responses, provedAt: job.authRevision, into: &effects)
        case .differs: refuseV2(ticket, V2Error(.unauthorized, V2Store.refusalV2), responses)
        case .failed(let text): throw .other(text)
        case .refused: throw .grpc(.requestTooManyRequests)
        case .signed, .unchanged: preconditionFailure("a v2 request neither signs a token nor changes a v3 password")
        }
    }
}

extension V2Error.Code {
    /// The gRPC status that says the same, for the audit log.
    var callCode: Int {
        switch self {
        case .keyNotFound: 5
        case .nodeExists: 6
        case .unauthorized: GRPCError.permissionDenied.code
        case .compareFailed, .notFile, .notDirectory, .directoryNotEmpty, .rootIsReadOnly: 9
        case .previousValueRequired, .ttlNotANumber, .indexNotANumber, .invalidField, .invalidForm, .refreshHasValue, .refreshNeedsTTL: 3
        case .raftInternal, .duringElection: 14
        case .watcherCleared, .eventIndexCleared: 11
        }
    }
}

extension RequestMethod {
    var isV2: Bool { self == .v2 || self == .v2Watch || self == .v2PasswordHash }
}
