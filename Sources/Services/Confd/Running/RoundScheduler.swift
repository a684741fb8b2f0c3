import ConfdTemplates
import EtcdBase
import EtcdSystem

/// Decides which resource or reload runs next. Loop's thread.
///
/// A round takes the resources that are due one after the other, in the order of their files, because one may need the file of another.
/// A reload follows the last resource of the round that shares it. A step that is slow is left running, and the round goes on without it.
final class RoundScheduler {
    /// Is called when nothing is due, and when a step ends after `stop`.
    var onIdle: () -> Void = {}
    /// Is called between two rounds. While keys keep changing there is no idle time.
    var onRoundEnd: () -> Void = {}
    private(set) var jobs: [ResourceJob] = []
    private(set) var reloads: [SharedReload] = []

    private let context: ConfdContext
    private var settings: ConfdSettings { context.settings }
    private var round: [ResourceJob] = []
    private var hasRoundFailed = false
    /// The step for which the round waits.
    private var awaited: AnyObject?
    private var runs: [ResourceRun] = []
    private var runningReloads = 0
    private var batchEndsAt: Instant?
    private var isStopped = false
    private var isAboutToAdvance = false
    private let wakeUp: LoopAlarm
    private let patience: LoopAlarm

    private static let stepPatience = Interval.seconds(2)

    init(_ context: ConfdContext) {
        self.context = context
        (wakeUp, patience) = (LoopAlarm(context.loop), LoopAlarm(context.loop))
    }

    /// A stage file or a command is in use.
    var isWorking: Bool { runningReloads > 0 || runs.contains { !$0.isReading } }

    /// Makes these the resources, and has all of them run.
    func replace(_ resources: [(resource: TemplateResource, backend: KeyBackend)]) {
        let (earlierJobs, earlierReloads, now) = (Dictionary(jobs.map { ($0.resource.path, $0) }) { $1 }, reloads, Clock.now)
        reloads = []
        jobs = resources.map { resource, backend in
            let job = earlierJobs[resource.path] ?? ResourceJob(resource, backend)
            (job.resource, job.backend, job.reload) = (resource, backend, reload(for: resource, earlier: earlierReloads))
            job.force(at: now)
            return job
        }
        // A round that began again would never reach its last resources if it takes longer than the interval.
        round.removeAll { waiting in !jobs.contains { $0 === waiting } }
        advanceSoon()
    }

    private func reload(for resource: TemplateResource, earlier: [SharedReload]) -> SharedReload? {
        guard !settings.isSyncOnly, resource.reload != nil || context.application != nil else { return nil }
        // confd reloads after each file, and the next resource may count on that.
        let owner = settings.followsOriginal && resource.reload != nil ? resource.path : nil
        let serves = { (reload: SharedReload) in reload.command == resource.reload && reload.owner == owner }
        if let known = reloads.first(where: serves) { return known }
        reloads.append(earlier.first(where: serves) ?? SharedReload(resource.reload, owner: owner))
        return reloads.last
    }

    func changed(_ path: KeysPath, in backend: KeyBackend) {
        let now = Clock.now
        for job in jobs where job.backend === backend && job.resource.keys.contains(path) {
            if settings.batchInterval > .zero {
                let end = batchEndsAt.flatMap { $0 > now ? $0 : nil } ?? now + settings.batchInterval
                batchEndsAt = end
                job.schedule(at: min(job.dueAt ?? end, end))
            } else {
                job.changed(at: now, debounceMax: settings.debounceMax)
            }
        }
        advanceSoon()
    }

    /// Nothing more begins.
    func stop() {
        isStopped = true
        for run in runs { run.isCancelled = true }
    }

    // MARK: Rounds

    /// In a later turn of the loop, so that steps which end at once do not nest.
    private func advanceSoon() {
        guard !isAboutToAdvance else { return }
        isAboutToAdvance = true
        wakeUp.set(Clock.now) { [self] in advance() }
    }

    private func advance() {
        isAboutToAdvance = false
        guard !isStopped else { return onIdle() }
        guard awaited == nil else { return }
        let now = Clock.now
        if let reload = reloads.first(where: { dueAt($0, now).map { $0 <= now } ?? false }) { return start(reload) }
        if round.isEmpty {
            onRoundEnd()
            beginRound(now)
        }
        if !round.isEmpty { return start(round.removeFirst()) }
        if let next = (jobs.compactMap(dueAt) + reloads.compactMap { dueAt($0, now) }).min() { wakeUp.set(next) { [self] in advance() } }
        onIdle()
    }

    /// No file is replaced while its application reloads.
    private func dueAt(_ job: ResourceJob) -> Instant? { job.run == nil && job.reload?.isRunning != true ? job.dueAt : nil }

    private func dueAt(_ reload: SharedReload, _ now: Instant) -> Instant? {
        guard !reload.isRunning, let time = reload.dueAt(now: now), !round.contains(where: { $0.reload === reload }) else { return nil }
        return reload.command == nil ? max(time, context.application?.reloadableAt ?? time) : time
    }

