import EtcdBase
import Raft

/// The shipped `RaftNode`, with the least that stands in for the replica around it. The same inputs always lead to the same state.
final class ModelMember {
    private let configuration: RaftConfiguration
    /// Its writes wait for `persist`. Otherwise they are durable within the step.
    private let hasSlowDisk: Bool
    private let trustsSnapshots: Bool
    private(set) var node: RaftNode
    private(set) var disk: ModelDisk
    private(set) var store: ModelStore
    private(set) var clients: ModelClients = ModelClients()
    private(set) var writes: [ModelDisk.Write] = []
    private(set) var outbox: [(packet: ModelPacket, after: WriteNumber)] = []
    /// The store of the snapshot that the node has last been offered.
    private(set) var offered: ModelStore?
    /// The leader that it has heard in its present term; zero if none.
    private(set) var heard: MemberID = .zero
    private(set) var isUp: Bool = true
    private(set) var starts: UInt64 = 0
    private(set) var readsBegun: UInt64 = 0
    /// Of the last takeover that it has begun.
    private(set) var takeoverVoters: [MemberID] = []
    /// Nil while steps are replayed, which have been checked before.
    var audit: StepAudit?
    private var effects: ModelEffects = ModelEffects()

    init(_ id: MemberID, of layout: ModelLayout) {
        var configuration = RaftConfiguration(id: id, preVote: layout.hasPreVote, checkQuorum: layout.hasPreVote)
        if layout.hasSmallAppends { configuration.messageBytesMax = 1 }
        let disk: ModelDisk = ModelDisk(founding: ConfState(voters: layout.voters, learners: layout.learners))
        self.configuration = configuration
        self.disk = disk
        hasSlowDisk = layout.slowDisks.contains(id)
        trustsSnapshots = layout.trustsSnapshots
        store = disk.store ?? ModelStore()
        node = Self.recover(configuration, from: disk, starts: 0)
    }

    private static func recover(_ configuration: RaftConfiguration, from disk: ModelDisk, starts: UInt64) -> RaftNode {
        let random: RandomSource = RandomSource(seed: configuration.id.rawValue << 32 | starts)
        do throws(RaftError) { return try RaftNode(configuration: configuration, recovered: disk.recovered, random: random) } catch {
            preconditionFailure("member \(configuration.id) cannot start: \(error)")
        }
    }

    // MARK: Inputs

    func receive(_ packet: ModelPacket) -> ModelEffects {
        guard isUp, store.admits(packet.message.from) else { return ModelEffects() }
        // A snapshot comes by a connection that its sender has opened.
        node.step(packet.message, isConfirmed: packet.store == nil || trustsSnapshots)
        audit?.observe(received: packet.message, by: self)
        if let snapshot = packet.store, trustsSnapshots || node.offeredSnapshot == snapshot.applied { offered = snapshot }
        return finishStep()
    }

    func perform(_ action: MemberAction) -> ModelEffects {
        guard isUp || action == .plain(.restart) || action == .plain(.loseStore) else { return ModelEffects(failure: "the member is down") }
        do throws(RaftError) {
            switch action {
            case .plain(let plain): try perform(plain)
            case .propose(let name): clients.held.append(Bytes(name))
            case .change(let kind, let member):
                _ = try node.propose(configurationChange: ConfigurationChange([.init(kind, member)]).encodedV1(), kind: .configurationChange)
            case .setVoters(let voters):
                let change = ConfigurationChange(from: store.confState.voters, to: voters)
                _ = try node.propose(configurationChange: change.encodedV2(), kind: .configurationChangeV2)
            case .transfer(let target): try node.transferLeadership(to: target)
            case .takeover(let voters): takeOver(with: voters)
            }
        } catch {
            effects.failure = error.description
        }
        return finishStep()
    }

    private func perform(_ action: MemberAction.Plain) throws(RaftError) {
        switch action {
        case .tick: node.tick()
        case .timeout: timeOut()
        case .retryReads: for _ in 0..<configuration.electionTicks / 2 { node.tick() }
        case .giveUp: if heard != .zero { _ = node.giveUp(leader: heard, mayLead: true) }
        case .succeed: node.succeedLeader()
        case .fence: node.proposeFence(after: store.applied.index)
        case .read:
            readsBegun += 1
            try node.readIndex(context: readsBegun)
        case .persist: if !writes.isEmpty { persist() }
        case .compact:
            guard !node.needsSnapshot else { return }
            disk.save(store)
            node.compact(through: store.applied.index)
        case .crash, .restart, .tear, .loseStore:
            if action == .tear, let write = writes.first { disk.tear(write) }
            if action == .loseStore { disk.store = nil }
            restart()
            isUp = action != .crash
        case .announce: clients.held.append(ModelStore.announcement)
        }
    }

