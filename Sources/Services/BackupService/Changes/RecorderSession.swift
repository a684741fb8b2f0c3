import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Offline

/// One watch on all keys, at one member. It is never resumed by the client: whoever answers next may have another history. The recorder's thread.
///
/// The watch begins with the last recorded revision, which is compared and not taken again. Beside it, a linearizable read four times a second shows
/// that nothing is missing, that the member is not cut off, and whether the cluster was compacted. Events are recorded during every wait.
/// `SteadyStatePoll` asks for what a watch does not see.
final class RecorderSession: WatchReceiver {
    enum End: Error {
        case stopped
        /// Too much waits for the storage.
        case full
        /// The recording cannot go on, for that reason.
        case gap(String)
        case failed(BackupFailure)
    }

    /// The member, and when it has last confirmed that nothing is missing.
    private(set) var witness: (member: UInt64, time: Instant)?
    /// The recorder hands them from one session to the next.
    var histories: KnownHistories = KnownHistories()
    private var nextSurvey: Instant = Clock.now
    private var member: UInt64 = 0
    private let source: ClientConfiguration
    private let endpoint: Endpoint
    private let queue: ChangeQueue
    private var client: BlockingClient?
    private var watcher: WatchCall.Watcher?
    private var recording: Recording?
    private var end: End?
    private var isEstablished = false
    /// The last recorded revision has not come again yet.
    private var isComparing = false
    private var lastEvent = Clock.now
    /// The newest read whose revision the watch has not reached, and a snapshot that was complete before it.
    private var awaited: (time: Int64, revision: Int64, snapshot: (backup: Backup, users: Int64)?)?
    /// The index that the member had applied before the next read.
    private var appliedIndex: Int64?
    private let poll = SteadyStatePoll()
    /// Leases that were seen since the last read. An id may be used again, so they are asked for again after that.
    private var recentLeases: Set<Int64> = []
    private var unaskedLeases: [Int64] = []
    private var leaseCalls = 0
    /// When the request to stop was noticed, and how long the changes up to then are waited for.
    private var stop: (time: Int64, limit: Instant)?

    /// Reads are sent at its multiples on the clock, so that one tells the state at the end of each second.
    private static let readPauseMilliseconds: Int64 = 250
    private static let answerPatience = Interval.milliseconds(500)
    private static let stopPatience = Interval.seconds(2)
    private static let silenceMax = Interval.seconds(20)
    private static let (pageKeysMax, pageBytesGoal): (Int64, Int64) = (20_000, 8 << 20)
    private static let (leaseCallsMax, openLeasesMax) = (128, 200_000)

    init(_ source: ClientConfiguration, at endpoint: Endpoint, _ queue: ChangeQueue) {
        (self.source, self.endpoint, self.queue) = (source, endpoint, queue)
    }

    /// `choose` gets the first answer of the cluster.
    func run(_ choose: (Etcdserverpb.ResponseHeader) -> (Recording, isInDoubt: Bool)) -> End {
        var configuration = source
        configuration.endpoints = [endpoint]
        do throws(ClientError) { client = try BlockingClient(configuration) } catch { return failure(error) }
        defer {
            watcher = nil
            client.take()?.close()
        }
        do throws(End) {
            let told: Result<Bytes, ClientError> = try ask(.status, TrackedCall.statusRequest)
            if case .failure(let error) = told, error.message == Etcdserverpb.StatusResponse.fenced { histories[endpoint.text] = nil }
            histories[endpoint.text] = try result(told) as Etcdserverpb.StatusResponse
            try compareHistories()
            let (recording, isInDoubt) = choose(try result(of: ask(.range, Self.read(at: 0))))
            self.recording = recording
            try check(recording, at: 0)
            if isInDoubt { try compareKeys(recording) }
            watch(recording)
            while true {
                let passed = Clock.wallNanoseconds / 1_000_000 % Self.readPauseMilliseconds
                let due = Clock.now + .milliseconds(Self.readPauseMilliseconds - passed)
                try check(recording, at: max(1, recording.file.compactRevision))
                while Clock.now < due { try turn(until: due) }
            }
        } catch {
            end = error
            return error
        }
    }

