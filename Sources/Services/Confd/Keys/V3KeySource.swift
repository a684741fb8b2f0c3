import ConfdTemplates
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire

/// Keys from etcd's v3 API. Each read is linearizable, and has one revision however many transactions it takes. Loop's thread.
final class V3KeySource: KeySource {
    private typealias Limits = (deadline: Instant, silenceMax: Interval)
    private typealias Collected = (Result<KeysReading, ClientError>) -> Void

    private let channel: Channel
    private let settings: BackendSettings
    private let logger: Logger
    /// Since when reads have found no connection.
    private var unreachableSince: Instant?
    private var listener: KeysListener?
    private var confirmEvery: Interval = .seconds(1)
    private var mirrors: [KeysPath: [RangeMirror]] = [:]
    /// Only for the paths that were denied as a whole.
    private var access: [KeysPath: KeysAccess] = [:]
    private var warned: Set<KeysPath> = []
    /// Only for the paths that were loaded over a slow link.
    private var values: [KeysPath: MirroredValues] = [:]
    /// The default of --max-txn-ops, until a member refuses so many.
    private var rangesMax = 128

    init(_ loop: EventLoop, _ settings: BackendSettings, _ logger: Logger) throws(ConfdError) {
        var configuration = ClientConfiguration(endpoints: settings.nodes.map { Endpoint($0) })
        for endpoint in configuration.endpoints where settings.kind == .etcdv3 {
            if case .malformed(let reason) = endpoint.place {
                throw ConfdError("the node \(endpoint) is not host:port or a URL with a port: \(reason)")
            }
        }
        (configuration.user, configuration.password) = (settings.user, settings.password)
        configuration.security = settings.security
        configuration.dialer = try settings.dialer(application: "h2")
        configuration.dialTimeout = settings.dialTimeout.seconds
        configuration.silence = SilenceLimits()
        channel = Channel(loop, configuration)
        (self.settings, self.logger) = (settings, logger)
        channel.onReady = { [unowned self] _ in
            unreachableSince = nil
            for path in values.keys { values[path]?.isTrusted = false }
        }
    }

    func close() { channel.close() }

    func read(_ paths: [KeysPath], _ done: @escaping Done) {
        read(paths, patience: min(.seconds(2), settings.dialTimeout), deadline: Clock.now + settings.requestTimeout, done)
    }

    /// After `patience` without progress it begins again, which takes it to another member than one that hangs.
    private func read(_ paths: [KeysPath], patience: Interval, deadline: Instant, _ done: @escaping Done) {
        let began = Clock.now
        unreachableSince = channel.hasMember ? nil : unreachableSince ?? began
        let giveUp = unreachableSince.map { $0 + settings.dialTimeout + channel.connectAllowance } ?? deadline
        guard began < min(giveUp, deadline) else { return done(.failure(failure(channel.hasMember ? "no answer in time" : channel.unavailableText))) }
        collectPermitted(paths, (deadline, min(patience, giveUp - began))) { [self] outcome in
            switch outcome {
            case .success(let reading):
                unreachableSince = nil
                warnOnce(aboutUnreadable: reading.unreadable)
                done(.success(reading))
            case .failure(let error) where error.isTimeout || error.isCompacted || (error.isUnavailable && Clock.now >= began + patience):
                read(paths, patience: patience.scaled(by: 2), deadline: deadline, done)
            case .failure(let error): done(.failure(failure(error.description, isFault: error.isLoginRejected)))
            }
        }
    }

    /// Permissions change. So a key that was denied is asked for again before each read, and all paths are after a denial.
    private func collectPermitted(_ paths: [KeysPath], _ limits: Limits, afterDenial: Bool = false, _ done: @escaping Collected) {
        findAccess(paths.filter { afterDenial || access[$0] == .children }[...], limits) { [self] failure in
            if let failure { return done(.failure(failure)) }
            collect(paths[...], into: KeysReading(), limits) { [self] outcome in
                guard !afterDenial, case .failure(let error) = outcome, error.known == .permissionDenied else { return done(outcome) }
                collectPermitted(paths, limits, afterDenial: true, done)
            }
        }
    }

    /// The first transaction gives the revision for the others.
    private func collect(_ paths: ArraySlice<KeysPath>, into reading: KeysReading, _ limits: Limits, _ done: @escaping Collected) {
        guard !paths.isEmpty else { return done(.success(reading)) }
        let batch = paths.prefix(rangesMax)
        var options = GetOptions()
        options.revision = reading.revision
        let known: [KeysPath: MirroredValues] = values.filter { $0.value.isTrusted && batch.contains($0.key) }
        var request = Etcdserverpb.TxnRequest()
        for path in batch {
            let permitted = access[path] ?? .whole
            let own = permitted.ownRange(of: path).map { [options.request($0)] } ?? []
            let main = options.request(permitted.mainRange(of: path))
            for range in own + (known[path]?.requests(replacing: main) ?? [main]) {
                request.success.append(.with { $0.request = .requestRange(range) })
            }
        }
        channel.unary(.txn, request.encoded(), deadline: limits.deadline, silenceMax: limits.silenceMax, repeatable: true) { [self, access] outcome in
            do throws(ClientError) {
                let response = try Etcdserverpb.TxnResponse(answer: outcome)
                let isStillTrusted: Bool = known.allSatisfy { path, copy in
                    values[path]?.isTrusted == true && values[path]?.loadedAt == copy.loadedAt && mirrors[path]?.first?.isUninterrupted == true
                }
                guard isStillTrusted, let more = KeysReading.adding(response, for: batch, known: known, access: access, to: reading) else {
                    for path in known.keys { values[path]?.isTrusted = false }
                    return collect(paths, into: reading, limits, done)
                }
                collect(paths[batch.endIndex...], into: more, limits, done)
            } catch {
                guard error.known == .tooManyOps, batch.count + known.count > 1 else { return done(.failure(error)) }
                if batch.count > 1 { rangesMax = batch.count / 2 } else { values = [:] }
                collect(paths, into: reading, limits, done)
            }
        }
    }

