import EtcdBase
import EtcdWire

/// One call of the Lock or Election service, from its request to its last step.
///
/// Decides what to ask and what to answer. It leaves to its driver how that is done: a member asks its replica, a proxy the cluster
/// behind it. It reads no clock; a caller's deadline is the driver's, and ends the call by `abandon`.
package struct CoordinationCall: Sendable {
    private enum Role: Sendable {
        case contender(Contender)
        case observer(ElectionObserver)
        /// One question whose answer is the call's.
        case single(SingleQuestion)
    }

    private let method: CoordinationMethod
    /// Nil before the request has come, and after the end.
    private var role: Role?

    package init(_ method: CoordinationMethod) { self.method = method }

    /// Nothing that comes back matters any more; the watch stream can be closed.
    package var isOver: Bool { role == nil }

    // MARK: Input

    /// The caller's request.
    package mutating func begin(_ message: RawSpan) -> [CoordinationStep] {
        do throws(WireError) {
            let (role, steps) = try Self.role(method, message)
            self.role = role
            return settle(steps)
        } catch {
            return [.fail(code: 13, text: "grpc: error unmarshalling request: \(error)")]
        }
    }

    /// The answer to the open question.
    package mutating func answered(_ answer: Bytes) -> [CoordinationStep] {
        do throws(WireError) {
            switch role {
            case .contender(var contender):
                let steps = try contender.answered(answer)
                role = .contender(contender)
                return settle(steps)
            case .observer(var observer):
                let steps = try observer.answered(answer)
                role = .observer(observer)
                return settle(steps)
            case .single(let question): return settle(try question.answered(answer))
            case nil: return []
            }
        } catch {
            role = nil
            return [.fail(code: 13, text: "the answer to a \(method) cannot be decoded: \(error)")]
        }
    }

    /// The open question was refused.
    package mutating func failed(code: Int, _ text: String) -> [CoordinationStep] {
        // errors.tsv, "(v3lock, v3election with missing lease)": the codes of etcd's own errors are lost on the way.
        let failure = CoordinationStep.fail(code: GRPCError(rawValue: text) == nil ? code : 2, text: text)
        switch role {
        case .contender(var contender):
            let steps = contender.failed(failure, isUnclear: code == 4 || code == 14)
            role = .contender(contender)
            return settle(steps)
        case .observer, .single: return settle([failure])
        case nil: return []
        }
    }

    /// A response of the call's watch stream.
    package mutating func watched(_ response: Etcdserverpb.WatchResponse) -> [CoordinationStep] {
        switch role {
        case .contender(var contender):
            let steps = contender.watched(response)
            role = .contender(contender)
            return settle(steps)
        case .observer(var observer):
            let steps = observer.watched(response)
            role = .observer(observer)
            return settle(steps)
        case .single, nil: return []
        }
    }

    /// Nobody waits for the answer any more: the caller has left, its time has run out, or the member stops. What is still to be done is
    /// done without it.
    package mutating func abandon() -> [CoordinationStep] {
        guard case .contender(var contender) = role else {
            role = nil
            return []
        }
        let steps = contender.abandon()
        role = contender.isOver ? nil : .contender(contender)
        return steps
    }

    /// A call is over with its end or failure; a contender may have its key to delete after that.
    private mutating func settle(_ steps: [CoordinationStep]) -> [CoordinationStep] {
        var isOver = false
        if case .contender(let contender) = role {
            isOver = contender.isOver
        } else {
            for case .end in steps { isOver = true }
            for case .fail in steps { isOver = true }
        }
        if isOver { role = nil }
        return steps
    }

    // MARK: The roles

    private static func role(_ method: CoordinationMethod, _ message: RawSpan) throws(WireError) -> (Role, [CoordinationStep]) {
        switch method {
        case .lock:
            let request = try V3lockpb.LockRequest(decoding: message)
            var contender = Contender(.lock, name: request.name, lease: request.lease)
            let steps = contender.begin()
            return (.contender(contender), steps)
        case .campaign:
            let request = try V3electionpb.CampaignRequest(decoding: message)
            var contender = Contender(.election(value: request.value), name: request.name, lease: request.lease)
            let steps = contender.begin()
            return (.contender(contender), steps)
        case .observe:
            let observer = ElectionObserver(name: try V3electionpb.LeaderRequest(decoding: message).name)
            return (.observer(observer), observer.begin())
        case .unlock: return single(.unlock(try V3lockpb.UnlockRequest(decoding: message)))
        case .proclaim: return single(.proclaim(try V3electionpb.ProclaimRequest(decoding: message)))
        case .resign: return single(.resign(try V3electionpb.ResignRequest(decoding: message)))
        case .leader: return single(.leader(try V3electionpb.LeaderRequest(decoding: message)))
        }
    }

    private static func single(_ question: SingleQuestion) -> (Role, [CoordinationStep]) { (.single(question), question.begin()) }
}