    private func failure(_ error: ClientError) -> End { .failed(SnapshotSource.explained(error, endpoint, user: source.user)) }

    // MARK: Calls

    private func turn(until limit: Instant = .distantFuture) throws(End) {
        if end == nil { client?.loop.turn(until: min(limit, Clock.now + .milliseconds(50))) }
        if let end { throw end }
        if queue.with({ $0.isStopping }), mayStop() { throw .stopped }
        askForLeases()
        recording?.handOverIfDue()
    }

    /// What was acknowledged before the signal may still be on its way.
    private func mayStop() -> Bool {
        guard isEstablished, let recording else { return true }
        let stop = stop ?? (time: recording.now, limit: Clock.now + Self.stopPatience)
        self.stop = stop
        return recording.confirmed > stop.time && recording.openLeases.isEmpty || Clock.now >= stop.limit
    }

    /// Gives up a member that is silent while another one answers. During an election all are silent, and the watch is worth keeping: a new one may
    /// come too late for the next compaction. A question that `isSlow` proves no silence.
    private func ask(_ method: GRPCMethod, _ request: Bytes, isSlow: Bool = false) throws(End) -> Result<Bytes, ClientError> {
        var outcome: Result<Bytes, ClientError>?
        let silenceMax: Interval = .seconds(isSlow ? 20 : 5)
        let sentAt: Instant = Clock.now
        var hasAskedOthers: Bool = isSlow
        var otherAnsweredAt: Instant = .distantFuture
        _ = client?.channel.unary(method, request, deadline: .distantFuture, silenceMax: silenceMax) {
            outcome = $0.mapError { ClientError(status: $0) }
        }
        while true {
            if let outcome { return outcome }
            guard !isSilent(for: Self.answerPatience, since: otherAnsweredAt) else {
                throw .failed(BackupFailure(.cluster, "\(endpoint) does not answer, while other members do"))
            }
            if !hasAskedOthers, isSilent(for: Self.answerPatience, since: sentAt) {
                hasAskedOthers = true
                for other in source.endpoints where other != endpoint {
                    _ = client?.channel(to: other).unary(.range, Self.read(at: 0), deadline: .distantFuture, silenceMax: silenceMax) { answer in
                        if case .success = answer { otherAnsweredAt = min(otherAnsweredAt, Clock.now) }
                    }
                }
            }
            try turn()
        }
    }

    /// Allows for the link's round trips, and for a large event that is still arriving.
    private func isSilent(for patience: Interval, since start: Instant) -> Bool {
        guard Clock.now >= start + patience, let channel = client?.channel else { return false }
        let allowance: Interval = channel.hasMember ? channel.allowance : channel.connectAllowance
        return Clock.now >= max(start, watcher?.progressAt() ?? start) + patience + allowance
    }

    private func result<Response: WireMessage>(_ outcome: Result<Bytes, ClientError>) throws(End) -> Response {
        do throws(ClientError) { return try Response(answer: .success(try outcome.get())) } catch { throw failure(error) }
    }

    private func result(of read: Result<Bytes, ClientError>) throws(End) -> Etcdserverpb.ResponseHeader {
        (try result(read) as Etcdserverpb.RangeResponse).header ?? .init()
    }

    private static func read(at revision: Int64) -> Bytes {
        Etcdserverpb.RangeRequest.with { ($0.key, $0.countOnly, $0.revision) = ([0], true, revision) }.encoded()
    }

