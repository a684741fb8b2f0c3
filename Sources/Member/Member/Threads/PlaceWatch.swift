import EtcdBase

/// Notices that files which the member writes are no longer where its next start would look for them: deleted, moved, replaced, or on a file system that was
/// unmounted. Writes to such a file go on succeeding. Each thread watches its own files, so that it knows when it has renamed one itself.
struct PlaceWatch {
    private(set) var nextLook = Instant(nanoseconds: 0)
    /// Some file systems give an open file another number than its path. There only a missing file can be noticed.
    private var hasSeenSame = false
    private let onLoss: @Sendable (String) -> Void

    /// `onLoss` is called at most once, with what has happened.
    init(onLoss: @escaping @Sendable (String) -> Void) { self.onLoss = onLoss }

    mutating func lookIfDue(now: Instant, _ files: () -> [(path: String, place: FilePlace)]) {
        guard nextLook <= now else { return }
        nextLook = now.nextWholeSecond
        for (path, place) in files() {
            switch place {
            case .atItsPath: hasSeenSame = true
            case .missing: return report("\(path) is gone: it was deleted or moved, or its file system was unmounted")
            case .replaced where hasSeenSame: return report("\(path) is another file now: it was replaced, or another file system was mounted there")
            case .replaced, .unknown: break
            }
        }
    }

    private mutating func report(_ text: String) {
        nextLook = .distantFuture
        onLoss(text)
    }
}
