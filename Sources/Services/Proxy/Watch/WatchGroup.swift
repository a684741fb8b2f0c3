/// All watchers of one link that get the same events.
final class WatchGroup {
    let key: WatchKey
    unowned let link: WatchLink
    /// The feed that delivers what happens now.
    var main: WatchFeed?
    /// Feeds that began in the past. Each gives its watchers to `main` when it has caught up, or becomes it.
    var catchingUp: [WatchFeed] = []
    /// Watchers whose create request waits for the next question.
    var joining: [SharedWatcher] = []
    /// Watchers that belong to the group, joining ones included.
    var watcherCount = 0

    init(_ key: WatchKey, _ link: WatchLink) {
        self.key = key
        self.link = link
    }

    /// A feed that has, or soon will have, all events from `revision` on. Nobody waits for one that reads a long past: watchers of the present
    /// do not, and others only if it has at most `aheadMax` revisions to go.
    func feed(from revision: Int64, isPresent: Bool, aheadMax: Int64) -> WatchFeed? {
        if let main, revision > main.floor { return main }
        return isPresent ? nil : catchingUp.first { revision > $0.floor && revision - $0.position <= aheadMax }
    }
}