    /// Leaves a member whose history another one has replaced. All are asked every few seconds, and nobody waits for their answers.
    private func compareHistories() throws(End) {
        if source.endpoints.count > 1, nextSurvey <= Clock.now {
            nextSurvey = Clock.now + .seconds(3) + (client?.channel.connectAllowance ?? .zero)
            for other in source.endpoints {
                _ = client?.channel(to: other).unary(.status, TrackedCall.statusRequest, deadline: nextSurvey) { [weak self] outcome in
                    if let told = try? Etcdserverpb.StatusResponse(answer: outcome) { self?.histories[other.text] = told }
                }
            }
        }
        if histories.isOutdated(endpoint.text) { throw .failed(SnapshotSource.outdated(endpoint)) }
    }

    /// The read fails if the cluster is compacted beyond `revision`.
    private func check(_ recording: Recording, at revision: Int64) throws(End) {
        let (recorded, time) = (recording.file, recording.now)
        guard time - Clock.wallNanoseconds / 1_000_000 <= ChangeRecorder.clockSlackMilliseconds else { throw .gap("the clock was set back") }
        let snapshot = queue.with { $0.offer }
        recentLeases = []
        let answer = try ask(.range, Self.read(at: revision))
        if case .failure(let error) = answer, error.isCompacted, revision > 0 {
            try learnCompaction(recording, beyond: revision)
            return try check(recording, at: 0)
        }
        let header = try result(of: answer)
        let status: Etcdserverpb.StatusResponse = try result(ask(.status, Bytes()))
        try compareHistories()
        if histories[endpoint.text]?.isSuperseded(at: header.revision, byBackupOf: recorded.last, seconds: recorded.until / 1000) == true {
            throw .failed(SnapshotSource.outdated(endpoint))
        }
        if let reason = HistoryCheck.objection(to: recorded, header, status) { throw .gap(reason) }
        if let appliedIndex { recording.note(idleEntries: saturatingDifference(appliedIndex, header.revision)) }
        appliedIndex = Int64(clamping: status.raftAppliedIndex)
        member = header.memberID
        let isUrgent = stop != nil || snapshot != nil
        let read = SteadyState.Point(milliseconds: time, revision: header.revision)
        if isEstablished, !isComparing, let state = try poll.run(after: read, status, isUrgent: isUrgent, self) {
            recording.note(state, leases: poll.leases)
        }
        if awaited == nil {
            awaited = (time, header.revision, snapshot)
            lastEvent = Clock.now
        }
        confirm(recording)
        guard isSilent(for: Self.silenceMax, since: lastEvent) else { return }
        if isComparing, isEstablished, header.revision == recorded.last { throw .gap("revision \(recorded.last) is another now: it was restored") }
        throw .failed(BackupFailure(.cluster, "\(endpoint) has changes, and does not send them"))
    }

    private func confirm(_ recording: Recording) {
        guard isEstablished, !isComparing, let awaited, awaited.revision <= recording.file.last else { return }
        (self.awaited, witness) = (nil, (member, Clock.now))
        recording.confirm(awaited.time)
        let isOffered = queue.with { fields in
            fields.clusterFailure = nil
            return fields.offer?.backup == awaited.snapshot?.backup && fields.offer.take() != nil
        }
        if isOffered, let (snapshot, users) = awaited.snapshot, snapshot.cluster == recording.file.cluster, snapshot.revision <= recording.file.last {
            recording.adopt(snapshot, users: users)
        }
    }

    /// Reads all keys as they were at the last recorded revision. Nothing less tells two histories apart whose last changes look the same.
    private func compareKeys(_ recording: Recording) throws(End) {
        var digest = KeyDigest()
        var request = Etcdserverpb.RangeRequest.with { ($0.key, $0.rangeEnd, $0.revision, $0.limit) = ([0], [0], recording.file.last, 16) }
        while true {
            let answer = try ask(.range, request.encoded(), isSlow: true)
            if case .failure(let error) = answer {
                if error.isCompacted {
                    throw .gap("the cluster was compacted beyond revision \(request.revision) before later changes were recorded")
                }
                if error.code == GRPCCode.resourceExhausted, request.limit > 1 {
                    request.limit /= 2
                    continue
                }
            }
            let page: Etcdserverpb.RangeResponse = try result(answer)
            let bytes: Int = 1 + digest.add(page: page.kvs)
            guard page.more, let last = page.kvs.last else { break }
            (request.key, request.limit) = (
                last.key + [0], max(1, min(request.limit * 4, Self.pageKeysMax, request.limit * Self.pageBytesGoal / Int64(bytes)))
            )
        }
        if let reason = recording.compare(digest) { throw .gap(reason) }
        lastEvent = Clock.now
    }

