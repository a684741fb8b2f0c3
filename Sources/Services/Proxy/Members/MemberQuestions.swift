import EtcdBase
import EtcdHTTP
import EtcdWire

/// One question to one member about its status.
final class StatusQuestion: GRPCClientCallHandler {
    struct Answer {
        var state: MemberDirectory.State
        /// The index for tracked calls, if the member has answered.
        var callIndex: UInt64?
        /// It has given the short answer that ours have for proxies.
        var isOurs: Bool = false
        /// The port has responded, but does not know the method.
        var isUnimplemented: Bool = false
        var side: MemberSides.Side?
        /// For `KnownHistories`. Nil: it has told nothing about that.
        var history: Etcdserverpb.StatusResponse??
    }

    private let done: (Answer) -> Void
    private var response: Bytes?

    init(_ done: @escaping (Answer) -> Void) { self.done = done }

    func received(_ message: Bytes, on call: GRPCClientCall) { response = message }

    func ended(_ status: GRPCStatus, on call: GRPCClientCall) {
        guard status.isOK, let response, let answer = try? Etcdserverpb.StatusResponse(decoding: response) else {
            if status.message == GRPCError.noLeader.text { return done(Answer(state: .leaderless)) }
            if status.message == Etcdserverpb.StatusResponse.fenced { return done(Answer(state: .away, history: .some(nil))) }
            let isAway = [GRPCCode.unavailable, GRPCCode.deadlineExceeded, GRPCCode.cancelled].contains(status.code)
            return done(isAway ? Answer(state: .away) : Answer(state: .answers, callIndex: 0, isUnimplemented: status.code == GRPCCode.unimplemented))
        }
        let side: MemberSides.Side? =
            answer.leader == 0 ? nil : MemberSides.Side(cluster: answer.header?.clusterID ?? 0, leader: answer.leader)
        let callIndex: UInt64? = TrackedCall.index(inStatusResponse: response.span)
        done(Answer(state: Self.state(answer), callIndex: callIndex, isOurs: answer.version.isEmpty, side: side, history: .some(answer)))
    }

    private static func state(_ answer: Etcdserverpb.StatusResponse) -> MemberDirectory.State {
        if answer.isLearner { return .learner }
        if answer.leader == 0 { return .leaderless }
        if answer.errors.contains(Etcdserverpb.StatusResponse.diskStalled) { return .stalled }
        return answer.leader == answer.header?.memberID ? .leads : .follows
    }
}

/// The latest `ReadQuestion` to one member.
struct ConfirmingRead {
    /// The state that the member has reported last, which applies if the read succeeds.
    var state: MemberDirectory.State
    /// Nil once the read has ended.
    var call: GRPCClientCall?
    /// How long the read took, if it succeeded.
    var duration: Interval = .zero
}

/// A linearizable read at one member.
final class ReadQuestion: GRPCClientCallHandler {
    /// With the member's state if the read shows that it is unfit.
    private let done: (MemberDirectory.State?) -> Void

    init(_ done: @escaping (MemberDirectory.State?) -> Void) { self.done = done }

    func received(_ message: Bytes, on call: GRPCClientCall) {}

    func ended(_ status: GRPCStatus, on call: GRPCClientCall) {
        guard status.message != GRPCError.notSupportedForLearner.text else { return done(.learner) }
        done([GRPCCode.unavailable, GRPCCode.deadlineExceeded].contains(status.code) ? .leaderless : nil)
    }
}
