import EtcdBase
import EtcdWire
import Replica

/// Clients of the v2 API: some write and read, some wait for changes. At the end every member has to list the same keys.
final class V2Clients: WorldLoad {
    private struct Writer {
        var due: Instant
        var waiting: (ticket: UInt64, operation: Int, slot: Int)?
    }

    private struct Watcher {
        /// When it asks again; far away while it waits.
        var due: Instant
        var waiting: (ticket: UInt64, slot: Int)?
        /// Index of the last event.
        var index: UInt64 = 0
        /// Its place in the model's changes, once that is known.
        var place: Int?
        var isStream = false
        var hasBegun = false
    }

    private struct Audit {
        var slot: Int
        var due: Instant
        var ticket: UInt64?
        var isDone = false
        var difference = "no answer"
    }

    private let witness: V2Witness
    private var dice: Dice
    private var writers: [Writer] = []
    private var watchers: [Watcher] = []
    private var audits: [Audit] = []
    private var members: [MemberView] = []
    private var outgoing: [Submission] = []
    private var isResting = false
    /// Other loads have lower tickets.
    private var nextTicket: UInt64 = 1 << 39
    private var marks: UInt64 = 0
    private let keys: Int
    private let pause: Interval
    private static let patience = Interval.seconds(10)

    init(_ witness: V2Witness, seed: UInt64) {
        self.witness = witness
        dice = Dice(seed: seed)
        keys = dice.pick([1, 3, 10])
        pause = .milliseconds(Int64(dice.skewed(100...3000)))
        for _ in 0..<dice.within(1...4) { writers.append(Writer(due: start())) }
        for _ in 0..<dice.within(1...3) { watchers.append(Watcher(due: start())) }
    }

    private func start() -> Instant { Instant(nanoseconds: 0) + dice.interval(.zero...Interval.seconds(5)) }

    private func soon(_ now: Instant) -> Instant { now + dice.interval(.zero...pause.scaled(by: 2)) }

    // MARK: WorldLoad

    var nextDeadline: Instant? {
        if isIdle { return nil }
        return (writers.map(\.due) + watchers.map(\.due) + audits.filter { !$0.isDone }.map(\.due)).min()
    }

    func step(now: Instant, members: [MemberView]) -> [Submission] {
        self.members = members
        for place in writers.indices where writers[place].due <= now { write(place, now) }
        for place in watchers.indices where watchers[place].due <= now { watch(place, now) }
        if isResting { audit(now) }
        defer { outgoing.removeAll() }
        return outgoing
    }

    func answered(_ answer: Answer, now: Instant) {
        if let place = writers.firstIndex(where: { $0.waiting?.ticket == answer.ticket }), let waiting = writers[place].waiting {
            // A failure says nothing about whether the request has had its effect.
            if answer.kind == .message { witness.answered(waiting.operation, answer.bytes, at: now) }
            writers[place].waiting = nil
            writers[place].due = soon(now)
        } else if let place = watchers.firstIndex(where: { $0.waiting?.ticket == answer.ticket }) {
            told(place, answer, now)
        } else if let place = audits.firstIndex(where: { $0.ticket == answer.ticket }) {
            audits[place].ticket = nil
            audits[place].due = now + .milliseconds(300)
            guard answer.kind == .message else { return }
            let difference = witness.difference(answer.bytes, slot: answer.slot, at: now)
            audits[place].difference = difference ?? ""
            audits[place].isDone = difference == nil
        }
    }

    func connectionsLost(_ slot: Int, now: Instant) {
        for place in writers.indices where writers[place].waiting?.slot == slot {
            writers[place].waiting = nil
            writers[place].due = soon(now)
        }
        for place in watchers.indices where watchers[place].waiting?.slot == slot { end(place, now) }
        for place in audits.indices where audits[place].slot == slot && audits[place].ticket != nil {
            audits[place].ticket = nil
            audits[place].due = now + .milliseconds(300)
        }
    }

    func quiesce(now: Instant) { isResting = true }

    var isIdle: Bool { isResting && isQuiet && !audits.isEmpty && audits.allSatisfy(\.isDone) }

    /// Nothing changes any more, and every watcher knows.
    private var isQuiet: Bool {
        writers.allSatisfy { $0.waiting == nil } && witness.model.nextExpiration == nil
            && watchers.allSatisfy { $0.place == nil || $0.place == witness.model.changes.count - 1 }
    }

    var waitsFor: String {
        if let writer = writers.first(where: { $0.waiting != nil }) { return "the answer to a v2 client from member \(writer.waiting?.slot ?? 0)" }
        if let time = witness.model.nextExpiration { return "a v2 key to end, whose time is \(time)" }
        if !isQuiet { return "v2 watchers at \(watchers.map(\.place)) to be told of \(witness.model.changes.count) changes" }
        return audits.first { !$0.isDone }.map { "the v2 keys of member \($0.slot): \($0.difference)" } ?? "nothing"
    }

    private func send(_ method: RequestMethod, _ request: Etcdserverpb.Request, to slot: Int) -> UInt64 {
        nextTicket += 1
        outgoing.append(Submission(slot: slot, method: method, bytes: request.encoded(), ticket: nextTicket))
        return nextTicket
    }

