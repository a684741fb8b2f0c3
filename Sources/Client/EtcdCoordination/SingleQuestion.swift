import EtcdBase
import EtcdWire

/// A call that needs one question only.
enum SingleQuestion: Sendable {
    case unlock(V3lockpb.UnlockRequest)
    case proclaim(V3electionpb.ProclaimRequest)
    case resign(V3electionpb.ResignRequest)
    case leader(V3electionpb.LeaderRequest)

    func begin() -> [CoordinationStep] {
        switch self {
        case .unlock(let request):
            return [.ask(.deleteRange, Etcdserverpb.DeleteRangeRequest.with { $0.key = request.key }.encoded())]
        case .proclaim(let request):
            guard let leader = request.leader else { return Self.missingLeader }
            // JSON may leave the lease out. A leader's key without one would outlive the leader.
            let put = Etcdserverpb.RequestOp(put: leader.key, request.value, lease: leader.lease == 0 ? nil : leader.lease)
            return [.ask(.txn, Etcdserverpb.TxnRequest(ifOwned: leader.key, since: leader.rev, then: put).encoded())]
        case .resign(let request):
            guard let leader = request.leader else { return Self.missingLeader }
            return [.ask(.txn, Etcdserverpb.TxnRequest(ifOwned: leader.key, since: leader.rev, then: .init(delete: leader.key)).encoded())]
        case .leader(let request):
            return [.ask(.range, Etcdserverpb.RangeRequest.oldest(in: QueueName(request.name)).encoded())]
        }
    }

    func answered(_ answer: Bytes) throws(WireError) -> [CoordinationStep] {
        switch self {
        case .unlock:
            let header = try Etcdserverpb.DeleteRangeResponse(decoding: answer).header
            return [.send(V3lockpb.UnlockResponse.with { $0.header = header }.encoded()), .end]
        case .proclaim:
            let response = try Etcdserverpb.TxnResponse(decoding: answer)
            guard response.succeeded else { return [.fail(code: 2, text: CoordinationError.notLeader)] }
            return [.send(V3electionpb.ProclaimResponse.with { $0.header = response.header }.encoded()), .end]
        case .resign:
            // Who does not lead any more has nothing to give up, and succeeds.
            let header = try Etcdserverpb.TxnResponse(decoding: answer).header
            return [.send(V3electionpb.ResignResponse.with { $0.header = header }.encoded()), .end]
        case .leader:
            let response = try Etcdserverpb.RangeResponse(decoding: answer)
            guard let leader = response.kvs.first else { return [.fail(code: 2, text: CoordinationError.noLeader)] }
            return [.send(V3electionpb.LeaderResponse(response.header, leader).encoded()), .end]
        }
    }

    private static let missingLeader = [CoordinationStep.fail(code: 2, text: CoordinationError.missingLeader)]
}

/// errors.tsv; the last two are the client library's.
enum CoordinationError {
    static let missingLeader = "\"leader\" field must be provided"
    static let notLeader = "election: not leader"
    static let noLeader = "election: no leader"
    static let lockSessionExpired = "mutex: session is expired"
    static let electionSessionExpired = "election: session is expired"
}
