import ConfdTemplates
import EtcdBase
import EtcdNetwork
import EtcdSystem

/// A backend in use: finds its nodes, and keeps track of its health and of the reads under way. Loop's thread.
final class KeyBackend {
    let settings: BackendSettings
    /// Why the last read or watch has failed; nil if it has not.
    private(set) var failure: ConfdError? = ConfdError("nothing has been read yet")

    private let loop: EventLoop
    private let logger: Logger
    private let metrics: ConfdMetrics.Backend
    private let resolver: Resolver
    private var source: (any KeySource)?
    private var paths: Set<KeysPath> = []
    private var listener: KeysListener?
    private var reads = 0
    private var isRetired = false
    private var warnedAt: Instant?

    init(_ settings: BackendSettings, _ loop: EventLoop, _ logger: Logger, _ metrics: ConfdMetrics) throws(ConfdError) {
        (self.settings, self.loop, self.logger) = (settings, loop, logger)
        self.metrics = metrics.backend(settings.name)
        resolver = Resolver(loop)
        if settings.serviceRecord == nil { _ = try open(settings) }
    }

    /// `changed` is nil if nothing is to be watched.
    func use(_ paths: Set<KeysPath>, changed: ((KeysPath) -> Void)?) {
        self.paths = paths
        listener = changed.map { KeysListener(changed: $0) { [weak self] in self?.watchReported($0) } }
        source?.use(paths, listener: listener)
    }

    func read(_ paths: [KeysPath], _ done: @escaping KeySource.Done) {
        let began = Clock.now
        reads += 1
        let finish: KeySource.Done = { [self] outcome in
            reads -= 1
            if case .failure(let error) = outcome { note(error) } else { note(nil) }
            metrics.read(took: Clock.now - began, failed: failure != nil)
            if isRetired, reads == 0 { source?.close() }
            done(outcome)
        }
        guard !paths.isEmpty else { return finish(.success(KeysReading())) }
        if let source { source.read(paths, finish) } else { findNodes(thenRead: paths, finish) }
    }

    /// Closes the connections when the last read has ended.
    func retire() {
        isRetired = true
        use([], changed: nil)
        if reads == 0 { source?.close() }
    }

    private func findNodes(thenRead paths: [KeysPath], _ done: @escaping KeySource.Done) {
        let name = settings.serviceRecord ?? ""
        resolver.services(name) { [self] outcome in
            do throws(ConfdError) {
                let records = try outcome.mapError { ConfdError($0) }.get()
                guard !records.isEmpty else { throw ConfdError("there are no SRV records for \(name); check --srv-domain or --srv-record") }
                var found = settings
                // Without a scheme, a node uses TLS if certificates are given.
                found.nodes = records.map { (settings.scheme == "https" ? "https://" : "") + $0.description }
                if let source { source.read(paths, done) } else { try open(found).read(paths, done) }
            } catch { done(.failure(error)) }
        }
    }

    private func open(_ settings: BackendSettings) throws(ConfdError) -> any KeySource {
        let opened = try settings.makeSource(loop, logger)
        logger.info("using a backend", ["backend": .string(settings.kind.rawValue), "nodes": .strings(settings.nodes)])
        source = opened
        opened.use(paths, listener: listener)
        return opened
    }

    private func watchReported(_ error: ConfdError?) {
        note(error)
        guard let error else { return }
        metrics.watchErrors.add()
        guard warnedAt.map({ Clock.now - $0 > .seconds(10) }) ?? true else { return }
        warnedAt = Clock.now
        logger.warn("a watch has failed, and is tried again", ["error": .error(error)])
    }

    private func note(_ error: ConfdError?) {
        failure = error
        metrics.health.set(error == nil ? 1 : 0)
    }
}
