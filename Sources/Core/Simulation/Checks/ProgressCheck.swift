import EtcdBase
import EtcdWire
import Replica

/// Checks that a cluster works while a `SteadyCondition` lasts. It repeats three phases:
///
/// 1. Recovery: every member must accept a write within a time limit. Requests may fail until then.
/// 2. Steady load: clients write, read and renew leases at every member. No request may fail, and there may be no election.
/// 3. One event: the leader is killed, a member joins, or a client writes a large value.
final class ProgressCheck {
    private unowned let world: World
    private let condition: SteadyCondition
    private var dice: Dice
    private var lastLease: Int64 = 0
    private var hasWrittenLargeValue: Bool = false
    /// The number of steady phases that have finished.
    private(set) var completedRounds: Int = 0

    private static let largeValueBytes: Int = 500_000
    private static let cyclesPerClient: Int = 3

    init(_ world: World, _ condition: SteadyCondition, seed: UInt64) {
        self.world = world
        self.condition = condition
        dice = Dice(seed: seed)
    }

    func start() { world.at(.seconds(1)) { [unowned self] in recover(from: "the start") } }

    private var electionTimeout: Interval { world.configuration.electionTimeout }
    private var lastTerm: Term { world.nodes.map(\.status.term).max() ?? .zero }

    private func fail(_ text: String) {
        guard world.faultsActive else { return }
        world.violate(.liveness, "\(text) (\(condition))")
    }

    /// Starts `work` for each member at a different time, and calls `next` when all have finished.
    private func forEachMember(_ work: @escaping (Int, _ done: @escaping () -> Void) -> Void, then next: @escaping () -> Void) {
        guard world.faultsActive else { return }
        var unfinished: Int = world.members.count
        for member in world.members {
            world.at(dice.interval(.zero...electionTimeout)) {
                work(member.slot) {
                    unfinished -= 1
                    if unfinished == 0 { next() }
                }
            }
        }
    }

    private func put(bytes: Int) -> Etcdserverpb.PutRequest {
        .with {
            $0.key = Array("key\(bytes)".utf8)
            $0.value = [UInt8](repeating: 0, count: bytes)
        }
    }

    // MARK: Recovery

    private func recover(from event: String) {
        // A killed member stays down for up to 20 s, and an election may need several attempts.
        let limit: Interval = .seconds(30) + electionTimeout.scaled(by: 20) + condition.transferTime(bytes: 3 * Self.largeValueBytes)
        let deadline: Instant = world.now + limit
        forEachMember { [unowned self] slot, done in
            retryWrite(at: slot, until: deadline, after: event, done)
        } then: { [unowned self] in
            // A leader with the only slow disk needs a moment to transfer its leadership.
            world.at(electionTimeout.scaled(by: 5)) { [unowned self] in runSteadyLoad() }
        }
    }

    private func retryWrite(at slot: Int, until deadline: Instant, after event: String, _ done: @escaping () -> Void) {
        guard world.faultsActive else { return }
        world.call(.put, put(bytes: 1), to: slot) { [unowned self] answer in
            if answer?.kind == .message { return done() }
            guard world.now < deadline else {
                return fail("\(world.nodes[slot].name) accepts no write after \(event): \(answer?.text ?? "no answer")")
            }
            world.at(.milliseconds(500)) { [unowned self] in retryWrite(at: slot, until: deadline, after: event, done) }
        }
    }

    // MARK: Steady load

    private func runSteadyLoad() {
        let term: Term = lastTerm
        forEachMember { [unowned self] slot, done in
            lastLease += 1
            let grant = Etcdserverpb.LeaseGrantRequest.with {
                $0.id = lastLease
                $0.ttl = 3600
            }
            expect(.leaseGrant, grant, at: slot) { [unowned self] in runCycles(Self.cyclesPerClient, lease: grant.id, at: slot, done) }
        } then: { [unowned self] in
            guard lastTerm == term else { return fail("the term rose from \(term) to \(lastTerm) although no member failed") }
            guard world.faultsActive else { return }
            completedRounds += 1
            causeEvent()
        }
    }

    private func runCycles(_ count: Int, lease: Int64, at slot: Int, _ done: @escaping () -> Void) {
        guard count > 0 else { return done() }
        let write: Etcdserverpb.PutRequest = put(bytes: 1)
        expect(.put, write, at: slot) { [unowned self] in
            expect(.range, Etcdserverpb.RangeRequest.with { $0.key = write.key }, at: slot) { [unowned self] in
                expect(.leaseKeepAlive, Etcdserverpb.LeaseKeepAliveRequest.with { $0.id = lease }, at: slot) { [unowned self] in
                    runCycles(count - 1, lease: lease, at: slot, done)
                }
            }
        }
    }

    private func expect(_ method: RequestMethod, _ request: some WireMessage, at slot: Int, then next: @escaping () -> Void) {
        guard world.faultsActive else { return }
        world.call(method, request, to: slot) { [unowned self] answer in
            let node: Node = world.nodes[slot]
            guard let answer, answer.kind != .failure else { return fail("\(method) fails at \(node.name): \(answer?.text ?? "no answer")") }
            if let stalled = world.nodes.first(where: \.status.isDiskStalled) { return fail("\(stalled.name) reports a stalled disk") }
            next()
        }
    }

    // MARK: Events

    private func causeEvent() {
        guard let leader = world.nodes.first(where: \.status.isLeader) else { return fail("no member is the leader") }
        let slot: Int = dice.pick(world.members).slot
        if let learner = world.members.first(where: { world.nodes[$0.slot].status.isLearner }) {
            let request = Etcdserverpb.MemberPromoteRequest.with { $0.id = learner.id.rawValue }
            expect(.memberPromote, request, at: dice.pick(world.voters).slot) { [unowned self] in recover(from: "a promotion") }
        } else if condition.bitsPerSecond != nil, !hasWrittenLargeValue {
            writeLargeValue(at: slot, leader: leader)
        } else if world.nodes.count == world.limits.founders, dice.happens(1, in: 2) {
            addMember(asking: slot)
        } else {
            leader.note("is killed")
            leader.end(power: dice.happens(1, in: 2))
            recover(from: "the loss of the leader")
        }
    }

    private func addMember(asking slot: Int) {
        world.add(asking: slot)
        world.at(world.configuration.requestTimeout.scaled(by: 2)) { [unowned self] in
            guard world.members.count > world.limits.founders else { return fail("no member can be added") }
            recover(from: "a join")
        }
    }

    /// The write may time out. A full queue breaks connections, so the leader is also told that it may have lost messages.
    private func writeLargeValue(at slot: Int, leader: Node) {
        hasWrittenLargeValue = true
        for node in world.nodes where node !== leader { world.post(.unreachable(node.memberID), to: leader, after: .milliseconds(200)) }
        world.call(.put, put(bytes: Self.largeValueBytes), to: slot) { [unowned self] _ in recover(from: "a large write") }
    }
}