    private func failure(_ reason: String, isFault: Bool = false) -> ConfdError {
        ConfdError("the v3 API at \(settings.nodes.joined(separator: ",")): \(reason)", isFault: isFault)
    }

    // MARK: Permissions

    /// Finds out how much of each path the user may read. A user who may not even read the children fails in the read that follows.
    private func findAccess(_ paths: ArraySlice<KeysPath>, _ limits: Limits, _ done: @escaping (ClientError?) -> Void) {
        guard let path = paths.first else { return done(nil) }
        guard !path.isRoot else { return findAccess(paths.dropFirst(), limits, done) }
        func found(_ permitted: KeysAccess) {
            if permitted != access[path] ?? .whole {
                access[path] = permitted
                if stopWatching(path) { watch(path) }
            }
            findAccess(paths.dropFirst(), limits, done)
        }
        askPermission(.key(path.bytes), limits, failed: done) { [self] mayReadKey in
            guard mayReadKey else { return found(.children) }
            askPermission(path.range, limits, failed: done) { found($0 ? .whole : .keyAndChildren) }
        }
    }

    private func askPermission(_ range: RawKeyRange, _ limits: Limits, failed: @escaping (ClientError?) -> Void, _ answer: @escaping (Bool) -> Void) {
        var options = GetOptions()
        options.countOnly = true
        channel.unary(.range, options.request(range).encoded(), deadline: limits.deadline, silenceMax: limits.silenceMax, repeatable: true) {
            outcome in
            do throws(ClientError) { _ = try Etcdserverpb.RangeResponse(answer: outcome) } catch {
                return error.known == .permissionDenied ? answer(false) : failed(error)
            }
            answer(true)
        }
    }

    private func warnOnce(aboutUnreadable paths: [KeysPath]) {
        for path in paths where warned.insert(path).inserted {
            logger.warn("the user may read only the keys below this key, so lists in templates omit the key itself", ["key": .string("\(path)")])
        }
    }

    // MARK: Watches

    func use(_ paths: Set<KeysPath>, listener: KeysListener?) {
        self.listener = listener
        for path in mirrors.keys where listener == nil || !paths.contains(path) { _ = stopWatching(path) }
        // Each mirror asks the cluster whether it is up to date: together at most 20 times a second.
        confirmEvery = max(.seconds(1), Interval.milliseconds(50).scaled(by: Int64(paths.count)))
        for path in paths where mirrors[path] == nil { watch(path) }
    }

    /// Returns whether the path was watched.
    private func stopWatching(_ path: KeysPath) -> Bool {
        guard let stopped = mirrors.removeValue(forKey: path) else { return false }
        for mirror in stopped { mirror.cancel() }
        values[path] = nil
        return true
    }

    private func watch(_ path: KeysPath) {
        guard let listener else { return }
        let permitted = access[path] ?? .whole
        let main = mirror(permitted.mainRange(of: path), of: path, keepsValues: true, listener)
        mirrors[path] = [main] + (permitted.ownRange(of: path).map { [mirror($0, of: path, keepsValues: false, listener)] } ?? [])
    }

    private func mirror(_ range: RawKeyRange, of path: KeysPath, keepsValues: Bool, _ listener: KeysListener) -> RangeMirror {
        let notice = { (events: [Mvccpb.Event]) in if path.isChanged(by: events) { listener.changed(path) } }
        let mirror = RangeMirror(channel, range, confirmEvery: confirmEvery) { [unowned self] update in
            switch update {
            case .loaded(let rows, let revision):
                if keepsValues { values[path] = channel.allowance > .zero ? MirroredValues(rows, revision: revision) : nil }
                listener.changed(path)
            case .changed(let events, let revision):
                if keepsValues { values[path]?.apply(events, revision: revision) }
                notice(events)
            case .confirmed: listener.health(nil)
            case .failed(let error):
                values[path] = nil
                watchFailed(path, error)
            }
        }
        // A read may have seen a key that has come and gone.
        mirror.onOvertaken = notice
        return mirror
    }

    /// A denial is no failure if the watch can continue on another range.
    private func watchFailed(_ path: KeysPath, _ error: ClientError) {
        let reported = failure(channel.hasMember ? error.description : channel.unavailableText, isFault: error.isLoginRejected)
        let tried = access[path]
        guard error.known == .permissionDenied, tried != .children else { return listener?.health(reported) ?? () }
        findAccess([path], (Clock.now + settings.requestTimeout, settings.requestTimeout)) { [self] _ in
            if access[path] == tried, mirrors[path] != nil { listener?.health(reported) }
        }
    }
}
