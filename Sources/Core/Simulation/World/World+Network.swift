import EtcdBase
import Membership
import Raft
import Replica
import Storage

/// The state of each one-way link between members.
struct Links {
    struct Link {
        /// How many faults cut this link at the moment.
        var cuts = 0
        /// The latest arrival, because messages arrive in order.
        var lastArrival = Instant(nanoseconds: 0)
        /// When a link with a limited rate will have sent the queued appends, and the other queued messages.
        var appendsSentAt: Instant = .init(nanoseconds: 0)
        var othersSentAt: Instant = .init(nanoseconds: 0)
    }

    private var links: [[Link]] = []

    mutating func grow(to count: Int) {
        for row in links.indices { while links[row].count < count { links[row].append(Link()) } }
        while links.count < count { links.append([Link](repeating: Link(), count: count)) }
    }

    subscript(from: Int, to: Int) -> Link {
        get { links[from][to] }
        set { links[from][to] = newValue }
    }

    func isCut(_ from: Int, _ to: Int) -> Bool { links[from][to].cuts > 0 }
}

/// The network between members.
extension World {
    /// Sends a message of a member.
    func send(_ message: Message, from node: Node) {
        observer?.sent(message, at: now)
        guard let target = slots[message.to], target != node.slot else { return }
        // A member knows only the addresses of members in its list, and of members that have sent messages to it.
        guard node.knownPeers.contains(message.to) else { return }
        guard !links.isCut(node.slot, target), !loses(profile.dropped) else {
            coverage.count(.messageDropped)
            // The sender's transport sometimes notices the loss.
            if networkDice.happens(1, in: 2) { post(.unreachable(message.to), to: node, after: .milliseconds(50)) }
            return
        }
        overhear(message)
        deliver(message, from: node.slot, to: target)
        // The protocol runs over TCP. The simulation duplicates only messages that are idempotent in Raft itself.
        if message.kind != .proposal, loses(profile.duplicated) {
            coverage.count(.messageDuplicated)
            deliver(message, from: node.slot, to: target)
        }
    }

    private func loses(_ perHundredThousand: Int) -> Bool {
        faultsActive && perHundredThousand > 0 && networkDice.happens(perHundredThousand, in: 100_000)
    }

    private func deliver(_ message: Message, from: Int, to: Int) {
        var arrival = now + networkDice.interval(profile.latency) + distance(from, to)
        if let condition = condition(between: from, and: to) {
            arrival = enqueue(message, from: from, to: to, under: condition) + profile.latency.lowerBound
        } else if loses(profile.delayed) {
            coverage.count(.messageDelayed)
            arrival = arrival + networkDice.interval(.milliseconds(10) ... .seconds(5))
        } else if profile.keepsOrder {
            arrival = max(arrival, links[from, to].lastArrival)
            links[from, to].lastArrival = arrival
        }
        queue.push(.message(message), at: arrival, node: to, epoch: 0)
    }

    func post(_ input: Replica.Input, to node: Node, after delay: Interval) {
        queue.push(.input(input), at: now + delay, node: node.slot, epoch: node.epoch)
    }

    /// Something arrives at a machine. `epoch` is 0 if any process of the machine may take it.
    func arrive(_ delivery: Delivery, at slot: Int, epoch: UInt32) {
        let node = nodes[slot]
        switch delivery {
        case .message(let message): arrive(message, at: node)
        case .input(let input): if node.epoch == epoch { node.post(input) }
        case .request(let loop, let ticket, let method, let bytes, let user):
            guard node.epoch == epoch, node.condition == .up else { return }
            node.post(Node.PendingRequest(ticket: ticket, method: method, bytes: bytes, user: user), loop: Int(loop))
        case .watchClosed(let ticket):
            if node.epoch == epoch { node.post(FlowSignal(ticket: ticket, .watchClosed)) }
        case .answer(let answer, let connection): arrive(answer, connection: connection)
        }
    }

    private func arrive(_ message: Message, at node: Node) {
        guard node.condition == .up, let from = slots[message.from], !links.isCut(from, node.slot) else { return }
        guard !refuses(node, nodes[from]) else { return }
        trace.mix(UInt64(message.kind.rawValue) ^ message.term.rawValue << 8 ^ message.subject.rawValue << 32)
        node.knownPeers.insert(message.from)
        noteBallot(message, node)
        if profile.kind == .takeover { noteContact(message, node) }
        node.post(message)
    }

    private func noteBallot(_ message: Message, _ node: Node) {
        guard trace.isRecording else { return }
        switch message.kind {
        case .vote, .preVote:
            node.note(
                "\(message.kind) for \(name(of: message.from)) in term \(message.term), its log ends at \(message.index) of term \(message.logTerm)")
        case .voteResponse, .preVoteResponse:
            node.note("\(message.kind) of \(name(of: message.from)) in term \(message.term)\(message.reject ? ": no" : ": yes")")
        default: break
        }
    }

    /// A removed member learns from members that know of the removal, and stops. A sender that is not known counts if other members can confirm it,
    /// or if the member has just joined and knows nobody.
    private func refuses(_ node: Node, _ sender: Node) -> Bool {
        guard node.removedPeers.contains(sender.memberID) else {
            return !node.knownPeers.contains(sender.memberID) && node.peers.members.isEmpty && !node.peers.isJoining || !agreeOnOrigin(node, sender)
        }
        if sender.condition == .up { removed(sender) }
        return true
    }

