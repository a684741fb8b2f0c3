import EtcdWire

/// The options of a watcher, and marks that the hub uses.
struct WatcherOptions: OptionSet {
    let rawValue: UInt8

    static let noPut = WatcherOptions(rawValue: 1)
    static let noDelete = WatcherOptions(rawValue: 2)
    static let previousValue = WatcherOptions(rawValue: 4)
    static let progress = WatcherOptions(rawValue: 8)
    static let fragment = WatcherOptions(rawValue: 16)
    /// No event was sent since the last round of progress notifications.
    static let progressIsDue = WatcherOptions(rawValue: 32)
    /// A catch-up slice left events out because the stream was full.
    static let wasSkipped = WatcherOptions(rawValue: 64)
    /// A reader has its next slice.
    static let awaitsReader: WatcherOptions = .init(rawValue: 128)

    /// The options that change the events of a watcher, as a number from 0 to 7.
    var variant: Int { Int(rawValue & 7) }
}

extension WatcherOptions {
    init(_ request: borrowing Etcdserverpb.WatchCreateRequest) {
        self = []
        for filter in request.filters {
            if filter == .noput { insert(.noPut) }
            if filter == .nodelete { insert(.noDelete) }
        }
        if request.prevKv { insert(.previousValue) }
        if request.progressNotify { formUnion([.progress, .progressIsDue]) }
        if request.fragment { insert(.fragment) }
    }
}