    /// Only a refused watch tells the revision of a compaction without hashing the whole store.
    private func learnCompaction(_ recording: Recording, beyond revision: Int64) throws(End) {
        var options = WatchOptions()
        options.revision = revision
        guard let probe = client?.watch(.key([0]), options) else { return }
        defer { probe.cancel() }
        let limit = Clock.now + .seconds(2) + (client?.channel.allowance ?? .zero)
        while Clock.now < limit {
            do throws(ClientError) { _ = try probe.next(within: 0) } catch {
                return recording.note(compaction: error.watchCanceled?.compactRevision ?? 0)
            }
            try turn()
        }
    }

    /// Nil if the member refuses, as one before 3.5 does with AuthStatus.
    func answer<Response: WireMessage>(to method: GRPCMethod, _ request: Bytes = Bytes(), isSlow: Bool = false) throws(End) -> Response? {
        let answer = try ask(method, request, isSlow: isSlow)
        if case .failure(let error) = answer, !error.isUnavailable, !error.isTimeout { return nil }
        return try result(answer) as Response
    }

    private func askForLeases() {
        while leaseCalls < Self.leaseCallsMax, let id = unaskedLeases.popLast() {
            leaseCalls += 1
            let request = Etcdserverpb.LeaseTimeToLiveRequest.with { $0.id = id }.encoded()
            _ = client?.channel.unary(.leaseTimeToLive, request, deadline: .distantFuture, silenceMax: .seconds(10)) { [self] outcome in
                leaseCalls -= 1
                guard end == nil else { return }
                do throws(ClientError) {
                    recording?.note(lease: id, seconds: try Etcdserverpb.LeaseTimeToLiveResponse(answer: outcome).grantedTTL)
                } catch {
                    if error.isUnavailable || error.isTimeout { failed(error) } else { recording?.note(lease: id, seconds: 0) }
                }
            }
        }
    }

    // MARK: The watch

    private func watch(_ recording: Recording) {
        var options = WatchOptions()
        // No fragments: a Go member takes time for them that grows with the square of the events, and so minutes for a large deletion.
        options.revision = recording.file.last
        (isComparing, unaskedLeases) = (HistoryCheck.hasPuts(recording.file.fingerprint), Array(recording.openLeases.keys))
        watcher = client?.watchStream.watch(options.request(.all), self)
    }

    func established() {
        if isEstablished, end == nil { end = .failed(BackupFailure(.cluster, "the watch at \(endpoint) has broken")) }
        isEstablished = true
    }

    func failed(_ error: ClientError) { if end == nil { end = failure(error) } }

    func received(_ response: Etcdserverpb.WatchResponse) {
        guard end == nil, let recording else { return }
        guard !response.canceled else {
            guard response.compactRevision > 0 else { return failed(ClientError(WatchCanceled(response))) }
            end = .gap("the cluster was compacted to revision \(response.compactRevision) before the changes up to it were recorded")
            return
        }
        guard let first = response.events.first?.kv?.modRevision else { return }
        let last = recording.file.last
        if let reason = isComparing && first != last ? "revision \(last) is another now: it was restored" : recording.add(response.events) {
            end = .gap(reason)
            return
        }
        (isComparing, lastEvent) = (false, Clock.now)
        unaskedLeases += ChangeRecords.newLeases(in: response.events, seen: &recentLeases, open: &recording.openLeases, openMax: Self.openLeasesMax)
        confirm(recording)
        if queue.with({ $0.bytes }) > ChangeQueue.bytesMax { end = .full }
    }
}
