import EtcdBase

/// What a request waits for before it is admitted again.
enum WaitReason: Int8, CaseIterable, Sendable {
    /// The member has not caught up since its start.
    case catchingUp
    /// A job of the background thread needs the leader's database, which is being installed.
    case installation
    /// The keys of that database are being loaded.
    case keys
    /// The hash of another revision is being computed.
    case hashing
    /// The other members have yet to say whether they can take v2 writes.
    case v2Clearance
    /// A count of its prefix, or proposals in flight, decide whether the write fits the prefix's quota.
    case prefixQuota
    /// A compaction may make room for the write.
    case space
    /// A read barrier. `ReadQueue` keeps the request, since it shares the barrier with reads.
    case barrier
    /// Its client's turn. `LongAnswers` keeps the request, since it takes turns with long answers.
    case turn
}

/// The waits of one request so far.
struct WaitRecord: Sendable {
    /// When the last one began. A request that waits again for the same reason keeps its time.
    private(set) var since: Instant = .init(nanoseconds: 0)
    /// The present wait, or the one from which the request is admitted just now.
    private(set) var last: WaitReason?
    private var passed: UInt16 = 0

    mutating func begin(_ reason: WaitReason, now: Instant) {
        if last != reason { (since, last) = (now, reason) }
        passed |= 1 << reason.rawValue
    }

    func contains(_ reason: WaitReason) -> Bool { passed & 1 << reason.rawValue != 0 }
}

/// The requests that wait to be admitted again, in one queue for each reason. `Replica+Waiting.swift` puts them in and takes them out.
struct WaitingRoom {
    /// `account`: the prefix quota that the write waits for.
    typealias Entry = (waiting: WaitingRequest, account: QuotaAccount?)

    private var queues: [Queue<Entry>] = WaitReason.allCases.map { _ in .init() }
    private var bytes: [Int] = WaitReason.allCases.map { _ in 0 }
    private var total: Int = 0
    private let bytesMax: Int

    /// What a request takes besides its message.
    private static var overheadBytes: Int { 256 }

    /// `bytesMax`: for each reason.
    init(bytesMax: Int = 64 << 20) { self.bytesMax = bytesMax }

    func count(_ reason: WaitReason) -> Int { total == 0 ? 0 : queues[Int(reason.rawValue)].count }

    /// When the first request of that queue began to wait.
    func oldest(_ reason: WaitReason) -> Instant? { total == 0 ? nil : queues[Int(reason.rawValue)].first?.waiting.waits.since }

    func hasRoom(_ reason: WaitReason) -> Bool { bytes[Int(reason.rawValue)] < bytesMax }

    /// Its record names the reason.
    mutating func add(_ entry: Entry) {
        guard let reason = entry.waiting.waits.last else { preconditionFailure("a request waits without a reason") }
        queues[Int(reason.rawValue)].append(entry)
        bytes[Int(reason.rawValue)] += entry.waiting.block.count + Self.overheadBytes
        total += 1
    }

    mutating func takeFirst(_ reason: WaitReason) -> Entry? {
        guard total > 0, let entry = queues[Int(reason.rawValue)].popFirst() else { return nil }
        bytes[Int(reason.rawValue)] -= entry.waiting.block.count + Self.overheadBytes
        total -= 1
        return entry
    }
}
