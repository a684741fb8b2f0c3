import EtcdBase
import EtcdClientCore
import EtcdPlatform
import EtcdWire

/// Records the cluster's changes, through one member after the other. Decides whether a recording goes on or a new one begins. A thread of its own.
///
/// A new recording begins at the cluster's present revision, and asks for a snapshot afterwards. So a compaction during a long snapshot does no harm.
final class ChangeRecorder {
    private let settings: BackupSettings
    private let queue: ChangeQueue
    private let logger: Logger
    private var recording: Recording?
    /// What earlier processes have stored, until the cluster has said which one it is.
    private var earlier: [ChangeFile] = []

    /// A clock that is set back by less only makes the recorded time stand still.
    static let clockSlackMilliseconds: Int64 = 60_000

    init(_ settings: BackupSettings, _ queue: ChangeQueue, logger: Logger) { (self.settings, self.queue, self.logger) = (settings, queue, logger) }

    private var isStopping: Bool { queue.with { $0.isStopping } }

    func run() {
        readEarlier()
        var (turn, failures) = (0, 0)
        while !isStopping {
            let endpoints = settings.client.endpoints
            let session = RecorderSession(settings.client, at: endpoints[turn % endpoints.count], queue)
            let end = session.run { header in self.recording(of: header) }
            recording?.finish()
            failures = session.hasConfirmed ? 0 : failures + 1
            switch end {
            case .stopped: break
            case .gap(let reason): noteGap(reason)
            case .full: while !isStopping, queue.with({ $0.bytes }) > ChangeQueue.bytesMax / 2 { pause(.milliseconds(100)) }
            case .failed(let failure):
                turn += 1
                queue.with { $0.clusterFailure = failure.description }
                if failures == endpoints.count { logger.warn("no member reports changes; trying on", ["error": .string(failure.description)]) }
            }
            if failures > 0, failures % endpoints.count == 0 { pause(.milliseconds(250)) }
        }
        queue.with { $0.hasRecorderStopped = true }
        queue.writer.wake()
    }

    private func pause(_ interval: Interval) { queue.wait(atMost: interval) { $0.isStopping } }

    private func readEarlier() {
        while !isStopping {
            do throws(BackupFailure) {
                earlier = try settings.storage.open(logger: logger).listChanges().filter(\.isWhole)
                return queue.with { $0.storageFailure = nil }
            } catch {
                queue.with { $0.storageFailure = error.description }
                pause(.seconds(1))
            }
        }
    }

    private func recording(of header: Etcdserverpb.ResponseHeader) -> Recording {
        if let recording { return recording }
        let (cluster, now) = (ClusterID(header.clusterID), Clock.wallNanoseconds / 1_000_000)
        let own = earlier.filter { $0.cluster == cluster && $0.until <= now + Self.clockSlackMilliseconds }
        earlier = []
        let last = own.max { ($0.until, $0.last, $0.snapshotSeconds) < ($1.until, $1.last, $1.snapshotSeconds) }
        let revision = max(1, header.revision)
        let start = last ?? ChangeFile(cluster: cluster, recording: Entropy.number(), after: revision, last: revision, from: now, until: now)
        let made = Recording(after: start, settings, queue)
        recording = made
        queue.with { fields in
            (fields.recording, fields.offer) = (start.recording, nil)
            if let last { (fields.stored, fields.safeUntil) = (last, last.until) }
            // In the same step: a snapshot that began in between would be followed by a second one.
            if start.snapshotSeconds == 0 { fields.wantsSnapshot = true }
        }
        queue.schedule.wake()
        logger.info(
            last == nil ? "recording changes" : "resuming the recording of changes",
            ["recording": .string(String(start.recording, radix: 16)), "after-revision": .int(start.last)])
        return made
    }

    private func noteGap(_ reason: String) {
        guard let file = recording.take()?.file else { return }
        queue.with { $0.recording = nil }
        queue.gaps.add()
        logger.error(
            "the recorded changes have a gap; a new snapshot is taken",
            ["reason": .string(reason), "after-revision": .int(file.last), "after": .string(WallTime.shortest(file.until * 1_000_000))])
    }
}
