import Auth
import EtcdBase
import EtcdWire
import MVCC
import Raft
import Safeguards
import StateMachine

extension Request {
    /// Takes the prefix of a `TrackedCall` out of `range`, if there is one.
    @inline(__always)
    mutating func separateTracking(in block: RawSpan) {
        guard let purpose = TrackedCall.purpose(of: block.subscripted(range)), method.isTrackable, tracking == nil else { return }
        tracking = purpose
        range = ByteRange(offset: Int(range.offset) + TrackedCall.prefixBytes, count: range.count - TrackedCall.prefixBytes)
    }

    /// Of the bytes before `range` that belong to the request.
    var prefixRange: ByteRange {
        tracking == nil ? ByteRange() : ByteRange(offset: Int(range.offset) - TrackedCall.prefixBytes, count: TrackedCall.prefixBytes)
    }
}

/// Connects `TrackedCalls` with the requests and the log.
extension Replica {
    var callWindow: TrackedCalls.Window {
        // Between two leaders calls are accepted, and refused at the next fence.
        let isOpen = !raft.leaderLacksFences || state.appliedTerm != raft.term
        return TrackedCalls.Window(lastFence: fences.last, applied: state.applied, isOpen: isOpen)
    }

    mutating func refuseTrackedCalls(into effects: inout Effects) {
        guard proposals.hasTracked else { return }
        for client in proposals.takeTracked(holdingUntil: now + configuration.requestTimeout) {
            effects.responses[Int(client.loop)].fail(client.ticket, .notRun(after: callWindow.indexForCalls))
        }
    }

    mutating func inquire(_ request: Request, _ batch: RequestBatch, _ responses: ResponseBuilder) throws(CallError) {
        let call = TrackedCall(prefix: batch.block.span.subscripted(request.prefixRange))
        if trackedCalls.answer(request.ticket, about: call, callWindow, responses) { return }
        // It takes a fence, and so an entry of the log.
        if state.auth.isEnabled { try state.requireUser(try user(of: request, batch)) }
        if let obstacle = obstacleToProposals { throw obstacle }
        try trackedCalls.addInquiry(about: call, of: ClientStream(loop: batch.loop, ticket: request.ticket), now: now)
    }

    // MARK: A proxy's question about this member

    /// It needs no login, and so tells little more than `/metrics` does.
    func tellProxy(_ request: Request, _ responses: ResponseBuilder) throws(CallError) {
        if isStuckBehindSnapshot { throw .notCaughtUp }
        var response = Etcdserverpb.StatusResponse()
        response.header = .with { ($0.clusterID, $0.memberID) = (stamp.clusterID.rawValue, configuration.memberID.rawValue) }
        response.leader = (isElecting ? leadership.last : raft.leader).rawValue
        (response.isLearner, response.lineage) = (state.isLearner, lineage)
        if sites.isInUse { response.raftTerm = raft.term.rawValue }
        let isToBeAvoided: Bool = disk.isStalled || disk.isDatabaseStalled || disk.isSlowerThanQuorum(now: now)
        if isToBeAvoided { response.errors = [CallError.diskStalled.text] }
        let start = responses.bytes.count
        response.encode(into: &responses.bytes)
        TrackedCall.append(index: callWindow.indexForCalls, toStatusResponse: &responses.bytes)
        responses.finishMessage(request.ticket, from: start)
    }
}

extension RequestBatch {
    func isFromProxy(status request: Request) -> Bool { TrackedCall.isStatusRequest(block.span.subscripted(request.range)) }
}
