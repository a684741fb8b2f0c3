import EtcdBase

/// Which reads are sent to a member, and who gets their answers.
///
/// A reader shares only a read that begins after it has come. The answer of one that is under way might lack a write that was
/// acknowledged before the reader asked. So one of several equal reads is under way, and all that come meanwhile share the next. That
/// one waits no longer than `patience`, so that a member that hangs holds up only those who have asked it.
struct SharedReads {
    struct Reader: Equatable {
        /// The call that waits for the answer.
        var stream: UInt64
        var host: Int
    }

    struct Read {
        let key: ReadKey
        var readers: [Reader]
        /// The latest of the readers.
        var deadline: Instant
        let since: Instant
        /// When it was sent; nil while it waits for the equal one before it.
        var begunAt: Instant?
        /// How often it was sent because the answer was older than what a reader had seen.
        var repetitions = 0
        /// Asks a member. It belongs to this read alone, since it carries the login of the reader.
        var call: ForwardedCall?
        /// The equal reads before and after it. `previous` counts only while this one waits.
        fileprivate var previous: Int?
        fileprivate var next: Int?
    }

    private var reads: [Read?] = []
    private var free: [Int] = []
    /// The last one of each key: the only one that more readers may join, if it has not begun.
    private var newest: [ReadKey: Int] = [:]
    private(set) var waitingCount = 0
    private let patience: Interval

    init(patience: Interval = .milliseconds(100)) { self.patience = patience }

    var isEmpty: Bool { newest.isEmpty && reads.allSatisfy { $0 == nil } }
    subscript(read: Int) -> Read? { reads[read] }
    mutating func set(_ call: ForwardedCall, of read: Int) { reads[read]?.call = call }

    /// A reader has come. Returns its read, and whether that has to be sent now.
    mutating func add(_ reader: Reader, _ key: ReadKey, deadline: Instant, now: Instant) -> (read: Int, begins: Bool) {
        let last = newest[key]
        if let last, reads[last]?.begunAt == nil, let latest = reads[last]?.deadline {
            reads[last]?.readers.append(reader)
            reads[last]?.deadline = max(latest, deadline)
            return (last, false)
        }
        let read = Read(key: key, readers: [reader], deadline: deadline, since: now, begunAt: last == nil ? now : nil, previous: last)
        let place = free.popLast() ?? reads.count
        if place == reads.count { reads.append(read) } else { reads[place] = read }
        newest[key] = place
        guard let last else { return (place, true) }
        reads[last]?.next = place
        waitingCount += 1
        return (place, false)
    }

    /// A reader has left. True if the read was sent and nobody waits for it any more: end it.
    mutating func remove(stream: UInt64, from read: Int) -> Bool {
        reads[read]?.readers.removeAll { $0.stream == stream }
        guard let left = reads[read] else { return false }
        return left.readers.isEmpty && left.begunAt != nil
    }

    /// The answer has come, or there will be none. Returns the read that has to be sent now.
    mutating func end(_ read: Int, now: Instant) -> Int? {
        guard let ended = reads[read] else { return nil }
        precondition(ended.begunAt != nil, "a read ends after it has begun")
        reads[read] = nil
        free.append(read)
        if newest[ended.key] == read { newest[ended.key] = nil }
        return ended.next.flatMap { begin($0, now: now) }
    }

    /// The answer was too old for these readers. They wait for another one.
    mutating func repeatRead(_ read: Int, for readers: [Reader], now: Instant) {
        reads[read]?.readers = readers
        reads[read]?.begunAt = now
        reads[read]?.repetitions += 1
    }

    /// Those that have waited too long for the read before them, and have to be sent now.
    mutating func takeOverdue(now: Instant) -> [Int] {
        guard waitingCount > 0 else { return [] }
        let overdue = reads.indices.filter { place in
            guard let read = reads[place], read.begunAt == nil else { return false }
            return now - read.since >= patience
        }
        return overdue.compactMap { begin($0, now: now) }
    }

    /// Nil if everybody has left meanwhile.
    private mutating func begin(_ place: Int, now: Instant) -> Int? {
        guard let read = reads[place] else { return nil }
        waitingCount -= 1
        if let previous = read.previous { reads[previous]?.next = nil }
        reads[place]?.previous = nil
        reads[place]?.begunAt = now
        return read.readers.isEmpty ? end(place, now: now) : place
    }
}
