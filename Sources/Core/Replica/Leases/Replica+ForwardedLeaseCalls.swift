import Auth
import EtcdBase
import EtcdWire
import Lease
import MVCC
import Raft
import StateMachine

/// Answers calls about leases here if this member can. The others wait in `ForwardedLeaseCalls`.
extension Replica {
    mutating func admitLeaseCall(_ request: Request, _ batch: RequestBatch, into effects: inout Effects) throws(CallError) {
        let call = try ForwardedLeaseCall(
            WaitingRequest(request, of: batch), revision: state.store.currentRevision, committed: raft.committed,
            firstRound: leaseLeadership.nextContext, now: now, timeout: configuration.requestTimeout)
        if state.auth.isEnabled, !call.isFromPeer { try state.requireUser(try user(call.origin.caller, in: call.origin.block)) }
        if answerHere(call, effects.responses[Int(call.loop)]) { return }
        if call.isRenewal { try call.checkRenewal(&state, now: now) }
        if isLeaderless { throw .noLeader }
        pursue(try leaseCalls.add(call), call, into: &effects)
    }

    mutating func admitPeerLeaseCall(_ request: Request, _ batch: RequestBatch, into effects: inout Effects) {
        do throws(CallError) { try admitLeaseCall(request, batch, into: &effects) } catch {
            let responses = effects.responses[Int(batch.loop)]
            guard case .malformed = error else { return responses.failPeer(request.ticket, status: 500, error.text + "\n") }
            responses.failPeer(request.ticket, status: 400, "error unmarshalling request\n")
        }
    }

    /// Part of every turn. Answers, repeats or gives up the calls that wait.
    mutating func continueForwardedLeaseCalls(into effects: inout Effects) {
        defer { if !leaseCalls.reads.isEmpty { effects.reads += exchange(&leaseCalls.reads, with: []) } }
        guard let deadline = leaseCalls.nextDeadline else { return }
        guard leaseLeadership.takeNews() && knowsLeases(through: raft.committed) || deadline <= now else { return }
        for (number, call) in leaseCalls.inOrder {
            if !leaseCalls.isWithLeader(number), answerHere(call, effects.responses[Int(call.loop)]) {
                leaseCalls.remove(number)
            } else {
                pursue(number, call, into: &effects)
            }
        }
        leaseCalls.looked()
    }

    private mutating func pursue(_ number: UInt64, _ call: ForwardedLeaseCall, into effects: inout Effects) {
        switch leaseCalls.nextStep(of: number, hasOtherLeader: raft.leader != .zero && raft.leader != configuration.memberID, now: now) {
        case .wait: break
        case .askLeader:
            let (method, body) = call.question(from: SenderTerm(member: configuration.memberID, term: raft.term))
            monitors.calls.ask(raft.leader, method, body, for: .lease(number), into: &effects)
        case .giveUp: call.giveUp(hasLeader: raft.leader != .zero, effects.responses[Int(call.loop)])
        }
    }

    /// The process or its machine may have stood still: otherwise there is a turn for each tick. No renewal was served meanwhile, so that the time
    /// does not count against the leases. After an election timeout a leader may have been succeeded, and leases may have expired there. It
    /// answers calls about leases again when a majority has confirmed it.
    mutating func noticePause(_ now: Instant) {
        let pause = now - self.now
        guard pause > configuration.tick.scaled(by: 2) else { return }
        disk.reset()
        leaderWatch.postpone(by: pause)
        // It may have been a jump of the clock, which would shorten them.
        state.lessor.forgetFormerDeadlines()
        guard raft.isLeader else { return }
        if pause >= configuration.electionTimeout { reads.confirmLeadership(with: &raft) }
        #if PLANTED_BUGS
            if PlantedBug.isActive(.leaseRunsDuringPause) { return }
        #endif
        state.lessor.postponeDeadlines(by: pause)
    }

    // MARK: Answering here

