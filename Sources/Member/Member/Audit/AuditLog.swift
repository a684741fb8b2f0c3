import EtcdBase
import EtcdSystem
import Replica
import Synchronization

/// Writes one line about each call of a client (`--audit-log`), on a thread of its own.
///
/// No call waits for it: what the disk cannot take is left out, and a line says how many calls that were.
final class AuditLog: Sendable {
    private enum Work: Sendable {
        /// The time is in microseconds since 1970.
        case records([AuditRecord], at: Int64)
        case reopen
        case stop
    }

    private let inbox = Inbox<Work>()
    private let file: RollingFile
    private let logger: Logger
    private let waiting = Atomic(0)
    private let leftOut = Atomic(0)
    /// Each keeps the requests of its batch in memory.
    private static let waitingMax = 100_000

    init(_ file: RollingFile, logger: Logger) {
        self.file = file
        self.logger = logger
    }

    /// Called on the replica's thread.
    func add(_ records: [AuditRecord]) {
        guard waiting.load(ordering: .relaxed) < Self.waitingMax else {
            leftOut.wrappingAdd(records.count, ordering: .relaxed)
            return
        }
        waiting.wrappingAdd(records.count, ordering: .relaxed)
        inbox.post(.records(records, at: Clock.wallNanoseconds / 1000))
    }

    /// Goes on in a new file if the present one has been renamed or removed.
    func reopenFile() { inbox.post(.reopen) }

    /// `run` returns when everything that was added before is written.
    func stop() { inbox.post(.stop) }

    func run() {
        var batch: [Work] = []
        var lines = ByteBuffer()
        var warnedAt: Instant?
        while true {
            inbox.wait()
            inbox.drain(into: &batch)
            var isStopping = false
            for work in batch {
                switch work {
                case .records(let records, let time):
                    for record in records { AuditLine.append(record, microseconds: time, to: &lines) }
                    waiting.wrappingSubtract(records.count, ordering: .relaxed)
                    if lines.count > 1 << 20 { write(&lines, &warnedAt) }
                case .reopen:
                    if !lines.isEmpty { write(&lines, &warnedAt) }
                    do throws(FileError) { try file.reopen() } catch { logger.warn("failed to reopen the audit log", ["error": .error(error)]) }
                case .stop: isStopping = true
                }
            }
            batch.removeAll(keepingCapacity: true)
            let count = leftOut.exchange(0, ordering: .relaxed)
            if count > 0 { AuditLine.append(leftOut: count, microseconds: Clock.wallNanoseconds / 1000, to: &lines) }
            if !lines.isEmpty { write(&lines, &warnedAt) }
            if isStopping { return }
        }
    }

    private func write(_ lines: inout ByteBuffer, _ warnedAt: inout Instant?) {
        do throws(FileError) { try file.append(lines.span) } catch {
            if warnedAt.map({ Clock.now - $0 >= .seconds(60) }) ?? true {
                logger.error("the audit log cannot be written; calls are still served, but are not recorded", ["error": .error(error)])
                warnedAt = Clock.now
            }
        }
        lines.removeAll()
    }
}
