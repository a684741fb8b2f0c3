/// A watcher, in 56 bytes. Its keys are in its selector, which other watchers may share.
struct Watcher {
    /// Its number on the stream.
    var id: Int64
    /// The watcher needs events from this revision on. Not updated while the watcher is live: then it has got all events up to
    /// `WatchHub.published`.
    var next: Int64
    /// The revision at which a client would create the watch again: after its last event, or where the watch began.
    var resumesAt: Int64
    var stream: UInt32
    var selector: UInt32
    var state: State
    var options: WatcherOptions
    /// The stream's watchers.
    var nextInStream = WatchHub.none
    var previousInStream = WatchHub.none
    /// Live: the selector's live watchers. Unsynced: the stream's unsynced watchers.
    var nextInState = WatchHub.none
    var previousInState = WatchHub.none
    /// The next watcher of the same selector in the present catch-up slice.
    var nextInSlice = WatchHub.none

    enum State: UInt8 {
        case unused
        /// Gets events as they are published.
        case live
        /// Gets events from the store's history until it has caught up.
        case unsynced
        /// Starts at a revision that does not exist yet.
        case waiting
        /// Cancelled, because its next revision was compacted. Its id stays in use until the client cancels it too.
        case compacted
    }
}
