import EtcdBase
import EtcdWire
import Replica

/// The clients of a run with takeovers. Each put has a key of its own, and any member is asked. Both sites may serve for a time, so the answers are not
/// linearizable. These rules hold instead:
///
/// - A revision stands for one write, whoever has told it.
/// - A member answers no request that was sent after it heard that it is shut out.
/// - In the end each acknowledged write is in the cluster, or in the export of a member that has rejoined.
final class TakeoverLoad: WorldLoad {
    private struct Call {
        var slot: Int
        var sentAt: Instant
        /// Of a put.
        var key: [UInt8]?
        var isAudit: Bool = false
    }

    private unowned let world: World
    private var dice: Dice
    private var calls: [UInt64: Call] = [:]
    private var lastTicket: UInt64 = 0
    private var keys: [Int64: [UInt8]] = [:]
    private var acknowledged: [[UInt8]] = []
    private var isQuiet: Bool = false
    private(set) var isIdle: Bool = false
    private(set) var nextDeadline: Instant? = Instant(nanoseconds: 0)

    init(_ world: World, seed: UInt64) {
        self.world = world
        dice = Dice(seed: seed)
    }

    var waitsFor: String { "one leader, and no member that is shut out" }

    func quiesce(now: Instant) { (isQuiet, nextDeadline) = (true, now + .seconds(20)) }

    func connectionsLost(_ slot: Int, now: Instant) { calls = calls.filter { $0.value.slot != slot } }

    func step(now: Instant, members: [MemberView]) -> [Submission] {
        guard let due = nextDeadline, due <= now else { return [] }
        nextDeadline = isIdle ? nil : now + (isQuiet ? .seconds(2) : dice.interval(.milliseconds(1) ... .milliseconds(150)))
        guard !isIdle, let member = members.filter(\.isUp).randomPick(&dice) else { return [] }
        lastTicket += 1
        var call: Call = Call(slot: member.slot, sentAt: now, isAudit: isQuiet)
        var range: Etcdserverpb.RangeRequest = Etcdserverpb.RangeRequest()
        if isQuiet {
            let nodes: [Node] = world.nodes.filter { $0.condition != .removed }
            guard nodes.allSatisfy({ $0.status.isReady && $0.status.service == .serving && $0.status.leader == nodes[0].status.leader }) else {
                return []
            }
            // With one small message in flight, a member at the other site needs a round trip for each entry.
            guard nodes.allSatisfy({ $0.reportedApplied == nodes[0].reportedApplied }) else { return [] }
            (range.key, range.rangeEnd, range.keysOnly) = (Array("k".utf8), Array("l".utf8), true)
        } else if dice.happens(2, in: 3) {
            call.key = Array("k\(lastTicket)".utf8)
        } else {
            (range.key, range.serializable) = (Array("k\(lastTicket - UInt64(dice.below(Int(min(lastTicket, 50)))))".utf8), dice.happens(1, in: 2))
        }
        calls[lastTicket] = call
        let put: Bytes? = call.key.map { key in Etcdserverpb.PutRequest.with { $0.key = key }.encoded() }
        return [Submission(slot: member.slot, method: put == nil ? .range : .put, bytes: put ?? range.encoded(), ticket: lastTicket)]
    }

    func answered(_ answer: Answer, now: Instant) {
        guard let call = calls.removeValue(forKey: answer.ticket), answer.kind == .message else { return }
        let node: Node = world.nodes[call.slot]
        if let since = node.shutOutAt, since < call.sentAt {
            world.violate(.takeover, "\(node.name) serves, and has been shut out since \(since.inSeconds)")
        }
        if let key = call.key {
            acknowledged.append(key)
            return note(key, at: (try? Etcdserverpb.PutResponse(decoding: answer.bytes))?.header?.revision ?? 0)
        }
        let pairs: [Mvccpb.KeyValue] = (try? Etcdserverpb.RangeResponse(decoding: answer.bytes))?.kvs ?? []
        for pair in pairs { note(pair.key, at: pair.modRevision) }
        if let twice = pairs.first(where: { $0.version != 1 }) { world.violate(.durability, "the put of \(readable(twice.key)) was applied twice") }
        guard call.isAudit else { return }
        isIdle = true
        let kept: Set<[UInt8]> = world.sites.saved.union(pairs.map(\.key))
        if let lost = acknowledged.first(where: { !kept.contains($0) }) {
            world.violate(.durability, "the put of \(readable(lost)) was acknowledged, and is neither in the cluster nor in an export")
        }
    }

    private func note(_ key: [UInt8], at revision: Int64) {
        guard let other = keys.updateValue(key, forKey: revision), other != key else { return }
        world.violate(.takeover, "revision \(revision) was given to the puts of \(readable(other)) and \(readable(key))")
    }
}