    private func pickSlot() -> Int? {
        let able = members.filter { $0.isUp && !$0.isLearner }
        return able.isEmpty ? nil : dice.pick(able).slot
    }

    // MARK: Writers

    private func write(_ place: Int, _ now: Instant) {
        writers[place].waiting = nil
        guard !isResting else {
            writers[place].due = .distantFuture
            return
        }
        guard let slot = pickSlot() else {
            writers[place].due = soon(now)
            return
        }
        let request = drawRequest(now)
        let operation = witness.invoked(request, slot: slot, at: now)
        writers[place].waiting = (send(.v2, request, to: slot), operation, slot)
        writers[place].due = now + Self.patience
    }

    private func drawRequest(_ now: Instant) -> Etcdserverpb.Request {
        marks += 1
        var request = Etcdserverpb.Request()
        let key = "/v/k\(dice.below(keys))"
        (request.method, request.path, request.val, request.since) = ("PUT", "/1\(key)", "m\(marks)", marks)
        let known = witness.model.live(key)?.value ?? "m0"
        switch dice.below(14) {
        case 0, 1, 2:
            (request.method, request.val, request.since) = ("GET", "", 0)
            request.quorum = dice.happens(2, in: 3)
        case 3: request.prevExist = false
        case 4: request.prevExist = true
        case 5: request.prevValue = known
        case 6: (request.method, request.val) = ("DELETE", "")
        case 7: (request.method, request.val, request.prevValue) = ("DELETE", "", known)
        case 8: (request.method, request.path) = ("POST", "/1/q")
        case 9:
            guard let name = witness.model.queued.keys.min() else { break }
            (request.method, request.path, request.val) = ("DELETE", "/1\(name)", "")
        // A time to live; the clients' clocks agree with the true time.
        case 10, 11, 12: request.expiration = 1_700_000_000_000_000_000 + now.nanoseconds + Int64(dice.skewed(1...20)) * 1_000_000_000
        default: break
        }
        return request
    }

    // MARK: Watchers

    private func watch(_ place: Int, _ now: Instant) {
        guard let slot = pickSlot() else {
            watchers[place].due = soon(now)
            return
        }
        watchers[place].isStream = dice.happens(1, in: 2)
        var request = Etcdserverpb.Request()
        (request.method, request.path, request.wait, request.recursive) = ("GET", "/1/v", true, true)
        request.stream = watchers[place].isStream
        request.since = watchers[place].index == 0 ? 0 : watchers[place].index + 1
        watchers[place].hasBegun = false
        watchers[place].waiting = (send(.v2Watch, request, to: slot), slot)
        watchers[place].due = .distantFuture
    }

    private func end(_ place: Int, _ now: Instant) {
        watchers[place].waiting = nil
        watchers[place].due = now + .milliseconds(50)
    }

    private func told(_ place: Int, _ answer: Answer, _ now: Instant) {
        guard answer.kind == .streamMessage else {
            // The history of this member no longer has the event: the client begins anew.
            if answer.kind == .message { (watchers[place].index, watchers[place].place) = (0, nil) }
            return end(place, now)
        }
        guard watchers[place].hasBegun else {
            watchers[place].hasBegun = true
            return
        }
        guard let told = witness.told(answer.bytes, after: watchers[place].place, slot: answer.slot, at: now) else { return }
        (watchers[place].place, watchers[place].index) = told
    }

    // MARK: The end

    private func audit(_ now: Instant) {
        guard isQuiet else { return }
        if audits.isEmpty { audits = members.filter { !$0.isLearner }.map { Audit(slot: $0.slot, due: now) } }
        for place in audits.indices where !audits[place].isDone && audits[place].due <= now {
            audits[place].due = now + .seconds(2)
            guard let member = members.first(where: { $0.slot == audits[place].slot }) else {
                audits[place].isDone = true
                continue
            }
            guard member.isUp else { continue }
            var request = Etcdserverpb.Request()
            (request.method, request.path, request.recursive) = ("GET", "/1", true)
            audits[place].ticket = send(.v2, request, to: member.slot)
        }
    }
}

/// Several loads on one cluster. Their tickets must differ.
final class JointLoad: WorldLoad {
    private let loads: [any WorldLoad]

    init(_ loads: [any WorldLoad]) { self.loads = loads }

    var nextDeadline: Instant? { loads.compactMap(\.nextDeadline).min() }
    func step(now: Instant, members: [MemberView]) -> [Submission] { loads.flatMap { $0.step(now: now, members: members) } }
    func answered(_ answer: Answer, now: Instant) { for load in loads { load.answered(answer, now: now) } }
    func connectionsLost(_ slot: Int, now: Instant) { for load in loads { load.connectionsLost(slot, now: now) } }
    func quiesce(now: Instant) { for load in loads { load.quiesce(now: now) } }
    var isIdle: Bool { loads.allSatisfy(\.isIdle) }
    var waitsFor: String { loads.first { !$0.isIdle }?.waitsFor ?? "nothing" }
}
