import EtcdBase
import EtcdWire
import Raft
import Replica
import Storage

/// The replica's thread: each turn steps through the inbox, flushes once, and then carries out the effects.
extension Node {
    func post(_ input: Replica.Input) {
        guard condition == .up else { return }
        inbox.append(input)
        scheduleTurn(for: input)
    }

    func post(_ message: Message) {
        guard condition == .up else { return }
        arrived.append(message)
        scheduleTurn(for: .peer([message]))
    }

    /// As in a member, news for which nobody waits is left for the next turn.
    private func scheduleTurn(for input: Replica.Input) {
        if !input.isNews || replica?.isNewsAwaited ?? true { scheduleTurn() }
    }

    func post(_ request: PendingRequest, loop: Int) {
        guard condition == .up else { return }
        requests[loop].append(request)
        scheduleTurn()
    }

    func post(_ signal: FlowSignal) {
        guard condition == .up else { return }
        signals.append(signal)
        scheduleTurn()
    }

    private func scheduleTurn() {
        guard !isTurnDue, !isPaused else { return }
        isTurnDue = true
        // Everything that arrives during a turn is taken together by the next one.
        world.queue.push(.turn, at: world.now + .microseconds(Int64(dice.below(100))), node: slot, epoch: epoch)
    }

    func resume() {
        guard isPaused else { return }
        isPaused = false
        note("continues")
        world.continued(self)
        wakeAt = nil
        // A turn that was due during the pause was skipped.
        isTurnDue = false
        scheduleTurn()
        continueDiskWork()
    }

    func endStall() {
        guard isDiskStalled else { return }
        isDiskStalled = false
        note("its disk answers again")
        if isRunning { continueDiskWork() }
    }

    private func continueDiskWork() {
        logThread.isScheduled = false
        scheduleLog(after: .zero)
        background.isScheduled = false
        scheduleBackground(after: .zero)
    }

    /// To be called for each `wake` event.
    func wake(at time: Instant) {
        guard wakeAt == time, isRunning else { return }
        turn()
    }

    func turn() {
        guard isRunning, replica != nil else { return }
        isTurnDue = false
        wakeAt = nil
        let now = localTime
        takeInbox(now)
        replica?.flush(now: now, into: &effects)
        if nextSyncReport <= world.now, let time = syncTime.take() {
            replica?.noteSyncTime(time)
            nextSyncReport = world.now + .seconds(1)
        }
        if exchange(&isToldOfTakeover, with: false), shutOutAt == nil { shutOutAt = world.now }
        if let memory = effects.siteMemory.take() { keep(memory) }
        world.applied(self)
        world.checkCommitment(self)
        do throws(Stop) { try carryOut() } catch { return handle(error) }
        scheduleWake(now)
    }

    private func scheduleWake(_ now: Instant) {
        guard condition == .up, let deadline = replica?.nextDeadline ?? nil, deadline != .distantFuture else { return }
        // A replica whose deadline has passed is called again after other events.
        let time = deadline <= now ? world.now + .microseconds(20) : clock.time(showing: deadline, now: world.now)
        guard wakeAt.map({ time < $0 }) ?? true else { return }
        wakeAt = time
        world.queue.push(.wake, at: time, node: slot, epoch: epoch)
    }

    private func takeInbox(_ now: Instant) {
        if !arrived.isEmpty {
            replica?.step(.peer(arrived), now: now, into: &effects)
            arrived.removeAll(keepingCapacity: true)
        }
        for input in inbox { replica?.step(input, now: now, into: &effects) }
        inbox.removeAll(keepingCapacity: true)
        for loop in requests.indices where !requests[loop].isEmpty || loop == 0 && !signals.isEmpty {
            var block = ByteBuffer()
            var batch: [Request] = []
            var callers: [Caller] = []
            var last: ClientIdentity?
            for request in requests[loop] {
                let range = ByteRange(offset: block.count, count: request.bytes.count)
                block.append(request.bytes.span)
                if let user = request.user, user != last {
                    callers.append(add(user, to: &block))
                    last = user
                }
                let caller = request.user == nil ? 0 : UInt16(callers.count)
                batch.append(Request(ticket: request.ticket, method: request.method, caller: caller, range: range))
            }
            requests[loop].removeAll(keepingCapacity: true)
            let requests = RequestBatch(
                loop: UInt8(loop), block: block.freeze(), requests: batch, signals: loop == 0 ? signals : [], callers: callers,
                deliveredBytes: deliveredBytes[loop])
            if loop == 0 { signals.removeAll(keepingCapacity: true) }
            replica?.step(.requests(requests), now: now, into: &effects)
        }
    }

    private func add(_ user: ClientIdentity, to block: inout ByteBuffer) -> Caller {
        let text = user.token.isEmpty ? Array(user.name.utf8) : user.token
        let range = ByteRange(offset: block.count, count: text.count)
        block.append(text)
        return user.token.isEmpty ? Caller(certificateName: range) : Caller(token: range)
    }

    // MARK: Effects