    func isReachable(_ from: Node, _ to: Node) -> Bool {
        to.isRunning && !links.isCut(from.slot, to.slot) && !links.isCut(to.slot, from.slot)
    }

    // MARK: Links

    /// Reports to members which links have come up or gone down. A link from another member is up while both processes run and
    /// both directions are open; a paused process keeps its connections.
    func refreshLinks() {
        for node in nodes where node.condition == .up {
            for other in nodes where other.slot != node.slot && node.knownPeers.contains(other.memberID) {
                let isUp =
                    other.condition == .up && !links.isCut(node.slot, other.slot) && !links.isCut(other.slot, node.slot)
                    && agreeOnOrigin(node, other)
                let isNew = isUp && node.linked[other.slot] != other.epoch
                guard isUp != (node.linked[other.slot] != 0) || isNew else { continue }
                // A process that was started again has new connections.
                if isNew, node.linked[other.slot] != 0 { node.post(.link(other.memberID, isUp: false)) }
                node.linked[other.slot] = isUp ? other.epoch : 0
                node.post(.link(other.memberID, isUp: isUp))
            }
        }
    }

    // MARK: Snapshots

    func send(_ snapshot: SendSnapshotEffect, from node: Node) {
        observer?.sent(snapshot.message, at: now)
        let id = snapshot.to
        node.note("sends the snapshot of \(snapshot.message.snapshot?.metadata.index ?? .zero) to \(name(of: id))")
        guard let slot = slots[id] else {
            return post(.snapshotSent(to: id, succeeded: false), to: node, after: .milliseconds(10))
        }
        let target = nodes[slot]
        let epoch = node.epoch
        let added: Interval = addedTransferTime(bytes: Int(snapshot.file.bytes), from: node.slot, to: slot)
        at(networkDice.interval(.milliseconds(5) ... .seconds(2)) + added) { [unowned self] in
            let arrives = isReachable(node, target) && !loses(profile.dropped * 4) && node.epoch == epoch && !refuses(target, node)
            if arrives { receive(snapshot, at: target) } else { coverage.count(.snapshotTransferFailed) }
            guard node.epoch == epoch else { return }
            // The answer may be lost.
            let isKnown = arrives && !loses(profile.dropped * 4)
            post(.snapshotSent(to: id, succeeded: isKnown), to: node, after: .milliseconds(1))
        }
    }

    private func receive(_ snapshot: SendSnapshotEffect, at target: Node) {
        guard !target.disk.isFull else { return }
        target.note("receives the snapshot of \(snapshot.message.snapshot?.metadata.index ?? .zero)")
        coverage.snapshotsInstalled += 1
        target.post(.snapshotReceived(snapshot.message, snapshot.file))
    }

    // MARK: Calls over HTTP

    func call(_ call: PeerCall, from node: Node) {
        let epoch = node.epoch
        node.openCalls.insert(call.id)
        // The caller stops waiting after a timeout.
        at(max(.seconds(6), configuration.electionTimeout.scaled(by: 2))) { [unowned self] in
            finish(call.id, of: node, epoch, .unreachable("timeout"))
        }
        guard let slot = slots[call.to] else { return }
        let target = nodes[slot]
        at(callLatency(from: node, to: target)) { [unowned self] in
            guard isReachable(node, target), !loses(profile.dropped) else {
                coverage.count(.callFailed)
                return at(.milliseconds(100)) { [unowned self] in finish(call.id, of: node, epoch, .unreachable("connection refused")) }
            }
            ask(target, call, from: node, epoch: epoch)
        }
    }

    private func callLatency(from: Node, to: Node) -> Interval {
        networkDice.interval(profile.latency) + addedTransferTime(from: from.slot, to: to.slot)
    }

    private func finish(_ call: UInt64, of node: Node, _ epoch: UInt32, _ answer: PeerAnswer) {
        guard node.epoch == epoch, node.openCalls.remove(call) != nil else { return }
        node.post(.callAnswered(call, answer))
    }

    private func ask(_ target: Node, _ call: PeerCall, from node: Node, epoch: UInt32) {
        if call.question == .peerVersion {
            let cluster = target.status.clusterVersion?.description ?? "not_decided"
            let text = "{\"etcdserver\":\"\(target.configuration.version)\",\"etcdcluster\":\"\(cluster)\",\"storage\":\"\",\"server\":\"simulated\"}"
            return at(callLatency(from: target, to: node)) { [unowned self] in finish(call.id, of: node, epoch, .body(Bytes(text))) }
        }
        clients.nextPeerTicket += 1
        let ticket = clients.nextPeerTicket
        target.peerCalls[ticket] = Node.IncomingCall(from: node.slot, id: call.id, epoch: epoch)
        target.post(Node.PendingRequest(ticket: ticket, method: call.question, bytes: call.body), loop: 1)
    }

    func answer(_ call: Node.IncomingCall, with answer: PeerAnswer, from target: Node) {
        let node = nodes[call.from]
        guard isReachable(target, node) else { return }
        at(callLatency(from: target, to: node)) { [unowned self] in finish(call.id, of: node, call.epoch, answer) }
    }
}
