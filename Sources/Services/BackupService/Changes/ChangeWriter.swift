import Archives
import EtcdBase
import EtcdSystem
import Offline

/// Stores the recorder's changes in order, and tries again until that succeeds. A thread of its own.
///
/// Small files keep the loss small, and must not pile up. The writer cannot decrypt them, so it keeps their records in memory, and now and then stores
/// them again as one file. `ChangeUpkeep` then removes the small ones.
final class ChangeWriter {
    private let settings: BackupSettings
    private let queue: ChangeQueue
    private let logger: Logger
    private var storage: (any BackupStorage)?
    /// What was stored since the last merged file, and in how many files.
    private var merged: ChangeQueue.Piece?
    private var mergedFiles = 0

    static let fileBytesGoal = 4 << 20
    private static let mergedFilesMax = 200
    private static let mergedMillisecondsMax: Int64 = 300_000

    init(_ settings: BackupSettings, _ queue: ChangeQueue, logger: Logger) { (self.settings, self.queue, self.logger) = (settings, queue, logger) }

    func run() {
        while true {
            let (waiting, isLast) = queue.with { ($0.pieces, $0.hasRecorderStopped) }
            if let first = waiting.first {
                storeFirst(first, waiting.dropFirst())
            } else if isLast {
                storeMerged()
                return queue.with { $0.hasWriterStopped = true }
            } else {
                queue.writer.park()
            }
        }
    }

    private func storeFirst(_ first: ChangeQueue.Piece, _ others: ArraySlice<ChangeQueue.Piece>) {
        var (piece, count) = (first, 1)
        for next in others {
            guard piece.join(next) else { break }
            count += 1
        }
        do throws(BackupFailure) { try store(piece) } catch { return pause(after: error) }
        let hadFailed = queue.with { fields in
            fields.pieces.removeFirst(count)
            fields.bytes -= piece.records.count
            (fields.stored, fields.safeUntil) = (piece.file, max(fields.safeUntil, piece.confirmed))
            return fields.storageFailure.take() != nil
        }
        if hadFailed { logger.info("changes are stored again", ["revision": .int(piece.file.last)]) }
        if merged?.join(piece) != true {
            storeMerged()
            merged = piece
        }
        mergedFiles += 1
        if mergedFiles >= Self.mergedFilesMax || piece.file.until - (merged?.file.from ?? 0) >= Self.mergedMillisecondsMax { storeMerged() }
    }

    /// If that fails, the small files stay.
    private func storeMerged() {
        if mergedFiles > 1, let merged { try? store(merged) }
        // Credentials are read anew from time to time.
        (merged, mergedFiles, storage) = (nil, 0, nil)
    }

    private func store(_ piece: ChangeQueue.Piece) throws(BackupFailure) {
        let bytes: [UInt8]
        do throws(ArchiveError) { bytes = try settings.packing.pack(ChangeRecords.file(piece.file.header, records: piece.records.rawSpan)) } catch {
            throw BackupFailure(.storage, error.description)
        }
        var file = piece.file
        (file.bytes, file.checksum, file.suffix) = (bytes.count, CRC32C.checksum(bytes.rawSpan), settings.packing.suffix)
        if storage == nil { storage = try settings.storage.open(logger: logger) }
        try storage?.store(bytes, as: file)
    }

    private func pause(after failure: BackupFailure) {
        storage = nil
        let isFirst = queue.with { fields in
            defer { fields.storageFailure = failure.description }
            return fields.storageFailure == nil
        }
        if isFirst { logger.error("changes cannot be stored; trying again each second", ["error": .string(failure.description)]) }
        queue.wait(atMost: .seconds(1)) { _ in false }
    }
}

extension ChangeQueue.Piece {
    /// Appends the piece that follows this one. False if the two have to be files of their own.
    fileprivate mutating func join(_ next: Self) -> Bool {
        guard file.isLike(next.file), file.last == next.file.after, records.count + next.records.count <= ChangeWriter.fileBytesGoal else {
            return false
        }
        let (after, from) = (file.after, file.from)
        (file, confirmed) = (next.file, next.confirmed)
        (file.after, file.from) = (after, from)
        records += next.records
        return true
    }
}
