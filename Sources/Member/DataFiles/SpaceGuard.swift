import EtcdBase
import EtcdSystem
import Synchronization

/// Watches the room on the file systems of the log and the database, so that writes are refused, with the space alarm, before
/// either fails for want of it (ARCHITECTURE §6). Log thread.
package struct SpaceGuard {
    /// Always kept free, for what must go on when writes are refused: deletions, compactions, the log of both.
    package static let reserveBytes: Int64 = 8 << 20
    /// A check after so many bytes, or after so long.
    private static let stepBytes: Int64 = 1 << 20
    package static let interval = Interval.milliseconds(500)
    /// Applied writes that the database has not committed yet. They count as used space. The replica's turn sets them.
    package static let uncommittedBytes: Atomic<Int> = Atomic(0)

    private let directory: String
    private var writtenBytes: Int64 = 0
    private var lastCheck = Instant(nanoseconds: 0)
    /// Of the databases and snapshots, if it is on another file system.
    private let data: String?
    /// Where the room is lacking.
    package private(set) var lowDirectory: String?
    package var isLow: Bool { lowDirectory != nil }

    /// The log should keep only the segments that it needs.
    package var wantsShortLog: Bool { isLow || FilesInMemory.isMemoryScarce(at: directory) }

    /// Databases and snapshots that are removed would make room.
    package var isDataLow: Bool { lowDirectory == data ?? directory }

    /// On the file system that log and database share.
    package var isReserveGone: Bool { isLow && data == nil && (try? Files.freeBytes(directory)) ?? .max < Self.reserveBytes / 8 }

    /// `data`: the directory of the databases and snapshots, if it is another one.
    package init(_ directory: String, data: String? = nil) {
        self.directory = directory
        self.data = data.flatMap { Files.areOnOneFileSystem(directory, $0) ? nil : $0 }
    }

    /// Whether so much may be reserved ahead without taking what writes need next.
    package func hasRoom(for bytes: Int) -> Bool { room(in: directory) ?? .max >= Int64(bytes) + 2 * Self.reserveBytes }

    /// What is free once the database has caught up. Nil: the file system does not tell.
    package func room(in place: String) -> Int64? {
        let uncommitted: Int = place == data ?? directory ? Self.uncommittedBytes.load(ordering: .relaxed) : 0
        return (try? Files.freeBytes(place)).map { $0 - Int64(uncommitted) }
    }

    /// Notes a write. When it is time to look at the disk again, returns how much must be free.
    package mutating func wrote(_ bytes: Int, now: Instant) -> Int64? {
        writtenBytes += Int64(bytes)
        guard writtenBytes >= Self.stepBytes || now - lastCheck >= Self.interval else { return nil }
        // The database takes about what the log takes, and as much may come before the next look.
        let needed = Self.reserveBytes + 4 * writtenBytes
        writtenBytes = 0
        lastCheck = now
        return needed
    }

    /// Looks whether so much is free. The new state when it has changed.
    package mutating func look(for needed: Int64) -> Bool? {
        let wasLow = isLow
        let found = [directory, data].compactMap { $0 }.first { place in
            guard let free = room(in: place) else { return place == lowDirectory }
            // Removed files return their space little by little. While they do, half is enough until the next look.
            let isReturning = place == (data ?? directory) && SpaceReturn.isRunning
            return free < (wasLow ? 2 * needed : isReturning ? needed / 2 : needed)
        }
        lowDirectory = found
        return isLow == wasLow ? nil : isLow
    }
}