    /// The result does not depend on the timeout that the node has drawn.
    private func timeOut() {
        if node.isLeader {
            for _ in 0..<2 * configuration.electionTicks where node.isLeader { node.tick() }
            _ = takeTurn(losingHeartbeats: true)
        } else if node.leader == .zero {
            node.advanceElection(ticks: 2 * configuration.electionTicks + configuration.syncAllowanceTicksMax)
            node.tick()
        } else {
            node.campaign()
        }
    }

    /// The term leaps as the replica's does, in smaller steps: to the next hundred, and within it by the member's rank.
    private func takeOver(with voters: [MemberID]) {
        let term: Term = Term((node.term.rawValue / 100 + 1) * 100 + 10 * node.id.rawValue)
        let isBegun: Bool = node.takeOver(with: voters, in: term, entry: ConfigurationChange(takeoverBy: voters).encodedV1())
        if isBegun { takeoverVoters = voters } else { effects.failure = "a takeover is not possible now" }
    }

    private func restart() {
        starts += 1
        node = Self.recover(configuration, from: disk, starts: starts)
        (store, clients) = (disk.store ?? ModelStore(), ModelClients())
        (writes, outbox, offered, heard) = ([], [], nil, .zero)
        audit?.observeStart(of: self)
        noteNewcomer()
    }

    // MARK: Outputs

    private func finishStep() -> ModelEffects {
        while takeTurn(losingHeartbeats: false) {}
        if node.offeredSnapshot == nil { offered = nil }
        // Messages to one member leave in order.
        for item in exchange(&outbox, with: []) {
            let waits: Bool = item.after > node.durableWrite || outbox.contains { $0.packet.message.to == item.packet.message.to }
            if waits { outbox.append(item) } else { effects.sent.append(item.packet) }
        }
        for packet in effects.sent { audit?.observe(sent: packet.message) }
        effects.served = clients.takeReads(through: store.applied.index)
        return exchange(&effects, with: ModelEffects())
    }

    /// Returns false if there was nothing to do.
    private func takeTurn(losingHeartbeats: Bool) -> Bool {
        audit?.observe(self)
        if store.applied.index.next >= node.firstIndex { clients.propose(to: &node, applied: store.applied) }
        var output: RaftOutput = RaftOutput()
        node.takeOutput(into: &output)
        if output.isEmpty { return false }
        if let header = output.write {
            if node.term != writtenTerm { heard = .zero }
            writes.append(ModelDisk.Write(header: header, entries: output.entries, snapshot: output.snapshot == nil ? nil : offered))
        }
        if node.leader != .zero, !node.isLeader { heard = node.leader }
        for outgoing in output.messages where !losingHeartbeats || outgoing.message.kind != .heartbeat { send(outgoing) }
        audit?.observe(self)
        if output.hasEntriesToApply { apply(through: output.lastToApply) }
        clients.reads += output.readStates
        effects.refusals += output.refusals
        if !hasSlowDisk, !writes.isEmpty { persist() }
        return true
    }

    private var writtenTerm: Term { writes.reduce(disk.hardState.term) { $1.header.hardState?.term ?? $0 } }

    private func send(_ outgoing: OutgoingMessage) {
        let message: Message = outgoing.message
        guard store.admits(message.to) else { return }
        outbox.append((ModelPacket(message: message, store: message.kind == .snapshot ? store : nil), outgoing.after ?? .zero))
        if message.kind == .snapshot { node.reportSnapshot(message.to, delivered: true) }
    }

    private func persist() {
        let write: ModelDisk.Write = writes.removeFirst()
        disk.carryOut(write)
        if write.header.mustSync { node.persisted(through: write.header.number) }
        guard let snapshot = write.snapshot else { return }
        // The entries that would show the fate of these proposals will never be applied here.
        (store, clients.flights) = (snapshot, [])
        node.snapshotApplied(snapshot.applied.index)
    }

    private func apply(through last: LogIndex) {
        while store.applied.index < last {
            let entry: Entry = node.entry(at: store.applied.index.next)
            store.apply(entry, to: &node)
            clients.noteApplied(entry)
            audit?.observe(self)
        }
        node.applied(through: last)
        noteNewcomer()
    }

    private func noteNewcomer() {
        #if PLANTED_BUGS
            if PlantedBug.isActive(.eitherOfTwoDecidesAlone) {
                return node.setNewcomer(store.confState.voters.first { $0 != configuration.id } ?? .zero)
            }
        #endif
        node.setNewcomer(store.newcomer)
    }

    /// False while its store is lost, or is being replaced by a snapshot.
    var hasStore: Bool { disk.store != nil && store.applied.index.next >= node.firstIndex }

    var unappliedChanges: [Entry] { entries.filter { $0.kind != .normal && $0.index > store.applied.index } }

    /// The entries in the node's memory.
    var entries: [Entry] { (node.firstIndex.rawValue..<node.lastIndex.next.rawValue).map { node.entry(at: LogIndex($0)) } }
}
