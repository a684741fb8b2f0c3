import EtcdBase
import EtcdWire

/// The last 1,000 events, from which a watch can begin in the past (v2.md §5). Decides which of them a watch would have seen.
struct V2History {
    static let capacity = 1000
    /// Older events are dropped earlier if their keys and values take more. etcd has no such bound: 1,000 values may be 10 GB.
    static let bytesMax = 64 << 20

    /// A ring, as snapshots hold it.
    private(set) var ring = [V2Event?](repeating: nil, count: V2History.capacity)
    /// Position of the oldest event.
    private(set) var front = 0
    private(set) var count = 0
    private(set) var byteCount = 0

    /// Where the next event goes.
    var back: Int { (front + count) % Self.capacity }
    /// 0 without events.
    var firstIndex: UInt64 { count == 0 ? 0 : ring[front]?.index ?? 0 }
    var lastIndex: UInt64 { count == 0 ? 0 : ring[(back + Self.capacity - 1) % Self.capacity]?.index ?? 0 }

    /// Returns the positions of older events that had to go, other than by this event taking their place.
    mutating func append(_ event: V2Event) -> [Int] {
        if count == Self.capacity { _ = dropFirst() }
        ring[back] = event
        count += 1
        byteCount += event.byteCount
        var dropped: [Int] = []
        while byteCount > Self.bytesMax, count > 1 { dropped.append(dropFirst()) }
        return dropped
    }

    private mutating func dropFirst() -> Int {
        let position = front
        byteCount -= ring[position]?.byteCount ?? 0
        ring[position] = nil
        front = (front + 1) % Self.capacity
        count -= 1
        return position
    }

    /// Takes events that were read back, ordered by position. What is no gapless part of a ring is left out.
    mutating func restore(_ events: [(position: Int, event: V2Event)]) {
        self = V2History()
        for (_, event) in events.ordered(by: { $0.event.index < $1.event.index }) where event.index > lastIndex {
            // The ring goes on where it was, so that rows keep their places.
            if count == 0 { front = (events.first { $0.event.index == event.index }?.position ?? 0) % Self.capacity }
            _ = append(event)
        }
    }

    /// Calls `body` with the events from `index` on that a watch of `path` reports, until it returns false.
    ///
    /// As for a live watch, keys that are hidden below the path are left out, and a directory's end concerns the paths below it
    /// only.
    func replay(_ path: V2Path, isRecursive: Bool, from index: UInt64, _ body: (V2Event) -> Bool) {
        var position = 0
        var end = count
        while position < end {
            let middle = (position + end) / 2
            if let event = event(middle), event.index < index { position = middle + 1 } else { end = middle }
        }
        while position < count, let event = event(position) {
            position += 1
            if !event.isRefresh, concerns(event, path, isRecursive), !body(event) { return }
        }
    }

    private func event(_ number: Int) -> V2Event? { ring[(front + number) % Self.capacity] }

    private func concerns(_ event: V2Event, _ path: V2Path, _ isRecursive: Bool) -> Bool {
        if event.node.key == path.text { return true }
        let key = V2Path(event.node.key)
        if isRecursive, key.isInside(path), !key.isHidden(below: path.depth) { return true }
        guard event.action == .delete || event.action == .expire, event.previous?.isDirectory == true else { return false }
        return path.isInside(key)
    }
}

extension V2Event {
    /// About the memory that it takes.
    var byteCount: Int {
        func size(_ node: V2Node) -> Int { node.key.count + (node.value?.count ?? 0) }
        return size(node) + (previous.map(size) ?? 0) + 256
    }
}
