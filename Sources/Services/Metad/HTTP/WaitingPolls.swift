import EtcdBase
import EtcdHTTP
import EtcdSystem
import TextFormats

/// The long polls. Decides which of them a change concerns, and when each is answered. Loop's thread.
final class WaitingPolls: MetadataObserver, TimerHandler {
    final class Poll {
        fileprivate let stream: StreamHandle
        fileprivate let host: String
        fileprivate let path: MetadataPath
        fileprivate let format: AnswerFormat
        /// The client has the answer of this revision.
        fileprivate let since: Int64
        fileprivate let arrival = Clock.now
        fileprivate var view: ClientView
        fileprivate var interest: ClientView.Interest
        fileprivate var timer = TimerID.none
        /// Once a change concerns it: when it is answered unless more follow, and when at the latest.
        fileprivate var due: (at: Instant, latest: Instant)?

        init(
            _ stream: StreamHandle, _ host: String, _ path: MetadataPath, _ format: AnswerFormat, _ view: ClientView,
            _ interest: ClientView.Interest, since: Int64
        ) {
            (self.stream, self.host, self.path, self.format) = (stream, host, path, format)
            (self.view, self.interest, self.since) = (view, interest, since)
        }

        /// About what its entries in the index take.
        fileprivate var bytes: Int { 128 * interest.paths.count }
    }

    /// Changes below a directory are gathered until none has come for so long, but no longer than `gatheringMax`.
    private static let quietTime = Interval.milliseconds(100)
    private static let gatheringMax = Interval.seconds(1)

    private let store: MetadataStore
    private let responder: MetadResponder
    private let loop: EventLoop
    private let timeout: Interval
    private let metrics: MetadMetrics
    private var polls: [StreamHandle: Poll] = [:]
    private var byPath: [MetadataPath: Set<StreamHandle>] = [:]
    private var byHost: [String: Set<StreamHandle>] = [:]
    /// Those with a version that the store has not reached.
    private var ahead: Set<StreamHandle> = []
    private var aheadCheckedAt = Instant(nanoseconds: 0)
    /// Polls for the same answer are often due together, and share its bytes.
    private var shared: (generation: UInt64, turn: Instant, answers: [Question: EncodedAnswer]) = (0, Instant(nanoseconds: 0), [:])

    private struct Question: Hashable {
        let host: String
        let path: MetadataPath
        let format: AnswerFormat
    }

    init(_ store: MetadataStore, _ responder: MetadResponder, _ loop: EventLoop, timeout: Interval, _ metrics: MetadMetrics) {
        self.store = store
        self.responder = responder
        self.loop = loop
        self.timeout = timeout
        self.metrics = metrics
        store.observer = self
    }

    func add(_ poll: Poll) {
        polls[poll.stream] = poll
        byHost[poll.host, default: []].insert(poll.stream)
        if poll.since > store.version { ahead.insert(poll.stream) }
        schedule(poll, at: poll.arrival + timeout)
        metrics.waiting.set(Double(polls.count))
        index(poll)
        // A store that is the only copy is never behind.
        if poll.since > store.version, store.freshAt > poll.arrival { wake(poll) }
    }

    @discardableResult
    func remove(_ stream: StreamHandle) -> Poll? {
        guard let poll = polls.removeValue(forKey: stream) else { return nil }
        loop.cancel(poll.timer)
        ahead.remove(stream)
        Self.remove(stream, from: &byHost, poll.host)
        unindex(poll)
        metrics.waiting.set(Double(polls.count))
        return poll
    }

    /// Before the process ends.
    func answerAll() { for stream in Array(polls.keys) { answer(stream) } }

    private func index(_ poll: Poll) {
        for path in poll.interest.paths { byPath[path, default: []].insert(poll.stream) }
        responder.server.keep(poll.stream, poll.bytes)
    }

    private func unindex(_ poll: Poll) { for path in poll.interest.paths { Self.remove(poll.stream, from: &byPath, path) } }

    private static func remove<Key>(_ stream: StreamHandle, from index: inout [Key: Set<StreamHandle>], _ key: Key) {
        index[key]?.remove(stream)
        if index[key]?.isEmpty == true { index[key] = nil }
    }

    // MARK: Changes