    /// Whether this member leads and has applied the grants and revocations up to this entry.
    private func knowsLeases(through index: LogIndex) -> Bool {
        reads.leadership == .undoubted && raft.isLeader && state.lessor.isPrimary && state.applied >= index
            && raft.term(at: raft.committed) == raft.term
    }

    /// False if the call must wait, or the leader must answer it.
    private mutating func answerHere(_ call: ForwardedLeaseCall, _ responses: ResponseBuilder) -> Bool {
        guard knowsLeases(through: call.committed), mayAnswer(call) else {
            if call.isRenewal, state.lessor.isPrimary, (try? call.checkRenewal(&state, now: now)) != nil { state.lessor.keep(call.lease, now: now) }
            guard call.isFromPeer, !raft.isLeader else { return false }
            let status = call.isRenewal ? 400 : 500
            responses.failPeer(call.ticket, status: status, "not a primary lessor\n")
            return true
        }
        return call.isRenewal ? renewHere(call, responses) : tellTimeToLive(call, responses)
    }

    private mutating func mayAnswer(_ call: ForwardedLeaseCall) -> Bool {
        guard call.isRenewal else { return !isInheritingLeases && hasLed(since: call) }
        return needsNoRound(call) || leaseLeadership.mayRenew(arrival: call.arrival)
    }

    /// Whether it is certain that no other leader was elected before the call arrived.
    private mutating func hasLed(since call: ForwardedLeaseCall) -> Bool { needsNoRound(call) || leaseLeadership.isConfirmed(since: call.firstRound) }

    private func needsNoRound(_ call: ForwardedLeaseCall) -> Bool {
        raft.isOnlyVoter || call.sender.map { raft.isLeadershipConfirmed(by: $0.member, in: $0.term) } == true
    }

    private mutating func renewHere(_ call: ForwardedLeaseCall, _ responses: ResponseBuilder) -> Bool {
        do throws(CallError) { try call.checkRenewal(&state, now: now) } catch {
            responses.fail(call.ticket, error)
            return true
        }
        switch state.lessor.renew(call.lease, now: now) {
        case .renewed(let ttl):
            counted.leaseRenewals += 1
            call.answerRenewal(ttl: ttl, stamp: stamp, state, responses)
        case .awaitsClearing(let mustPropose):
            if mustPropose { proposeCheckpoints([(call.lease, 0)]) }
            state.lessor.keep(call.lease, now: now)
            return false
        case .unknown:
            guard hasLed(since: call) else { return false }
            call.answerRenewal(ttl: nil, stamp: stamp, state, responses)
        // The lease may continue under another leader if its revocation is lost.
        case .expired, .notPrimary: return false
        }
        return true
    }

    private mutating func tellTimeToLive(_ call: ForwardedLeaseCall, _ responses: ResponseBuilder) -> Bool {
        // A lease may have a million keys.
        if call.withKeys, turn.isSpent { return false }
        var response = Etcdserverpb.LeaseTimeToLiveResponse()
        response.id = call.lease.rawValue
        do throws(LeaseError) {
            let status = try state.lessor.timeToLive(call.lease, now: now)
            response.ttl = status.ttl
            response.grantedTTL = status.grantedTTL
        } catch {
            guard error != .notPrimary else { return false }
            call.answerNotFound(stamp: stamp, state, responses)
            return true
        }
        var found = ByteBuffer()
        response.encode(into: &found)
        if call.withKeys {
            // One long list at a time bounds the memory, and leaves a reader to others.
            let bytesMax: Int = leaseCalls.longListings == 0 ? .max : LeaseListing.shortBytesMax
            state.lessor.forEachKey(of: call.lease) { key in
                found.appendField(LeaseListing.keyTag, key)
                return found.count <= bytesMax
            }
            guard found.count <= bytesMax else { return false }
            noteList(bytes: 2 * found.count)
        }
        let listing = LeaseListing(Bytes(found.freeze()), for: call, stamp: stamp, &state, now: now)
        return leaseCalls.begin(listing, responses)
    }
}
