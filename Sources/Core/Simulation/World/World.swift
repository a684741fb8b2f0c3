import EtcdBase
import EtcdWire
import Membership
import Raft
import Replica
import Storage

/// A whole cluster in one thread: machines with disks and clocks, the members' processes on them, the network between them, their
/// clients, and faults. Time is virtual, and one seed decides everything: the same options give the same run, bit for bit
/// (`traceHash`).
///
/// How to use it:
/// ```
/// let world = World(World.Options(seed: 7, duration: .seconds(600)))
/// world.observer = witness                 // WorldObserver: receives applied entries, sent messages, starts and ends of processes
/// world.load = workload                    // WorldLoad: the clients, which make requests and receive answers
/// world.check { world in ... }             // called at the very end, when the cluster has recovered
/// world.run()
/// world.violations                         // the broken rules; empty after a correct run
/// ```
/// * Time: `now` is true time since the run began. Faults occur until `faultsEnd`; from then on all machines run, all links are
///   up, and the cluster must become available. `load.quiesce` is called at `quietFrom`. The run ends when `load.isIdle`, which
///   must be true before `latestEnd`.
/// * `call(_:_:to:_:)` sends one request to a member, besides the load, and calls back with its answer or nil (the connection
///   broke). `at(_:_:)` calls back after a delay.
/// * `members` lists the machines in the cluster; `inspect(slot) { replica in ... }` reads the state of a running member.
/// * `violate(_:_:)` reports a broken rule and ends the run.
/// * Random decisions: `makeDice()` returns a source for one part.
///
/// The parts: `World+Network`, `World+Clients`, `World+Faults`, `World+Operator` (membership), `World+Invariants`.
package final class World {
    package struct Options: Sendable {
        package var seed: UInt64
        package var duration = Interval.seconds(600)
        /// Nil: drawn from the seed.
        package var profile: Profile.Kind?
        package var founders: Int?
        /// Replaces the condition that a slow profile has drawn.
        var condition: SteadyCondition?
        /// Entries between two snapshots, with only one entry before a snapshot kept in the log; nil: drawn from the seed.
        package var snapshotEvery: UInt64?
        /// How many lines of each member's history, and of operations, are kept; nil: none.
        package var historyLines: Int?

        package init(seed: UInt64, duration: Interval = .seconds(600)) {
            self.seed = seed
            self.duration = duration
        }
    }

    package let options: Options
    package internal(set) var profile: Profile
    package internal(set) var now = Instant(nanoseconds: 0)
    let limits: RunLimits
    var queue = EventQueue()
    var trace = Trace()
    var nodes: [Node] = []
    var slots: [MemberID: Int] = [:]
    var links = Links()
    package var observer: (any WorldObserver)?
    package var load: (any WorldLoad)?
    package internal(set) var violations: [Violation] = []
    /// Returns true if another checker has found a broken rule; called after each event.
    package var isBroken: () -> Bool = { false }
    package internal(set) var coverage = Coverage()

    /// Faults no longer occur from here on.
    package let faultsEnd: Instant
    /// Clients begin no new operations from here on.
    package let quietFrom: Instant
    /// Everything must be idle by then.
    package let latestEnd: Instant

    var networkDice: Dice
    var clientDice: Dice
    var faultDice: Dice
    var siteDice: Dice
    var operatorDice: Dice
    var intruder: Intruder
    private var seeds: Dice

    var faultsActive = true
    private var isOver = false
    var clients = ClientState()
    var committed = CommittedLog()
    var operations = OperatorState()
    var sites: SiteState = SiteState()
    private var finalChecks: [(World) -> Void] = []

    package init(_ options: Options) {
        self.options = options
        seeds = Dice(seed: options.seed)
        var setup = Dice(seed: seeds.number())
        networkDice = Dice(seed: seeds.number())
        clientDice = Dice(seed: seeds.number())
        faultDice = Dice(seed: seeds.number())
        siteDice = Dice(seed: seeds.number())
        operatorDice = Dice(seed: seeds.number())
        intruder = Intruder(dice: Dice(seed: seeds.number()))
        var drawn = Profile.draw(&setup)
        // Its own dice decide about the intruder, so that the other runs do not depend on it.
        if intruder.dice.happens(1, in: 12) { drawn = Profile(.intruder, &intruder.dice) }
        if intruder.dice.happens(1, in: 12) { drawn = Profile(.spares, &intruder.dice) }
        var placement: Dice = Dice(seed: ~options.seed)
        if placement.happens(1, in: 6) { drawn = Profile(placement.pick([.sites, .takeover]), &placement) }
        if placement.happens(1, in: 8) { drawn = Profile(placement.pick([.slow, .slowCrashes]), &placement) }
        if let kind = options.profile { drawn = Profile(kind, &setup) }
        if let condition = options.condition { drawn.condition = condition }
        profile = drawn
        var limits = RunLimits(&setup)
        if profile.kind == .spares { limits.addSpares(&setup) }
        if profile.kind.hasSites { limits.addSites(&setup) }
        if let condition = profile.condition { limits.adapt(to: condition, &setup) }
        if let founders = options.founders { limits.founders = founders }
        if let count = options.snapshotEvery {
            limits.replica.snapshotCount = count
            limits.replica.catchUpEntries = 1
        }
        self.limits = limits
        let duration = options.duration
        // The cluster gets about half a minute to recover; then the clients finish, and leases expire.
        let healing = Interval.seconds(30) + limits.replica.electionTimeout.scaled(by: 6)
        quietFrom = Instant(nanoseconds: 0) + duration
        faultsEnd = quietFrom - min(healing, .nanoseconds(duration.nanoseconds / 4))
        latestEnd = quietFrom + .seconds(420)
        trace.isRecording = options.historyLines != nil
    }

    package var traceHash: UInt64 { trace.hash }
    package var events: Int { trace.events }

    /// A source of random decisions for one part.
    package func makeDice() -> Dice { Dice(seed: seeds.number()) }

    package var members: [MemberView] {
        nodes.filter { $0.condition != .removed }.map { node in
            MemberView(slot: node.slot, id: node.memberID, isUp: node.condition == .up, isLearner: node.status.isMereLearner)
        }
    }

    /// The configuration of all members of the run, except for `memberID`, `name` and the URLs.
    package var configuration: ReplicaConfiguration { limits.replica }

    /// Calls `body` with the replica of a member; nil if the member does not run.
    package func inspect<Value>(_ slot: Int, _ body: (borrowing Replica) -> Value) -> Value? {
        guard nodes[slot].condition == .up, nodes[slot].replica != nil else { return nil }
        return body(nodes[slot].replica!)
    }

    /// Calls `body` at the end of the run, after the last event.
    package func check(_ body: @escaping (World) -> Void) { finalChecks.append(body) }

    /// Calls `body` after `delay`.
    package func at(_ delay: Interval, _ body: @escaping () -> Void) { queue.push(at: now + delay, body) }

    /// Reports a broken rule, which ends the run.
    package func violate(_ rule: Violation.Rule, _ text: String) {
        note("VIOLATION of \(rule.rawValue): \(text)")
        violations.append(Violation(rule, text, at: now))
    }

    func note(_ text: @autoclosure () -> String) { if trace.isRecording { trace.record(-1, now, text()) } }

    func name(of id: MemberID) -> String { id == .zero ? "none" : slots[id].map { nodes[$0].name } ?? id.hex }

    // MARK: Running

    /// Runs from the founding of the cluster to the end, or to the first violation.
    package func run() {
        foundCluster()
        if profile.kind.hasSites { placeSites() }
        planFaults()
        wakeLoad()
        at(faultsEnd - now) { [unowned self] in heal() }
        at(quietFrom - now - .seconds(15)) { [unowned self] in settleMembership() }
        at(quietFrom - now) { [unowned self] in
            note("clients begin nothing new")
            load?.quiesce(now: now)
            wakeLoad()
        }
        at(quietFrom - now + .seconds(20)) { [unowned self] in rest() }
        while violations.isEmpty, !isOver, !isBroken(), let event = queue.pop() {
            now = Instant(nanoseconds: event.time)
            carryOut(event)
        }
        guard violations.isEmpty, !isBroken() else { return }
        checkConvergence()
        for check in finalChecks where violations.isEmpty { check(self) }
    }

    /// Waits until the clients are idle.
    private func rest() {
        if load?.isIdle ?? true {
            isOver = true
        } else if now >= latestEnd {
            violate(.liveness, "clients are still waiting for: \(load?.waitsFor ?? "")")
        } else {
            at(.seconds(1)) { [unowned self] in rest() }
        }
    }

    private func carryOut(_ event: EventQueue.Event) {
        let slot = Int(event.node)
        trace.event(event.kind.rawValue, slot, at: now)
        switch event.kind {
        case .action: queue.takeAction(event)()
        case .deliver: arrive(queue.takeDelivery(event), at: slot, epoch: event.epoch)
        case .turn: if nodes[slot].epoch == event.epoch { nodes[slot].turn() }
        case .wake: if nodes[slot].epoch == event.epoch { nodes[slot].wake(at: now) }
        case .log: if nodes[slot].epoch == event.epoch { nodes[slot].continueLog() }
        case .background: if nodes[slot].epoch == event.epoch { nodes[slot].continueBackground() }
        }
    }

    // MARK: Members

    private func foundCluster() {
        for _ in 0..<limits.founders { addNode() }
        let founders = nodes.map { node in
            let id = Identity.member(peerURLs: [node.peerURL], token: "simulation")
            node.memberID = id
            slots[id] = node.slot
            return MemberRecord(id: id, name: node.name, peerURLs: [node.peerURL])
        }
        chooseOrigins()
        for node in nodes {
            node.founders = founders
            at(clientDice.interval(.zero ... .milliseconds(500))) { node.start() }
        }
        note("\(limits.founders) founders, profile \(profile.kind), tick \(limits.replica.tick.milliseconds) ms × \(limits.replica.electionTicks)")
    }

    @discardableResult
    func addNode() -> Node {
        let slot = nodes.count
        let node = Node(
            self, slot: slot, name: "m\(slot + 1)", configuration: limits.replica, limits: limits.log, seed: seeds.number())
        if profile.kind == .spares { node.configuration.leaderPriority = UInt64(node.dice.pick([0, 0, 1, 2])) }
        nodes.append(node)
        links.grow(to: nodes.count)
        clients.grow(to: nodes.count)
        for node in nodes { while node.linked.count < nodes.count { node.linked.append(0) } }
        return node
    }

    func started(_ node: Node) {
        observer?.started(node.slot, id: node.memberID, at: now)
        reportUsers(of: node)
        refreshLinks()
    }

    /// The process has ended. It starts again unless its machine is out of use.
    func ended(_ node: Node) {
        connectionsLost(node)
        refreshLinks()
        guard node.condition == .down else { return }
        let pause: Interval = faultsActive ? operatorDice.interval(.milliseconds(100) ... .seconds(20)) : .milliseconds(500)
        let epoch = node.epoch
        at(pause) { if node.epoch == epoch { node.start() } }
    }

    /// The member has stopped because it was removed.
    func removed(_ node: Node) {
        node.note("stops: removed from the cluster")
        node.end(power: false)
        node.condition = .removed
    }
}