    func changed(_ effects: [MetadataEffect], at revision: Int64) {
        guard !polls.isEmpty else { return }
        var hosts: [String: Bool] = [:]
        for effect in effects {
            switch effect {
            case .data(let path): changed(path, at: revision)
            case .host(let host, let isSeen): hosts[host] = isSeen && hosts[host] != false
            }
        }
        for (host, isSeen) in hosts {
            for poll in (byHost[host] ?? []).compactMap({ polls[$0] }) {
                if poll.since < revision, !isSeen || differs(poll, from: store.state) { wake(poll) }
                renew(poll)
            }
        }
    }

    private func changed(_ path: MetadataPath, at revision: Int64) {
        for depth in 0...path.names.count {
            for stream in byPath[MetadataPath(names: Array(path.names[..<depth]))] ?? [] {
                guard let poll = polls[stream], poll.since < revision, poll.due?.at != loop.now + Self.quietTime, poll.view.mayRead(path) else {
                    continue
                }
                wake(poll, after: depth == path.names.count && poll.interest.isDirect ? .zero : Self.quietTime)
            }
        }
    }

    func reloaded(from old: MetadataState, version: Int64) {
        for poll in Array(polls.values) {
            // What the client has is known only if its version is one that the old state covered.
            let isUnknown = poll.since > version && poll.since < store.version
            if store.version < version || isUnknown || poll.since <= version && differs(poll, from: old) { wake(poll) }
            renew(poll)
        }
    }

    /// A version that the cluster did not have when its poll arrived is from before a restore, or from another cluster.
    func advanced() {
        guard store.freshAt != aheadCheckedAt else { return }
        aheadCheckedAt = store.freshAt
        for poll in ahead.compactMap({ polls[$0] }) where poll.since <= store.version || poll.arrival < store.freshAt {
            ahead.remove(poll.stream)
            if poll.since > store.version { wake(poll) }
        }
    }

    /// Whether the present answer is another one than that of the poll's view of `state`.
    private func differs(_ poll: Poll, from state: MetadataState) -> Bool {
        guard poll.due == nil else { return false }
        do throws(MetadFailure) { return try poll.view.answer(poll.path, from: state.tree(of: .data)) != value(for: poll) } catch { return true }
    }

    private func value(for poll: Poll) throws(MetadFailure) -> ValueTree? {
        try store.state.view(of: poll.host)?.answer(poll.path, from: store.state.tree(of: .data))
    }

    /// The poll follows its host's present mapping and rules.
    private func renew(_ poll: Poll) {
        guard polls[poll.stream] != nil else { return }
        unindex(poll)
        responder.server.keep(poll.stream, -poll.bytes)
        poll.view = store.state.view(of: poll.host) ?? .nothing()
        poll.interest = poll.view.interest(in: poll.path) ?? ClientView.Interest()
        index(poll)
    }

    // MARK: Answers

    private func wake(_ poll: Poll, after pause: Interval = .zero) {
        let latest = min(poll.due?.latest ?? .distantFuture, loop.now + (pause == .zero ? .zero : Self.gatheringMax))
        let isScheduled = poll.due != nil && pause != .zero
        if poll.due == nil { metrics.woken.add() }
        poll.due = (min(latest, loop.now + pause), latest)
        if !isScheduled { schedule(poll, at: loop.now + pause) }
    }

    private func schedule(_ poll: Poll, at time: Instant) {
        loop.cancel(poll.timer)
        poll.timer = loop.schedule(time, self, tag: poll.stream.rawValue)
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        guard let poll = polls[StreamHandle(rawValue: tag)] else { return }
        if let due = poll.due, now < due.at { schedule(poll, at: due.at) } else { answer(poll.stream) }
    }

    private func answer(_ stream: StreamHandle) {
        guard let poll = remove(stream) else { return }
        guard poll.due != nil || poll.since <= store.version else {
            let failure = MetadFailure(503, "This instance has only version \(store.version), which is older than \(poll.since); try again")
            return responder.send(poll.format.answer(failure), to: stream)
        }
        if shared.generation != store.generation || shared.turn != loop.now { shared = (store.generation, loop.now, [:]) }
        let question = Question(host: poll.host, path: poll.path, format: poll.format)
        let answer = shared.answers[question] ?? poll.format.answer { () throws(MetadFailure) in try value(for: poll) }
        shared.answers[question] = byHost[poll.host] == nil ? nil : answer
        responder.send(answer, to: stream)
    }
}