    private func carryOut() throws(Stop) {
        // No member of a simulated cluster is a stray, so that logs which contradict each other are a fault, whoever would go on.
        // Only a takeover contradicts a log: that of a member which it could not ask, and which is then shut out.
        let isTakenOver: Bool = status.term.rawValue >= Sitepb.Takeover.leap(from: 0)
        if !isTakenOver, let text = effects.errors.first(where: { $0.contains("disputes this member's place") }) { throw .failure(text) }
        // No member of these runs begins anew under its old id.
        if let text = effects.errors.first(where: { $0.contains("has the cluster's data") || $0.contains("is fenced") }) { throw .failure(text) }
        effects.errors.removeAll()
        guard !effects.isEmpty else { return }
        if let status = effects.status { statusChanged(status) }
        effects.status = nil
        if let peers = effects.peers {
            self.peers = peers
            knownPeers = Set(peers.members.map(\.id))
            removedPeers = peers.removed
            world.refreshLinks()
        }
        effects.peers = nil
        if let fatal = effects.fatal {
            effects.fatal = nil
            throw .failure(fatal)
        }
        try passes(.turnBeforeEffects)
        try handOverMessages()
        handOverLog()
        try passes(.turnAfterLog)
        handOverBackground()
        try passes(.turnAfterBackground)
        handOverAnswers()
        handOverCalls()
        computePasswords()
        if effects.stopped {
            effects.stopped = false
            world.removed(self)
        }
    }

    private func statusChanged(_ status: ReplicaStatus) {
        if status.isLeader != self.status.isLeader || status.term != self.status.term || status.leader != self.status.leader {
            note("term \(status.term), leader \(world.name(of: status.leader))")
            world.observer?.status(slot, isLeader: status.isLeader, term: status.term, at: world.now)
        }
        self.status = status
        if let applied = world.inspect(slot, { $0.appliedIndex }) { world.membersChanged(status.members, at: applied) }
    }

    /// Messages that wait for no write leave now; the others are queued behind the log thread's writes.
    private func handOverMessages() throws(Stop) {
        guard !effects.messages.isEmpty else { return }
        var hasSent = false
        for outgoing in effects.messages where outgoing.after == nil {
            world.send(outgoing.message, from: self)
            hasSent = true
        }
        if hasSent { try passes(.turnAfterMessages) }
    }

    private func handOverLog() {
        guard !effects.log.isEmpty || !effects.messages.isEmpty else { return }
        for work in effects.log { logThread.queue.append(.work(work)) }
        effects.log.removeAll(keepingCapacity: true)
        for outgoing in effects.messages where outgoing.after != nil { logThread.queue.append(.message(outgoing.message)) }
        effects.messages.removeAll(keepingCapacity: true)
        if !logThread.queue.isEmpty { scheduleLog(after: .microseconds(Int64(dice.below(50)))) }
    }

    private func handOverBackground() {
        guard !effects.background.isEmpty else { return }
        for work in effects.background { take(work) }
        effects.background.removeAll(keepingCapacity: true)
    }

    private func handOverAnswers() {
        for loop in effects.responses.indices where !effects.responses[loop].isEmpty {
            for batch in effects.responses[loop].take() {
                deliveredBytes[loop] += batch.block.count
                for response in batch.responses {
                    for (kind, bytes) in batch.split(response) { answer(response, kind, bytes, loop) }
                }
            }
        }
    }

    private func answer(_ response: Response, _ kind: Response.Kind, _ bytes: [UInt8], _ loop: Int) {
        var (kind, bytes) = (kind, bytes)
        if kind == .firstPart || kind == .part {
            guard let whole = gather(bytes, of: response, loop) else { return }
            (kind, bytes) = (.message, whole)
        }
        let answer = Answer(slot: slot, ticket: response.ticket, kind: kind, code: Int(response.code), bytes: bytes)
        if loop == 0 {
            world.checkAnswer(answer, of: self)
            world.deliver(answer, from: self)
        } else if let call = peerCalls.removeValue(forKey: response.ticket) {
            let result: PeerAnswer = response.kind == .failure ? .status(answer.code, answer.text) : .body(Bytes(bytes))
            world.answer(call, with: result, from: self)
        }
    }

    /// Puts an answer together that comes in parts. Nil until it is complete.
    private func gather(_ part: [UInt8], of response: Response, _ loop: Int) -> [UInt8]? {
        let ticket = response.ticket
        let (begun, length) = response.kind == .part ? longAnswers.removeValue(forKey: ticket) ?? ([], .max) : ([], Int(response.shared))
        let bytes = begun + part
        guard bytes.count < length else { return bytes }
        longAnswers[ticket] = (bytes, length)
        precondition(loop == 0, "members ask each other nothing that has a long answer")
        post(FlowSignal(ticket: ticket, .partTaken))
        return nil
    }

    /// The simulated machines store passwords as they are: what matters here is when the replica gets the answer, which is the next turn.
    /// No two processes may give out the same token.
    private func computePasswords() {
        for work in effects.passwords {
            let result: PasswordResult =
                switch work.task {
                case .hash(let password): .hashed(password)
                case .change(let password, let stored): password == stored ? .unchanged : .hashed(password)
                case .compare(let password, let hash): password == hash ? .matches(tokenPrefix: "token\(work.id)of\(slot)in\(epoch)") : .differs
                case .sign: .failed("no simulated machine signs tokens")
                }
            post(.passwordDone(work.id, result))
        }
        effects.passwords.removeAll()
    }

    private func handOverCalls() {
        for snapshot in effects.snapshots { world.send(snapshot, from: self) }
        effects.snapshots.removeAll(keepingCapacity: true)
        for call in effects.calls { world.call(call, from: self) }
        effects.calls.removeAll(keepingCapacity: true)
        for work in exchange(&effects.reads, with: []) {
            // A member that cannot start a reader gives the job back as it is.
            if world.now.nanoseconds / 1000 % 8 != 0 { work.run() }
            post(.read(work))
        }
    }
}