    private func beginRound(_ now: Instant) {
        let due = jobs.filter { dueAt($0).map { $0 <= now } ?? false }
        guard !due.isEmpty else { return }
        // The watches of one transaction report a moment apart. Its files should still share one reload.
        round = jobs.filter { job in
            guard let time = dueAt(job) else { return false }
            return time <= now || (time <= now + .milliseconds(50) && job.reload != nil && due.contains { $0.reload === job.reload })
        }
        hasRoundFailed = false
        context.metrics.rounds.add()
    }

    private func wait(for step: AnyObject) {
        awaited = step
        // confd takes its resources one after the other, except when it watches.
        guard settings.followsOriginal ? settings.mode == .watch : settings.mode != .onetime else { return }
        patience.set(Clock.now + Self.stepPatience) { [self] in
            awaited = nil
            advanceSoon()
        }
    }

    private func ended(_ step: AnyObject) {
        if awaited === step {
            awaited = nil
            patience.cancel()
        }
        advanceSoon()
    }

    // MARK: Resources

    private func start(_ job: ResourceJob) {
        let (resource, began) = (job.resource, Clock.now)
        let run = ResourceRun(resource, context) { [self] outcome in
            runs.removeAll { $0 === job.run }
            job.run = nil
            context.metrics.processed(resource.destination, took: Clock.now - began, succeeded: (try? outcome.get()) != nil)
            switch outcome {
            case .success(let result): succeeded(job, result)
            case .failure(let error): failed(job, error)
            }
            ended(job)
        }
        job.begin()
        job.run = run
        runs.append(run)
        wait(for: job)
        run.start(job.backend, unless: job.rendered, isFirst: !job.hasSucceeded)
    }

    private func succeeded(_ job: ResourceJob, _ outcome: ResourceRun.Outcome) {
        job.succeeded(settings.mode == .watch ? outcome.entries : nil)
        guard let reload = job.reload, outcome.isChanged || outcome.reloadMarker != nil else { return }
        // An application that has not started yet will read the new file anyway.
        guard reload.command != nil || context.application?.startedAt != nil else { return }
        reload.request(for: job.resource, marker: outcome.reloadMarker, isChanged: outcome.isChanged)
    }

    private func failed(_ job: ResourceJob, _ error: ConfdError) {
        guard !isStopped else { return }
        let retryAt = retryPause(job.failed(error)).map { Clock.now + $0 }
        context.logger.error(
            "the file was not updated", ["resource": .string(job.resource.path), "dest": .string(job.resource.destination), "error": .error(error)])
        if let retryAt { job.force(at: min(job.dueAt ?? retryAt, retryAt)) }
        if !hasRoundFailed { context.metrics.failedRounds.add() }
        hasRoundFailed = true
        guard settings.failsFast else { return }
        for skipped in round { if let retryAt { skipped.force(at: retryAt) } else { skipped.begin() } }
        round = []
    }

    private func retryPause(_ failures: Int) -> Interval? { settings.mode == .onetime ? nil : settings.retryPause(after: failures) }

    // MARK: Reloads

    private func start(_ reload: SharedReload) {
        let served = reload.begin()
        runningReloads += 1
        wait(for: reload)
        let done = { [self] (failure: ConfdError?) in
            runningReloads -= 1
            finish(reload, served, failure)
            ended(reload)
        }
        guard let command = reload.command else { return context.application?.reload { done(nil) } ?? done(nil) }
        let limits = served.map(\.resource.reloadTimeout)
        let limit = limits.contains(.zero) ? .zero : limits.max() ?? .zero
        context.children.run(command, kind: "reload", for: served[0].resource.destination, limit: limit, done)
    }

    private func finish(_ reload: SharedReload, _ served: [(resource: TemplateResource, marker: String?)], _ failure: ConfdError?) {
        let files = LogValue.strings(served.map(\.resource.destination))
        guard let failure else {
            reload.succeeded(at: Clock.now)
            for case (let resource, let marker?) in served where reload.waiting[resource.destination] == nil { try? Files.remove(marker) }
            for (resource, _) in served where reload.command != nil { context.logAsOriginal(resource, "has been updated") }
            return context.logger.info("reloaded", ["dest": files])
        }
        // A command that stops this program would otherwise run again after every restart.
        guard !isStopped || !reload.isInherited else {
            for case (_, let marker?) in served { try? Files.remove(marker) }
            return context.logger.warn("a reload left pending by an earlier process was interrupted; it will not be retried", ["dest": files])
        }
        let outlook = settings.followsOriginal ? "is not repeated" : "is still to be done"
        context.logger.error("the reload has failed, and \(outlook)", ["dest": files, "error": .error(failure)])
        reload.failed(failure, serving: served, at: Clock.now) { settings.followsOriginal ? nil : retryPause($0) }
        guard settings.failsFast, settings.mode == .onetime else { return }
        for skipped in round { skipped.begin() }
        round = []
    }
}
