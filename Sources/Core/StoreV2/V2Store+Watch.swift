/// Clients that wait for events.
extension V2Store {
    /// Waits for events of `path` from index `since` on; 0: from now on. Events that the history still has come at once.
    ///
    /// A client watches one path. Unless it wants a stream, it gets one event. Returns the index at which the watch begins.
    package mutating func watch(
        _ path: V2Path, isRecursive: Bool, isStream: Bool, since: UInt64, by client: V2WatchClient
    ) throws(V2Error) -> UInt64 {
        activity.watches &+= 1
        let first = since == 0 ? index + 1 : since
        guard first >= history.firstIndex else {
            throw V2Error(.eventIndexCleared, "the requested history has been cleared [\(history.firstIndex)/\(first)]", index: index)
        }
        var isDone = false
        var bytes = 0
        if first <= index {
            history.replay(path, isRecursive: isRecursive, from: first) { event in
                // A client has room for so much at once. It asks for the rest when it has read that.
                bytes += event.byteCount
                isDone = !isStream || bytes > Self.replayBytesMax
                watchers.tell(client, event, isLast: isDone)
                return !isDone
            }
        }
        if !isDone { watchers.add(client, path, isRecursive: isRecursive, isStream: isStream, since: max(first, index + 1)) }
        return index
    }

    private static let replayBytesMax = 256 << 10

    /// Ends all waiting. The clients ask again, from the index that they need.
    package mutating func dismissWatchers() { watchers.dismissAll() }

    /// The client has left.
    package mutating func stopWatching(_ client: V2WatchClient) { watchers.remove(client) }

    package var watcherCount: Int { watchers.count }
    package var hasNews: Bool { watchers.hasNews }

    /// What clients that wait have to be told since the last call, in order.
    package mutating func takeNews() -> V2News { watchers.takeNews() }

    /// This store takes the place of `older`, and some events between them are not known. So the clients that wait have to ask again.
    package mutating func replace(_ older: inout V2Store) {
        swap(&watchers, &older.watchers)
        activity = older.activity
        watchers.dismissAll()
    }

    /// Frees the keys of a store that is about to be replaced. Nothing may be read or written afterwards.
    package mutating func unload() {
        var empty = V2Store()
        empty.replace(&self)
        (empty.isStored, empty.index) = (isStored, index)
        self = empty
    }
}
