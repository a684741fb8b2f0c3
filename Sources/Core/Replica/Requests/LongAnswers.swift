import EtcdBase
import MVCC

/// A call of a client, as its loop numbers them.
struct ClientStream: Hashable {
    var loop: UInt8
    var ticket: UInt64
}

/// A job for the pool of readers.
package struct ReadWork: Sendable {
    enum Task {
        case answer(RowJob, ClientStream)
        case history(HistorySlice)
        case leaseKeys(LeaseListing)
    }

    let task: Task

    /// On any thread, but not while the map of the database is enlarged.
    package func run() {
        switch task {
        case .answer(let job, _): job.run()
        case .history(let slice): slice.run()
        case .leaseKeys(let listing): listing.run()
        }
    }
}

/// An answer that is made piece by piece.
struct LongAnswer {
    enum Content {
        /// The message of a unary call.
        case message(AnswerOutline)
        /// The messages of RangeStream.
        case stream(RangeCursor)
        /// A transaction that only reads, until its branches are chosen.
        case compares(LongCompares)
        /// The request cannot be cut, and is served as a whole when its client's turn comes.
        case whole(WaitingRequest)
        /// A call of usagepb.Usage, and the memory that it has before its first slice.
        case scan(any UsageScan, heldBytes: Int)
    }

    enum Awaited {
        /// It has the last part still to take.
        case client
        case reader
    }

    let call: ClientStream
    let client: ClientConnection
    let method: RequestMethod
    var content: Content
    /// The request has changed something, whatever becomes of its answer.
    var isApplied = false
    /// The store's revision when the answer began, for the headers of a stream.
    let visible: Int64
    let began: Instant
    /// Nil: it waits for its turn.
    fileprivate(set) var awaited: Awaited?
    /// To whom its bytes are counted; nil: to nobody.
    var source: TrafficLog.Source?

    /// The oldest revision that is still read.
    var revision: Int64 {
        switch content {
        case .message(let outline): outline.revision
        case .stream(let rows): rows.revision
        case .compares(let txn): txn.revision
        case .whole: .max
        case .scan(let scan, _): scan.revision
        }
    }

    /// Bytes that are kept for it.
    var heldBytes: Int {
        switch content {
        case .message(let outline): outline.textBytes
        case .scan(_, let bytes): bytes
        case .compares(let txn): txn.message.count
        case .stream, .whole: 0
        }
    }

    var isScan: Bool { if case .scan = content { true } else { false } }

    var sortSize: SortSize? { if case .message(let outline) = content { outline.sortSize } else { nil } }
}

/// Answers that are being sorted, which needs memory for each key. The others wait here.
private struct Sorts {
    let countMax: Int
    var running: Set<ClientStream> = []
    var waiting = FairTurns()

    var hasRoom: Bool { running.count < countMax }

    /// False: it has to wait.
    mutating func begin(_ call: ClientStream) -> Bool {
        guard hasRoom || running.contains(call) else { return false }
        running.insert(call)
        return true
    }
}

/// Answers that take long, so that one of a gigabyte neither fills the memory nor holds up other requests.
///
/// The clients take turns, and each turn is a piece of work of a few milliseconds at most (`FairTurns`). A client's loop asks for the next part
/// when the client has taken most of the last one. All parts are read as of one revision. The index keeps that revision for a while when it is
/// compacted (`holdsCompaction`).
struct LongAnswers {
    private var answers: [ClientStream: LongAnswer] = [:]
    private var turns = FairTurns()
    /// By `SortSize`. A short range takes a third of a megabyte at most. The last is for scans, each of which fills a page of a megabyte.
    private var sorts = [Sorts(countMax: 64), Sorts(countMax: 1), Sorts(countMax: 32)]
    /// Whether the last two answers that were taken out are scans.
    private var wereScans = (last: true, before: true)
    /// Memory for answers that are being made.
    private(set) var heldBytes = 0

    private var sendsPartsUntil = Instant(nanoseconds: .min)
    /// Those that the readers have. The other answers wait here, where they take turns and need no memory.
    private var jobs: Int = 0
    private let jobsMax: Int

    init(readers: Int) { jobsMax = readers + 1 }

    /// An answer was sent in parts a moment ago, so that the next request may well be for another.
    func isSendingParts(now: Instant) -> Bool { now < sendsPartsUntil }

    mutating func notePart(now: Instant) { sendsPartsUntil = now + .milliseconds(100) }

