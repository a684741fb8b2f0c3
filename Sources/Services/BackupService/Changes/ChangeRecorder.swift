import EtcdBase
import EtcdClientCore
import EtcdSystem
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
    private var earlier = Catalogue()
    /// The member that has last confirmed the recording, and when.
    private var witness: (member: UInt64, time: Instant)?
    /// Since the last confirmation. If compactions come faster than all keys can be read, a new recording has to begin without their digest.
    private var gapsInRow = 0
    /// No cluster gets other data on all of its members in this time.
    private static let failoverTimeMax = Interval.seconds(10)

    /// A clock that is set back by less only makes the recorded time stand still.
    static let clockSlackMilliseconds: Int64 = 60_000

    init(_ settings: BackupSettings, _ queue: ChangeQueue, logger: Logger) { (self.settings, self.queue, self.logger) = (settings, queue, logger) }

    private var isStopping: Bool { queue.with { $0.isStopping } }

    func run() {
        readEarlier()
        var (turn, failures) = (0, 0)
        var backoff = Backoff(first: .milliseconds(250), limit: .seconds(1))
        var histories: KnownHistories = KnownHistories()
        while !isStopping {
            let endpoints = settings.client.endpoints
            let session = RecorderSession(settings.client, at: endpoints[turn % endpoints.count], queue)
            session.histories = histories
            let end = session.run { header in self.recording(of: header) }
            histories = session.histories
            recording?.finish()
            if session.witness != nil { (witness, gapsInRow) = (session.witness, 0) }
            failures = session.witness != nil ? 0 : failures + 1
            if failures == 0 { backoff.reset() }
            switch end {
            case .stopped: break
            case .gap(let reason): noteGap(reason)
            case .full: while !isStopping, queue.with({ $0.bytes }) > ChangeQueue.bytesMax / 2 { pause(.milliseconds(100)) }
            case .failed(let failure):
                turn += 1
                queue.with { $0.clusterFailure = failure }
                if failures == endpoints.count { logger.warn("no member reports changes; trying on", ["error": .string(failure.description)]) }
            }
            if failures > 0, failures % endpoints.count == 0 { pause(backoff.next()) }
        }
        queue.with { $0.hasRecorderStopped = true }
        queue.writer.wake()
    }

    private func pause(_ interval: Interval) { queue.wait(atMost: interval) { $0.isStopping } }

    private func readEarlier() {
        while !isStopping {
            do throws(BackupFailure) {
                earlier = try settings.storage.open(logger: logger).catalogue()
                return queue.with { $0.storageFailure = nil }
            } catch {
                queue.with { $0.storageFailure = error.description }
                pause(Interval.seconds(1).jittered)
            }
        }
    }

    /// Also returns whether the cluster's keys have to be compared with the recorded ones.
    private func recording(of header: Etcdserverpb.ResponseHeader) -> (Recording, isInDoubt: Bool) {
        guard let recording else { return (begin(header), gapsInRow < 2) }
        if let witness, witness.member != header.memberID, Clock.now - witness.time < Self.failoverTimeMax { return (recording, false) }
        witness = nil
        queue.with { ($0.sighting, $0.offer) = ($0.sighting + 1, nil) }
        // Another recorder may have taken this recording further, and the cluster may have lost those revisions.
        let stored = (try? settings.storage.open(logger: logger).catalogue()) ?? Catalogue()
        requestSnapshot(ifAnyOf: stored, follows: recording.file)
        guard let end = stored.files.filter({ $0.recording == recording.file.recording && $0.isWhole }).ends.last, end.last > recording.file.last
        else { return (recording, true) }
        return (record(after: end, isStored: true), true)
    }

    private func begin(_ header: Etcdserverpb.ResponseHeader) -> Recording {
        let (cluster, now) = (ClusterID(header.clusterID), Clock.wallNanoseconds / 1_000_000)
        defer { earlier = Catalogue() }
        guard let last = earlier.of(cluster).files.filter({ $0.isWhole && $0.until <= now + Self.clockSlackMilliseconds }).ends.last else {
            let revision = max(1, header.revision)
            let start = ChangeFile(cluster: cluster, recording: Entropy.number(), after: revision, last: revision, from: now, until: now)
            return record(after: start, isStored: false)
        }
        defer { requestSnapshot(ifAnyOf: earlier, follows: last) }
        return record(after: last, isStored: true)
    }

    /// A backup that was made while nothing was recorded may be of a history that has ended since. Only a new one shows that.
    private func requestSnapshot(ifAnyOf stored: Catalogue, follows file: ChangeFile) {
        guard let newest = stored.backups.of(file.cluster).newest(at: Clock.wallNanoseconds / 1_000_000_000) else { return }
        if newest.seconds >= file.until / 1000, !stored.files.contains(where: { $0.names(newest) && $0.recording == file.recording }) {
            queue.requestSnapshot()
        }
    }

    private func record(after start: ChangeFile, isStored: Bool) -> Recording {
        let made = Recording(after: start, settings, queue)
        recording = made
        queue.with { fields in
            (fields.recording, fields.sighting, fields.offer) = (start.recording, fields.sighting + 1, nil)
            if isStored { (fields.stored, fields.safeUntil) = (start, start.until) }
            // In the same step: a snapshot that began in between would be followed by a second one.
            if start.snapshotSeconds == 0 { fields.wantsSnapshot = true }
        }
        queue.schedule.wake()
        logger.info(
            isStored ? "resuming the recording of changes" : "recording changes",
            ["recording": .string(String(start.recording, radix: 16)), "after-revision": .int(start.last)])
        return made
    }

    private func noteGap(_ reason: String) {
        guard let file = recording.take()?.file else { return }
        (witness, gapsInRow) = (nil, gapsInRow + 1)
        queue.with { ($0.recording, $0.sighting, $0.offer) = (nil, $0.sighting + 1, nil) }
        queue.gaps.add()
        logger.error(
            "the recorded changes have a gap; a new snapshot is taken",
            ["reason": .string(reason), "after-revision": .int(file.last), "after": .string(WallTime.shortest(file.until * 1_000_000))])
    }
}
