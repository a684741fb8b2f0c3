import EtcdBase
import EtcdWire
import Replica

/// A client with one watch stream and a few watches on it. When the stream ends, it resumes them at another member.
///
/// Permissions decide whether a user other than the administrator gets a watch, and keeps it. Such a client has one watch at a time, because a refusal
/// does not say which watch it is about, and tries another one after it.
struct WatchStreamClient {
    /// When it takes the next step: connect, request progress, or end the stream.
    var due: Instant
    var slot: Int?
    var user = ClientIdentity.root
    var ticket: UInt64 = 0
    var watches: [WatchCheck] = []
    /// The watches' ids on the present stream. A watch that a compaction cancelled continues under a new id, because in etcd the
    /// old one stays in use.
    var ids: [Int64] = []
    var lastID: Int64 = 0

    init(due: Instant) { self.due = due }
}

extension Workload {
    func streamIsDue(_ place: Int, _ now: Instant) {
        guard let slot = streams[place].slot else { return connect(place, now) }
        streams[place].due = later(now, mean: .seconds(8))
        switch dice.below(8) {
        case 0 where phase == .running:
            close(place, slot, now)
        case 0...3: send(.with { $0.requestUnion = .progressRequest(.init()) }, place, slot)
        default: break
        }
    }

    private func send(_ request: Etcdserverpb.WatchRequest, _ place: Int, _ slot: Int) {
        let stream = streams[place]
        outgoing.append(Submission(slot: slot, method: .watch, bytes: request.encoded(), ticket: stream.ticket, user: stream.user))
    }

    private func close(_ place: Int, _ slot: Int, _ now: Instant) {
        outgoing.append(Submission(slot: slot, method: nil, bytes: Bytes(), ticket: streams[place].ticket))
        disconnect(place, now)
    }

    /// In the end phase watches use only voters, because a learner that never catches up must not delay the run.
    private func connect(_ place: Int, _ now: Instant) {
        guard let slot = pickSlot(learnersToo: false) else {
            streams[place].due = later(now, mean: .milliseconds(500))
            return
        }
        if streams[place].watches.isEmpty {
            // At the end nobody grants what a user lacks.
            streams[place].user = phase == .running ? drawUser() : .root
            let count = streams[place].user == .root ? dice.within(1...3) : 1
            for _ in 0..<count { streams[place].watches.append(WatchCheck(drawWatch())) }
        }
        streams[place].slot = slot
        streams[place].ticket = nextTicket
        tickets[nextTicket] = Ticket(owner: .stream(place), slot: slot)
        nextTicket += 1
        streams[place].ids = [Int64](repeating: 0, count: streams[place].watches.count)
        streams[place].lastID = 0
        for watch in streams[place].watches.indices { create(place, watch) }
        streams[place].due = later(now, mean: .seconds(8))
    }

    private func create(_ place: Int, _ watch: Int) {
        guard let slot = streams[place].slot else { return }
        var request = streams[place].watches[watch].resumption
        streams[place].lastID += 1
        streams[place].ids[watch] = streams[place].lastID
        request.watchID = streams[place].lastID
        send(.with { $0.requestUnion = .createRequest(request) }, place, slot)
    }

    func disconnect(_ place: Int, _ now: Instant) {
        tickets[streams[place].ticket] = nil
        streams[place].slot = nil
        for watch in streams[place].watches.indices { streams[place].watches[watch].disconnected() }
        streams[place].due = later(now, mean: .milliseconds(phase == .running ? 3000 : 200))
    }

    func streamAnswered(_ place: Int, _ answer: Answer, _ now: Instant) {
        guard streams[place].ticket == answer.ticket, streams[place].slot == answer.slot else { return }
        guard answer.kind == .streamMessage else { return disconnect(place, now) }
        guard let response = try? Etcdserverpb.WatchResponse(decoding: answer.bytes) else {
            return witness.report(Violation(.watch, "a watch response that cannot be decoded", at: now))
        }
        if response.created, !response.canceled {
            do throws(Violation) { try witness.restarts.answered(response.header, at: now) } catch { witness.report(error) }
        }
        if streams[place].user != .root {
            let (request, user) = (streams[place].watches[0].request, streams[place].user)
            if response.created {
                witness.judgeWatch(request, by: user, answer.slot, response, isFirst: streams[place].lastID == 1, at: now)
            } else {
                witness.judgeWatching(request, by: user, answer.slot, response, at: now)
            }
            if response.canceled, !response.isCompaction {
                streams[place].watches = []
                return close(place, answer.slot, now)
            }
        }
        // −1 stands for the progress of all watches of the stream.
        let all = response.watchID == -1 && !response.canceled
        let chosen = streams[place].ids.indices.filter {
            all ? streams[place].watches[$0].isCreated : streams[place].ids[$0] == response.watchID
        }
        if chosen.isEmpty, !all {
            let reason = response.cancelReason
            witness.report(Violation(.watch, "a response for the unknown watch \(response.watchID): \(reason)", at: now))
        }
        for watch in chosen {
            do throws(Violation) {
                guard let end = try streams[place].watches[watch].receive(response, witness.model, at: now) else { continue }
                switch end {
                case .compacted: create(place, watch)
                case .cancelled(let reason): throw Violation(.watch, "cancelled unexpectedly: \(reason)", at: now)
                }
            } catch {
                witness.report(Violation(error.rule, "member \(answer.slot), \(error.text)", at: now))
            }
        }
    }

    private func drawWatch() -> Etcdserverpb.WatchCreateRequest {
        var request = Etcdserverpb.WatchCreateRequest()
        request.key = key(dice.below(mix.keys))
        switch dice.below(3) {
        case 0: request.rangeEnd = [0]
        case 1: (request.key, request.rangeEnd) = ([0], [0])
        default: break
        }
        switch dice.below(4) {
        case 0: request.startRevision = 1
        case 1: request.startRevision = lastRevision + Int64(dice.below(10))
        case 2: request.startRevision = max(1, lastRevision - Int64(dice.below(50)))
        default: break
        }
        request.prevKv = dice.happens(1, in: 2)
        request.progressNotify = dice.happens(1, in: 2)
        request.fragment = dice.happens(1, in: 4)
        if dice.happens(1, in: 5) { request.filters = [dice.happens(1, in: 2) ? .noput : .nodelete] }
        return request
    }
}
