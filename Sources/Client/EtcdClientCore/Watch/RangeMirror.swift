import EtcdBase
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// Follows a range of keys, so that its owner can keep a copy that is always the cluster's state at one revision.
///
/// Decides when the keys have to be read again: after a compaction, after a restore of the cluster, and when the watch stays behind. It
/// keeps no keys itself, and never gives up. Loop's thread.
///
/// A restored cluster gives out the same revisions again, so that no revision shows a restore. But a restore restarts every member. So a broken
/// watch continues only over a connection that was already there when the copy was last known to be right. Otherwise the copy is first
/// compared with what the cluster has at its revision.
package final class RangeMirror: WatchReceiver, TimerHandler {
    package enum Update {
        /// All keys in ascending order. They replace the copy. The revision is lower than the last one if the cluster was restored.
        case loaded([Mvccpb.KeyValue], revision: Int64)
        /// All changes of one or more revisions, of which this is the last.
        case changed([Mvccpb.Event], revision: Int64)
        /// A quorum has confirmed that the copy is up to date. It is also the state at this revision.
        case confirmed(revision: Int64)
        /// An attempt has failed, and another follows.
        case failed(ClientError)
    }

    /// Of the last update; 0 before the first.
    package private(set) var revision: Int64 = 0
    /// When the copy was last known to have all acknowledged writes; nil before the keys are loaded.
    package private(set) var confirmedAt: Instant?
    /// Gets the events that arrive after a check has confirmed a later revision. They cancel each other out, so the copy does not need them.
    package var onOvertaken: (([Mvccpb.Event]) -> Void)?

    private let channel: Channel
    private let range: RawKeyRange
    private let confirmEvery: Interval
    private var report: ((Update) -> Void)?
    private let stream: WatchCall
    private var watcher: WatchCall.Watcher?
    private var load: RangeLoad?
    private var call: UnaryCall?
    private var timer = TimerID.none
    private var keyCount: Int64 = 0
    private var digest: RangeDigest = RangeDigest()
    /// The revision of the copy when a check last found that it lacks changes.
    private var behindAt: Int64?
    /// Runs while the watch may still bring those changes.
    private var lagTimer: SilenceTimer?
    private var lagPatience: GrowingLimit
    private var checkPatience = GrowingLimit(.seconds(3))
    private var loadPatience = GrowingLimit(.seconds(10))
    /// The cluster's revision in the last check that found the copy behind, and when that check began.
    private var awaited: (revision: Int64, since: Instant)?
    private var failures = 0
    /// Connections that were made until then lead to members with the history of the copy.
    private var vouchedAt: Instant = Instant(nanoseconds: .min)
    /// On which the watch was last created.
    private var followed: GRPCClientConnection?
    /// The revision that the owner waits for, and that of the copy when it was last compared for this reason.
    private var wanted: Int64 = 0
    private var hurriedAt: Int64?
    private var hurry = Hurry.idle(notBefore: Instant(nanoseconds: 0))

    private enum Hurry { case idle(notBefore: Instant), scheduled, asking }

    /// Begins at once. Every `confirmEvery` it asks the cluster whether the copy is up to date.
    package init(_ channel: Channel, _ range: RawKeyRange, confirmEvery: Interval = .seconds(1), _ report: @escaping (Update) -> Void) {
        self.channel = channel
        self.range = range
        self.confirmEvery = confirmEvery
        self.report = report
        lagPatience = GrowingLimit(confirmEvery)
        stream = WatchCall(channel)
        timer = channel.loop.schedule(Clock.now, self)
    }

    /// The keys are being loaded, and some have come.
    package var hasPartialLoad: Bool { load?.hasBegun == true }

    /// The watch has not broken since the copy was loaded or compared, so the cluster has not been restored since then.
    package var isUninterrupted: Bool { watcher != nil && watcher?.connection === followed }

    /// Nothing is reported any more.
    package func cancel() {
        (report, onOvertaken) = (nil, nil)
        halt()
        stream.close()
    }

    private func halt() {
        channel.loop.cancel(timer)
        lagTimer.take()?.cancel()
        load?.cancel()
        load = nil
        call?.cancel()
        call = nil
        if let watcher { stream.cancel(watcher) }
        (watcher, followed) = (nil, nil)
        (wanted, hurriedAt, hurry) = (0, nil, .idle(notBefore: Clock.now))
    }

    private func wait(_ time: Interval) {
        channel.loop.cancel(timer)
        timer = channel.loop.schedule(Clock.now + time, self)
    }

    package func timerFired(_ tag: UInt64, now: Instant) {
        guard watcher != nil else { return reload() }
        if case .scheduled = hurry { compareNow() } else { check() }
    }

    // MARK: Loading

    private func reload() { read(at: 0, watchingFrom: 0) }

    private func verify() { read(at: revision, watchingFrom: min(watcher?.nextRevision ?? .max, revision + 1)) }

    /// With `known`, the copy stays if it is the cluster's state at that revision.
    private func read(at known: Int64, watchingFrom next: Int64) {
        let target: Int64 = wanted
        halt()
        let began = Clock.now
        let load = RangeLoad(channel, range, at: known) { [weak self] outcome in
            guard let self else { return }
            switch outcome {
            case .success(let (keys, revision)) where known == 0 || revision != known: loaded(keys, revision, began: began)
            case .success(let (keys, _)):
                guard RangeDigest(keys) == digest else { return reload() }
                follow(from: next)
                catchUp(to: target)
            case .failure(let error):
                if error.code == GRPCCode.deadlineExceeded, channel.hasMember { loadPatience.noteExpiry(now: Clock.now) }
                failed(error)
            }
        }
        self.load = load
        load.silenceMax = loadPatience.value(now: began)
        load.start()
    }

    private func loaded(_ keys: [Mvccpb.KeyValue], _ revision: Int64, began: Instant) {
        self.revision = revision
        confirmedAt = began
        (keyCount, digest) = (Int64(keys.count), RangeDigest(keys))
        follow(from: revision + 1)
        report?(.loaded(keys, revision: revision))
    }

    private func follow(from next: Int64) {
        (load, behindAt, awaited, vouchedAt) = (nil, nil, nil, Clock.now)
        var options = WatchOptions()
        options.revision = next
        wait(confirmEvery)
        watcher = stream.watch(options.request(range), self)
    }

    package func failed(_ error: ClientError) {
        halt()
        wait(Interval.milliseconds(50).backedOff(times: failures, upTo: .seconds(1)).jittered)
        failures += 1
        report?(.failed(error))
    }

    // MARK: Changes

    /// The same connection proves nothing if it leads to a proxy.
    package func established() {
        guard let connection = watcher?.connection, connection !== followed, connection.readyAt <= vouchedAt else { return verify() }
        followed = connection
    }

    /// Progress notices are not used: members before 3.5.13 may send one ahead of the events that it covers.
    package func received(_ response: Etcdserverpb.WatchResponse) {
        guard !response.canceled else { return response.compactRevision > 0 ? reload() : failed(ClientError(WatchCanceled(response))) }
        // A check may have found that some changes cancel each other out.
        let events = response.events.filter { ($0.kv?.modRevision ?? 0) > revision }
        if events.count < response.events.count { onOvertaken?(Array(response.events.dropLast(events.count))) }
        guard let last = events.last?.kv?.modRevision else { return }
        for event in events { keyCount += event.type == .delete ? -1 : event.kv?.version == 1 ? 1 : 0 }
        for event in events { digest.apply(event) }
        revision = last
        failures = 0
        if let awaited, last >= awaited.revision { confirmedAt = max(confirmedAt ?? awaited.since, awaited.since) }
        report?(.changed(events, revision: last))
        catchUp(to: wanted)
    }

    // MARK: Checks

    /// Asks for the cluster's revision, which costs it little, and only if that is ahead, for a comparison of the keys.
    private func check() {
        let (began, known, count) = (Clock.now, revision, keyCount)
        var options = GetOptions()
        options.countOnly = true
        ask(.range, options.request(.key(range.key))) { [self] (response: Etcdserverpb.RangeResponse) in
            let present = response.header?.revision ?? 0
            guard present >= known else { return reload() }
            guard present > revision else { return confirm(revision, began) }
            guard revision == known else { return lag(behind: present, began) }
            ask(.txn, comparison) { [self] (response: Etcdserverpb.TxnResponse) in
                let present = response.header?.revision ?? 0
                guard revision == known, Self.count(in: response) == count else { return lag(behind: present, began) }
                // The comparison reads every key, so that a large range is compared less often.
                confirm(present, began, pauses: 1 + count / 10_000)
            }
        }
    }

    /// Counts the keys if none has changed since `revision`. If their number is the same, none was deleted either.
    private var comparison: Etcdserverpb.TxnRequest {
        var options = GetOptions()
        options.countOnly = true
        return .with {
            $0.compare = [Comparison(range, .less, .modRevision(revision + 1)).message]
            $0.success = [Operation.get(range, options).message]
        }
    }

    private static func count(in response: Etcdserverpb.TxnResponse) -> Int64? {
        if case .responseRange(let found)? = response.responses.first?.response { found.count } else { nil }
    }

    /// Brings `revision` to one that the cluster has reached, without waiting for the next check. For an owner that joins several mirrors.
    package func catchUp(to target: Int64) {
        guard watcher != nil else { return }
        wanted = max(wanted, target)
        // After a comparison that has found a difference, the watch brings it.
        guard revision < wanted, hurriedAt != revision, case .idle(let notBefore) = hurry else { return }
        call?.cancel()
        guard Clock.now < notBefore else { return compareNow() }
        hurry = .scheduled
        wait(notBefore - Clock.now)
    }

    private func compareNow() {
        let (began, known, count) = (Clock.now, revision, keyCount)
        (hurry, hurriedAt) = (.asking, known)
        channel.loop.cancel(timer)
        ask(.txn, comparison) { [self] (response: Etcdserverpb.TxnResponse) in
            let present = response.header?.revision ?? 0
            guard present >= known else { return reload() }
            // The pause grows with the work that the member has had.
            hurry = .idle(notBefore: Clock.now + min(.microseconds(5 * count), confirmEvery))
            if revision == known, Self.count(in: response) == count {
                confirm(present, began)
            } else {
                if revision >= present { confirmedAt = began } else { awaited = (present, began) }
                wait(confirmEvery)
            }
            catchUp(to: wanted)
        }
    }

    private func confirm(_ present: Int64, _ began: Instant, pauses: Int64 = 1) {
        revision = present
        confirmedAt = began
        (behindAt, awaited, failures) = (nil, nil, 0)
        wait(confirmEvery.scaled(by: pauses))
        report?(.confirmed(revision: present))
    }

    private func lag(behind present: Int64, _ began: Instant) {
        if behindAt != revision {
            awaitEvents()
        } else if lagTimer == nil {
            lagPatience.noteExpiry(now: Clock.now)
            return reload()
        }
        behindAt = revision
        if revision >= present { confirmedAt = began } else { awaited = (present, began) }
        wait(confirmEvery)
    }

    /// A large event may take any time to arrive, and a member with a slow disk applies changes later than the others.
    private func awaitEvents() {
        lagTimer?.cancel()
        lagTimer = SilenceTimer(lagPatience.value(now: Clock.now), on: channel.loop) { [self] in
            let call: GRPCClientCall? = watcher?.call
            return (call?.progressAt(), call?.allowance ?? .zero)
        } expire: { [self] in
            lagTimer = nil
        }
    }

    /// Only for requests that change nothing.
    private func ask<Response: WireMessage>(_ method: GRPCMethod, _ request: some WireMessage, _ take: @escaping (Response) -> Void) {
        let sentAt: Instant = Clock.now
        let limit: Interval = checkPatience.value(now: sentAt)
        call = channel.unary(method, request.encoded(), deadline: .distantFuture, silenceMax: limit, repeatable: true) { [self] outcome in
            if case .success = outcome {
                if let connection = watcher?.connection { vouchedAt = max(vouchedAt, min(sentAt, connection.lastReadAt)) }
                guard watcher?.connection != nil || (call?.connectedAt ?? .distantFuture) <= vouchedAt else { return verify() }
            }
            do throws(ClientError) { take(try Response(answer: outcome)) } catch {
                // A cluster that was away as a whole may come back restored, with another history for the same revisions.
                guard channel.hasMember, error.mayHaveRun else { return failed(error) }
                if error.code == GRPCCode.deadlineExceeded { checkPatience.noteExpiry(now: Clock.now) }
                hurry = .idle(notBefore: Clock.now)
                wait(confirmEvery)
                report?(.failed(error))
            }
        }
        call?.askAnotherMember(after: .seconds(1))
    }
}
