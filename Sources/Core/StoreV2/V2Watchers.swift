import EtcdBase

/// A client that waits for an event: its client loop and its stream there.
package struct V2WatchClient: Hashable, Sendable {
    package var loop: UInt8
    package var ticket: UInt64

    package init(loop: UInt8, ticket: UInt64) {
        self.loop = loop
        self.ticket = ticket
    }
}

/// Who waits for which path. Decides whom an event wakes, by the rules of v2.md §5.
///
/// The watched paths are a tree, so that an event costs a look-up for each component of its key, however many clients wait. A waiting client costs
/// about 150 bytes. What has happened is gathered, and the owner takes it at the end of its turn.
struct V2Watchers: ~Copyable {
    private struct Watcher {
        var client: V2WatchClient
        /// Earlier events are not for this client.
        var since: UInt64
        var isRecursive: Bool
        var isStream: Bool
        /// The watched path.
        var node: UInt32
        var next = V2Tree.none
        var previous = V2Tree.none
    }

    private var paths = V2Tree()
    /// The first watcher of each path, by slot.
    private var first = [V2Tree.none]
    private var watchers: [Watcher] = []
    private var vacant: [UInt32] = []
    private var slots: [V2WatchClient: UInt32] = [:]
    private var news = V2News()
    /// Positions in `news` of events from the history, by index.
    private var told: [UInt64: Int] = [:]

    var count: Int { slots.count }
    var hasNews: Bool { !news.isEmpty }

    mutating func takeNews() -> V2News {
        defer {
            news = V2News()
            told = [:]
        }
        return news
    }

    // MARK: Clients

    /// A client watches one path.
    mutating func add(_ client: V2WatchClient, _ path: V2Path, isRecursive: Bool, isStream: Bool, since: UInt64) {
        remove(client)
        var node = V2Tree.root
        for level in 0..<path.depth {
            let child = paths.child(node, path.name(level))
            node = child == V2Tree.none ? paths.add(path.name(level), to: node) : child
            while first.count < paths.slotCount { first.append(V2Tree.none) }
        }
        let next = first[Int(node)]
        let watcher = Watcher(client: client, since: since, isRecursive: isRecursive, isStream: isStream, node: node, next: next)
        let slot: UInt32
        if let free = vacant.popLast() {
            slot = free
            watchers[Int(free)] = watcher
        } else {
            slot = UInt32(watchers.count)
            watchers.append(watcher)
        }
        if next != V2Tree.none { watchers[Int(next)].previous = slot }
        first[Int(node)] = slot
        slots[client] = slot
    }

    mutating func remove(_ client: V2WatchClient) {
        guard let slot = slots.removeValue(forKey: client) else { return }
        let watcher = watchers[Int(slot)]
        if watcher.previous == V2Tree.none {
            first[Int(watcher.node)] = watcher.next
        } else {
            watchers[Int(watcher.previous)].next = watcher.next
        }
        if watcher.next != V2Tree.none { watchers[Int(watcher.next)].previous = watcher.previous }
        vacant.append(slot)
        forgetPath(watcher.node)
    }

    private mutating func forgetPath(_ last: UInt32) {
        var node = last
        while node != V2Tree.root, first[Int(node)] == V2Tree.none, paths.firstChild(node) == V2Tree.none {
            let parent = paths.parent(node)
            paths.remove(node)
            node = parent
        }
    }

    /// Ends all waiting without an event.
    mutating func dismissAll() {
        for client in watchers.indices.filter({ slots[watchers[$0].client] == UInt32($0) }).map({ watchers[$0].client }) {
            news.deliveries.append(.init(client: client, event: nil, isLast: true))
            remove(client)
        }
    }

    // MARK: Events

    /// An event from the history, for one client. Others who ask for it at the same time share it.
    mutating func tell(_ client: V2WatchClient, _ event: V2Event, isLast: Bool) {
        let position = told[event.index] ?? news.events.count
        if position == news.events.count {
            news.events.append(event)
            told[event.index] = position
        }
        news.deliveries.append(.init(client: client, event: position, isLast: isLast))
    }

    /// Wakes who watches the event's key, and who watches a directory above it recursively.
    mutating func notify(_ event: V2Event) {
        guard !slots.isEmpty else { return }
        let path = V2Path(event.node.key)
        var node = V2Tree.root
        for depth in 0...path.depth {
            if depth > 0 { node = paths.child(node, path.name(depth - 1)) }
            guard node != V2Tree.none else { return }
            let isKey = depth == path.depth
            // A path that loses its last watcher may go, together with those above it.
            let hasMore = !isKey && paths.firstChild(node) != V2Tree.none
            if first[Int(node)] != V2Tree.none, isKey || !path.isHidden(below: depth) { wake(node, event, isAnyKind: isKey) }
            if !isKey, !hasMore { return }
        }
    }

    /// Wakes who watches a path below the directory `top` of `tree`, which is about to be removed. Paths that do not exist are not concerned.
    mutating func notifyRemoval(of top: UInt32, in tree: borrowing V2Tree, at path: V2Path, _ event: V2Event) {
        guard !slots.isEmpty else { return }
        let start = paths.find(path)
        guard start != V2Tree.none else { return }
        var concerned: [UInt32] = []
        var pending = [(watched: start, removed: top)]
        while let (watched, removed) = pending.popLast() {
            var child = paths.firstChild(watched)
            while child != V2Tree.none {
                let twin = tree.child(removed, paths.name(child))
                if twin != V2Tree.none {
                    if first[Int(child)] != V2Tree.none { concerned.append(child) }
                    pending.append((child, twin))
                }
                child = paths.nextSibling(child)
            }
        }
        // Deepest last: waking a path's last watcher removes it, and a path above it only when nothing is left below.
        for node in concerned { wake(node, event, isAnyKind: true) }
    }

    private mutating func wake(_ node: UInt32, _ event: V2Event, isAnyKind: Bool) {
        var concerned: [UInt32] = []
        var slot = first[Int(node)]
        while slot != V2Tree.none {
            let watcher = watchers[Int(slot)]
            if isAnyKind || watcher.isRecursive, event.index >= watcher.since { concerned.append(slot) }
            slot = watcher.next
        }
        guard !concerned.isEmpty else { return }
        if news.events.last?.index != event.index { news.events.append(event) }
        for slot in concerned {
            let watcher = watchers[Int(slot)]
            news.deliveries.append(.init(client: watcher.client, event: news.events.count - 1, isLast: !watcher.isStream))
            if watcher.isStream { watchers[Int(slot)].since = event.index + 1 } else { remove(watcher.client) }
        }
    }
}

/// Events on their way to clients that wait.
package struct V2News: Sendable {
    package struct Delivery: Sendable {
        package var client: V2WatchClient
        /// Position in `events`. Nil: the client has to ask again.
        package var event: Int?
        /// The client gets nothing more.
        package var isLast: Bool
    }

    /// Each is written once, for all who get it.
    package var events: [V2Event] = []
    package var deliveries: [Delivery] = []

    package var isEmpty: Bool { deliveries.isEmpty }
}