    /// How much of an answer is read before its length is known. Those rows are looked up once instead of twice, but wait in memory. If the answer
    /// is likely to be a long one, that pays only for short rows.
    func textBytesMax(of outline: AnswerOutline, _ configuration: ReplicaConfiguration, now: Instant) -> Int {
        guard heldBytes < configuration.answerBytesInMaking else { return 0 }
        let atOnce: Int = configuration.answerBytesAtOnce
        if outline.hasShortRows { return max(atOnce, configuration.answerBytesInMaking / 2 - heldBytes) }
        return isSendingParts(now: now) ? TurnBudget.besideParts(atOnce) : atOnce
    }

    var isEmpty: Bool { answers.isEmpty }
    var hasWork: Bool { (!turns.isEmpty || sorts.contains { $0.hasRoom && !$0.waiting.isEmpty }) && jobs < jobsMax }

    var hasScans: Bool { !sorts[sorts.count - 1].running.isEmpty }

    /// The scan that was taken out takes turns with other answers, whose pieces are much longer than its slices.
    var alternatesWithPieces: Bool { !wereScans.before && hasWork }

    /// The answer's bytes are counted for `source`, if there is such an answer.
    mutating func count(_ call: ClientStream, to source: TrafficLog.Source) { answers[call]?.source = source }

    /// It is continued when the client's turn comes. `goesOn`: as in `FairTurns.add`.
    mutating func add(_ answer: LongAnswer, goesOn: Bool = false) {
        keep(answer)
        if let size = answer.isScan ? sorts.count - 1 : answer.sortSize?.rawValue {
            guard sorts[size].begin(answer.call) else { return sorts[size].waiting.add(answer.call, of: answer.client) }
        }
        turns.add(answer.call, of: answer.client, goesOn: goesOn)
    }

    /// The client has its last part still to take; `wantsMore` will come.
    mutating func suspend(_ answer: LongAnswer) {
        var answer = answer
        answer.awaited = .client
        keep(answer)
    }

    /// The answer goes on with `resume` when the job has run. A sort keeps its place meanwhile.
    mutating func hand(_ job: RowJob, of answer: LongAnswer, into effects: inout Effects) {
        var answer: LongAnswer = answer
        answer.awaited = .reader
        keep(answer)
        if let size = answer.sortSize { sorts[size.rawValue].running.insert(answer.call) }
        jobs += 1
        effects.reads.append(ReadWork(task: .answer(job, answer.call)))
    }

    /// Takes out the answer whose job has run. Nil: its client has left.
    mutating func resume(_ call: ClientStream) -> LongAnswer? {
        jobs -= 1
        guard answers[call]?.awaited == .reader else { return nil }
        answers[call]?.awaited = nil
        endSort(call)
        return remove(call)
    }

    private mutating func keep(_ answer: LongAnswer) {
        remove(answer.call)
        answers[answer.call] = answer
        heldBytes += answer.heldBytes
    }

    @discardableResult
    private mutating func remove(_ call: ClientStream) -> LongAnswer? {
        guard let answer = answers.removeValue(forKey: call) else { return nil }
        heldBytes -= answer.heldBytes
        return answer
    }

    mutating func wantsMore(_ call: ClientStream) {
        guard let answer = answers[call], answer.awaited == .client else { return }
        answers[call]?.awaited = nil
        turns.add(call, of: answer.client)
    }

    /// False if there is no such answer.
    mutating func end(_ call: ClientStream) -> Bool {
        endSort(call)
        return remove(call) != nil
    }

    private mutating func endSort(_ call: ClientStream) {
        for size in sorts.indices { sorts[size].running.remove(call) }
    }

    /// Takes out the one whose turn it is.
    mutating func takeNext() -> LongAnswer? {
        for size in sorts.indices {
            while sorts[size].hasRoom, let call = sorts[size].waiting.next() {
                guard let answer = answers[call] else { continue }
                sorts[size].running.insert(call)
                turns.add(call, of: answer.client)
            }
        }
        while let call = turns.next() {
            // Otherwise the client has left, or has asked twice.
            guard let answer = answers[call], answer.awaited == nil else { continue }
            // If it is not done, it comes back before another may begin.
            endSort(call)
            wereScans = (answer.isScan, wereScans.last)
            return remove(call)
        }
        return nil
    }

    /// A client that reads slowly must not keep the store from shrinking. After this time a compaction ends its answer.
    private static let compactionWait = Interval.seconds(60)
    /// The same where a client waits for the compaction, which it does for five seconds by default.
    private static let physicalCompactionWait = Interval.seconds(3)

    func holdsCompaction(to revision: Int64, isAwaited: Bool, now: Instant) -> Bool {
        let wait = isAwaited ? Self.physicalCompactionWait : Self.compactionWait
        return answers.values.contains { $0.revision < revision && now - $0.began < wait }
    }
}
