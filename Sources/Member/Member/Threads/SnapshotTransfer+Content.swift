import EtcdBase
import EtcdSystem
import Synchronization

extension SnapshotTransfer {
    /// The readers' end of a snapshot, which may take as much of the disk as the database until the last of them has gone. What `SnapshotFile.content` is
    /// here.
    ///
    /// Decides whose readers have to make room when the disk has none for another snapshot: those of the file that is read the slowest.
    final class Content: Sendable {
        let pipe: SnapshotPipe
        /// When a client had last taken a further hundredth of the file, in nanoseconds of the clock.
        private let progressAt = Atomic(Clock.now.nanoseconds)
        private let isGivenUp = Atomic(false)

        /// Of the whole process.
        private static let openCount = Atomic(0)
        /// Each costs a few descriptors, and up to as much of the disk as the database.
        static var areTooMany: Bool { openCount.load(ordering: .relaxed) > 32 }

        private struct Entry {
            weak var content: Content?
        }

        private static let entriesForClients = Mutex<[Entry]>([])
        /// At this pace, reading a whole file takes a quarter of an hour.
        private static let hundredthTimeMax = Interval.seconds(10)

        /// `isForClients`: false if it is for another member.
        init(_ pipe: SnapshotPipe, isForClients: Bool) {
            self.pipe = pipe
            Self.openCount.wrappingAdd(1, ordering: .relaxed)
            guard isForClients else { return }
            Self.entriesForClients.withLock { $0.append(Entry(content: self)) }
        }

        deinit {
            pipe.abandon()
            Self.openCount.wrappingSubtract(1, ordering: .relaxed)
        }

        private static var contentsForClients: [Content] {
            entriesForClients.withLock { entries in
                entries.removeAll { $0.content == nil }
                return entries.compactMap(\.content)
            }
        }

        /// The files that clients are reading. Those for other members are not among them.
        static var readByClients: (snapshots: Int, bytes: Int) {
            let contents = contentsForClients
            return (contents.count, contents.reduce(0) { $0 + $1.pipe.heldBytes })
        }

        /// Asks the readers of the slowest file to make room for another. False when all go on well: then they are soon done, and another must wait
        /// for them. True also as long as one is there that was asked before.
        @discardableResult
        static func giveUpSlowest(now: Instant = Clock.now) -> Bool {
            let contents = contentsForClients
            if contents.contains(where: \.mustMakeRoom) { return true }
            guard let slowest = contents.min(by: { $0.lastProgress < $1.lastProgress }), now - slowest.lastProgress > hundredthTimeMax else {
                return false
            }
            slowest.isGivenUp.store(true, ordering: .relaxed)
            return true
        }

        private var lastProgress: Instant { Instant(nanoseconds: progressAt.load(ordering: .relaxed)) }

        func noteProgress() { progressAt.store(Clock.now.nanoseconds, ordering: .relaxed) }

        /// The client loops look at this once a second.
        var mustMakeRoom: Bool { isGivenUp.load(ordering: .relaxed) }
    }
}
