import ConfdTemplates
import EtcdSystem

/// What all resources share. Loop's thread.
struct ConfdContext {
    let settings: ConfdSettings
    let loop: EventLoop
    let logger: Logger
    let metrics: ConfdMetrics
    let renderer: TemplateRenderer
    let work: BlockingWork
    let children: ChildProcesses
    let application: ChildApplication?

    /// A line of confd's log, for which scripts search.
    func logAsOriginal(_ resource: TemplateResource, _ state: String) {
        if settings.followsOriginal { logger.info("Target config \(resource.destination) \(state)") }
    }
}

/// One pass of a resource: read, render, check, install. Leaves the reload, and when to run, to `RoundScheduler`. Loop's thread.
final class ResourceRun {
    struct Outcome {
        /// What the file now shows.
        let entries: [KeysReading.Entry]
        var isChanged = false
        /// Set if the file's reload is still to be done, also if an earlier process has left that.
        var reloadMarker: String?
    }

    /// It writes nothing from now on.
    var isCancelled = false
    /// It has made no file yet, so the process may end.
    private(set) var isReading = true

    private let context: ConfdContext
    private let resource: TemplateResource
    private let update: FileUpdate
    private let done: (Result<Outcome, ConfdError>) -> Void
    private var reading = KeysReading()

    private static let cancelled = ConfdError("confd is stopping")

    /// `done` is called once.
    init(_ resource: TemplateResource, _ context: ConfdContext, done: @escaping (Result<Outcome, ConfdError>) -> Void) {
        (self.resource, self.context, self.done) = (resource, context, done)
        update = FileUpdate(resource: resource, settings: context.settings, renderer: context.renderer, logger: context.logger)
    }

    /// If the keys still are `rendered`, nothing is done.
    func start(_ backend: KeyBackend, unless rendered: [KeysReading.Entry]?, isFirst: Bool) {
        backend.read(resource.keys) { [self] outcome in
            proceed(outcome) { found in
                guard !found.hasEntries(rendered) || !found.absent.isEmpty else { return done(.success(Outcome(entries: found.entries))) }
                guard resource.backend.kind == .metad, found.entries.isEmpty, !resource.keys.isEmpty else { return render(found) }
                backend.read([resource.prefix]) { [self] outcome in proceed(outcome) { render(fromPrefix: $0, isFirst: isFirst) } }
            }
        }
    }

    /// metad has the same answer for keys that are gone and for a host that it does not know. In the second case the whole prefix is gone.
    /// yunify/confd then keeps the file only while it watches, and has rendered it before.
    private func render(fromPrefix all: KeysReading, isFirst: Bool) {
        if all.entries.isEmpty {
            let complaint = "metad has nothing at the prefix \(resource.prefix) for this host; check its mapping and its data"
            guard context.settings.followsOriginal, isFirst || context.settings.mode != .watch else { return done(.failure(ConfdError(complaint))) }
            context.logger.warn(complaint, ["dest": .string(resource.destination)])
        }
        render(KeysReading(entries: all.entries(within: resource.keys), revision: all.revision))
    }

    private func render(_ found: KeysReading) {
        (reading, isReading) = (found, false)
        context.work.run({ [update] () throws(ConfdError) in try update.prepare(found) }, then: { [self] in prepared($0) })
    }

    private func proceed<Value>(_ outcome: Result<Value, ConfdError>, _ next: (Value) -> Void) {
        switch outcome {
        case .success(let value): if isCancelled, isReading { done(.failure(Self.cancelled)) } else { next(value) }
        case .failure(let error): done(.failure(error))
        }
    }

    private var marksReload: Bool {
        resource.reload != nil && !context.settings.isSyncOnly && !context.settings.isNoop && !context.settings.followsOriginal
    }

    private func prepared(_ outcome: Result<FileUpdate.Finding, ConfdError>) {
        proceed(outcome) { finding in
            if context.settings.followsOriginal, context.settings.isNoop {
                context.logger.warn("Noop mode enabled. \(resource.destination) will not be modified")
            }
            switch finding {
            case .unchanged(let file):
                context.logger.debug("the file is up to date", ["dest": .string(resource.destination), "revision": .int(reading.revision)])
                if context.settings.followsOriginal { context.logger.debug("Target config \(resource.destination) in sync") }
                let isPending = marksReload && Files.stamp(file.reloadMarker) != nil
                done(.success(Outcome(entries: reading.entries, reloadMarker: isPending ? file.reloadMarker : nil)))
            case .wouldChange:
                context.logger.info("the file would change, but --noop keeps it", ["dest": .string(resource.destination)])
                done(.success(Outcome(entries: reading.entries)))
            case .staged(let stage, let file):
                context.logAsOriginal(resource, "out of sync")
                check(stage) { [self] failure in
                    guard let failure = isCancelled ? Self.cancelled : failure else { return install(stage, as: file) }
                    stage.discard()
                    done(.failure(failure))
                }
            }
        }
    }

    private func check(_ stage: StageFile, _ checked: @escaping (ConfdError?) -> Void) {
        guard let check = resource.check, !context.settings.isSyncOnly, !isCancelled else { return checked(nil) }
        do throws(ConfdError) {
            let command = try check.expanded(["src": stage.path, "dest": resource.destination], name: "check_cmd")
            context.children.run(command, kind: "check", for: resource.destination, limit: resource.checkTimeout, checked)
        } catch { checked(error) }
    }

    private func install(_ stage: StageFile, as file: DestinationFile) {
        context.work.run { [update, marksReload] () throws(ConfdError) in
            try update.install(stage, as: file, marksReload: marksReload)
        } then: { [self] outcome in
            if case .failure = outcome { stage.discard() }
            proceed(outcome) {
                context.logger.info("wrote the file", ["dest": .string(resource.destination), "revision": .int(reading.revision)])
                if resource.reload == nil || context.settings.isSyncOnly { context.logAsOriginal(resource, "has been updated") }
                context.metrics.wrote(resource.destination)
                done(.success(Outcome(entries: reading.entries, isChanged: true, reloadMarker: marksReload ? file.reloadMarker : nil)))
            }
        }
    }
}
