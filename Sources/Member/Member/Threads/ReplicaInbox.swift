import EtcdBase
import EtcdSystem
import Glibc
import Replica
import Synchronization

/// What reaches the replica.
struct ReplicaInput: Sendable {
    enum Kind: Sendable {
        case requests(RequestBatch)
        case input(Replica.Input)
        /// A thread of the member cannot go on.
        case failed(String)
        /// 0: none.
        case quota(Int64)
        /// Is called when the replica's thread gets to it, which shows that it makes progress.
        case echo(@Sendable () -> Void)
        /// The member is about to stop: another is to lead.
        case handOver
        case stop
    }

    let kind: Kind
    /// About how many requests this is worth. Nil: only the replica's own thread deals with it. Like `isNews` it is found out once, because looking
    /// at what a kind carries copies it.
    let size: Int?
    /// Says only that entries are durable, here or on other members.
    let isNews: Bool
    /// What it takes of the `EntryCredit`.
    var entryBytes: Int = 0

    private init(_ kind: Kind, size: Int? = nil, isNews: Bool = false) {
        self.kind = kind
        self.size = size
        self.isNews = isNews
    }

    static func requests(_ batch: RequestBatch) -> Self {
        Self(.requests(batch), size: batch.weight)
    }

    static func input(_ input: Replica.Input) -> Self { Self(.input(input), size: input.weight, isNews: input.isNews) }

    static func failed(_ reason: String) -> Self { Self(.failed(reason)) }
    static func quota(_ bytes: Int64) -> Self { Self(.quota(bytes)) }
    static func echo(_ answer: @escaping @Sendable () -> Void) -> Self { Self(.echo(answer)) }
    static let handOver = Self(.handOver)
    static let stop = Self(.stop)
}

/// The way to the replica, for all threads of the member. The replica deals with what has come in turns, one at a time.
///
/// When much is going on, its own thread takes the turns, each with all that has gathered. A thread that brings little takes the turn itself when
/// none is under way: the answer is there before the other thread would have woken.
final class ReplicaInbox: Sendable {
    let inbox = Inbox<ReplicaInput>()
    /// If not, news waits in `inbox` for the next turn, and nobody takes one for it.
    let isNewsAwaited = Atomic(true)
    private let log: LogInbox
    /// Nil before the start and after the end. A thread that holds this lock takes neither that of the log nor a loop's.
    private let driver = TriedLock<ReplicaDriver?>(nil)
    /// Until then much is going on, and all turns belong to the replica's own thread. Nanoseconds.
    let busyUntil = Atomic<Int64>(0)
    let alarm = ReplicaAlarm()
    let backlog = AnswerBacklog(.ofProcess)
    let entryCredit: EntryCredit = .init()
    /// A thread takes at most so many turns in a row for others.
    private static let turnsMax = 3
    /// False: only the replica's own thread takes its turns (`--shared-turns=false`).
    let sharesTurns: Bool

    init(log: LogInbox = LogInbox(), sharesTurns: Bool = true) {
        self.log = log
        self.sharesTurns = sharesTurns
        if sharesTurns { inbox.waker.helper = { [unowned self] in takeTurn(in: nil) } }
    }

    var isHeldByThisThread: Bool { driver.isHeldByThisThread }

    /// Stops the process unless the calling thread has the replica.
    func assertOwner() { precondition(driver.isHeldByThisThread, "the replica is used by a thread that does not have its turn") }

    /// Leaves the turn to the replica's thread.
    func post(_ input: consuming ReplicaInput) { inbox.post(input) }

    /// Takes the turn at once if it is short, and otherwise leaves it to the replica's thread. `loop`: the one in whose turn this is. Its thread
    /// also writes to the log, if it has nothing else to do.
    func bring(_ input: consuming ReplicaInput, in loop: EventLoop) {
        loop.assertOwner()
        guard sharesTurns else { return post(input) }
        if add(input) { takeTurn(in: loop) }
    }

    /// Like `post`, for those that see to the turn themselves. False: there need not be one.
    func add(_ input: consuming ReplicaInput) -> Bool {
        let isNews = input.isNews
        inbox.add(input)
        // Either this thread sees that news is awaited by now, or the one that has found that out sees the news (`hasWork`).
        return !isNews || !sharesTurns || isNewsAwaited.load(ordering: .relaxed)
    }

    /// To be asked after each turn: others may have left something to the thread that took it.
    private var hasWork: Bool { isNewsAwaited.load(ordering: .relaxed) ? !inbox.isEmpty : inbox.contains { !$0.isNews } }

    private func takeTurn(in loop: EventLoop?) {
        precondition(!driver.isHeldByThisThread && !log.isHeldByThisThread, "a thread that has the replica or the log helps nobody")
        guard Clock.now.nanoseconds >= busyUntil.load(ordering: .relaxed) else { return inbox.waker.wake() }
        var receivers: [Waker] = []
        var turns = 0
        // A thread that finds the lock taken leaves what it has brought to the one that holds it, which looks again after its turn.
        while let isDone = driver.withLockIfAvailable({ $0?.shortTurn(self, &receivers) ?? false }) {
            turns += 1
            if isDone, !hasWork {
                loop?.expectEvent()
                break
            }
            guard isDone, turns < Self.turnsMax else {
                inbox.waker.wake()
                break
            }
        }
        for receiver in receivers where receiver !== log.inbox.waker || loop?.leave(log) != true {
            // The loop in whose turn this is takes its answers in the same turn.
            if loop?.isHelped == true || receiver === loop?.waker { receiver.wake() } else { receiver.help() }
        }
    }

    /// For a scrape, which should count every request that was answered. It waits a moment for a turn to end, and never for a long one.
    func updateMetrics() {
        guard !driver.isHeldByThisThread, !log.isHeldByThisThread else { return }
        let deadline: Instant = Clock.now + .milliseconds(2)
        while driver.withLockIfAvailable({ $0?.updateMetrics() != nil }) == nil, Clock.now < deadline { sched_yield() }
        // Others may have left their turns to the thread that had the lock.
        if hasWork { inbox.waker.wake() }
    }

    /// Runs `body` between two turns, while the replica has no view of the database.
    func withoutReader(_ body: @Sendable () -> Bool) -> Bool {
        assert(!isHeldByThisThread && !log.isHeldByThisThread, "a thread that has the replica or the log must not wait for the replica")
        // Others may have left their turns to the thread that had the lock.
        defer { inbox.waker.wake() }
        return driver.withLock { $0?.withoutReader(body) ?? body() }
    }

    /// The replica's thread, until the member ends.
    func run(_ makeDriver: () -> sending ReplicaDriver) {
        driver.withLock { $0 = makeDriver() }
        while driver.withLock({ $0?.turn(self) ?? false }) {
            if !hasWork { alarm.sleep(on: inbox, until: Clock.now.nextWholeSecond) }
        }
        driver.withLock { $0 = nil }
    }
}
