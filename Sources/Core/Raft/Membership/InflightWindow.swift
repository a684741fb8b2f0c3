import EtcdBase

/// The unanswered append messages to one follower, each represented by the index of its last entry and its size. The ring grows up to `limit`
/// only when needed.
struct InflightWindow: Sendable {
    private typealias Sent = (end: LogIndex, bytes: Int)

    private var ends: [Sent] = []
    private var head = 0
    private(set) var count = 0
    /// The entry data in all messages.
    private(set) var bytes: Int = 0
    let limit: Int

    init(limit: Int) { self.limit = limit }

    var isFull: Bool { count == limit }

    mutating func add(_ end: LogIndex, bytes: Int) {
        precondition(count < limit)
        assert(count == 0 || self[count - 1].end < end)
        if count == ends.count { grow() }
        ends[(head + count) % ends.count] = (end, bytes)
        count += 1
        self.bytes += bytes
    }

    private subscript(position: Int) -> Sent { ends[(head + position) % ends.count] }

    /// Removes the messages that an acknowledgement of `index` answers.
    mutating func remove(through index: LogIndex) {
        while count > 0, ends[head].end <= index { removeFirst() }
    }

    mutating func removeFirst() {
        guard count > 0 else { return }
        bytes -= ends[head].bytes
        head = (head + 1) % ends.count
        count -= 1
    }

    mutating func removeAll() {
        head = 0
        count = 0
        bytes = 0
    }

    private mutating func grow() {
        let size = Swift.min(limit, Swift.max(8, ends.count * 2))
        var larger: [Sent] = []
        larger.reserveCapacity(size)
        for position in 0..<count { larger.append(self[position]) }
        while larger.count < size { larger.append((.zero, 0)) }
        ends = larger
        head = 0
    }
}
