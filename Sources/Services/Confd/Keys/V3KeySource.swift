import ConfdTemplates
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire

/// Keys from etcd's v3 API. Each read is linearizable, and has one revision however many transactions it takes. Loop's thread.
final class V3KeySource: KeySource {
    private let channel: Channel
    private let settings: BackendSettings
    /// Since when reads have found no connection.
    private var unreachableSince: Instant?
    private var mirrors: [KeysPath: RangeMirror] = [:]
    /// Only for the paths that were loaded over a slow link.
    private var values: [KeysPath: MirroredValues] = [:]
    /// The default of --max-txn-ops, until a member refuses so many.
    private var rangesMax = 128

    init(_ loop: EventLoop, _ settings: BackendSettings) throws(ConfdError) {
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
        self.settings = settings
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
        collect(paths[...], into: KeysReading(), deadline: deadline, silenceMax: min(patience, giveUp - began)) { [self] outcome in
            switch outcome {
            case .success(let reading):
                unreachableSince = nil
                done(.success(reading))
            case .failure(let error) where error.isTimeout || error.isCompacted || (error.isUnavailable && Clock.now >= began + patience):
                read(paths, patience: patience.scaled(by: 2), deadline: deadline, done)
            case .failure(let error): done(.failure(failure(error.description, isFault: error.isLoginRejected)))
            }
        }
    }

    /// The first transaction gives the revision for the others.
    private func collect(
        _ paths: ArraySlice<KeysPath>, into reading: KeysReading, deadline: Instant, silenceMax: Interval,
        _ done: @escaping (Result<KeysReading, ClientError>) -> Void
    ) {
        guard !paths.isEmpty else { return done(.success(reading)) }
        let batch = paths.prefix(rangesMax)
        var options = GetOptions()
        options.revision = reading.revision
        let known: [KeysPath: MirroredValues] = values.filter { $0.value.isTrusted && batch.contains($0.key) }
        var request = Etcdserverpb.TxnRequest()
        for path in batch {
            let whole: Etcdserverpb.RangeRequest = options.request(path.range)
            for range in known[path]?.requests(replacing: whole) ?? [whole] { request.success.append(.with { $0.request = .requestRange(range) }) }
        }
        channel.unary(.txn, request.encoded(), deadline: deadline, silenceMax: silenceMax, repeatable: true) { [self] outcome in
            do throws(ClientError) {
                let response = try Etcdserverpb.TxnResponse(answer: outcome)
                let isStillTrusted: Bool = known.allSatisfy { path, copy in
                    values[path]?.isTrusted == true && values[path]?.loadedAt == copy.loadedAt && mirrors[path]?.isUninterrupted == true
                }
                guard isStillTrusted, let more = KeysReading.adding(response, for: batch, known: known, to: reading) else {
                    for path in known.keys { values[path]?.isTrusted = false }
                    return collect(paths, into: reading, deadline: deadline, silenceMax: silenceMax, done)
                }
                collect(paths[batch.endIndex...], into: more, deadline: deadline, silenceMax: silenceMax, done)
            } catch {
                guard error.known == .tooManyOps, batch.count + known.count > 1 else { return done(.failure(error)) }
                if batch.count > 1 { rangesMax = batch.count / 2 } else { values = [:] }
                collect(paths, into: reading, deadline: deadline, silenceMax: silenceMax, done)
            }
        }
    }

    private func failure(_ reason: String, isFault: Bool = false) -> ConfdError {
        ConfdError("the v3 API at \(settings.nodes.joined(separator: ",")): \(reason)", isFault: isFault)
    }

    func use(_ paths: Set<KeysPath>, listener: KeysListener?) {
        for path in mirrors.keys where listener == nil || !paths.contains(path) { mirrors.removeValue(forKey: path)?.cancel() }
        values = values.filter { mirrors[$0.key] != nil }
        guard let listener else { return }
        // Each mirror asks the cluster whether it is up to date: together at most 20 times a second.
        let pause = max(.seconds(1), Interval.milliseconds(50).scaled(by: Int64(paths.count)))
        for path in paths where mirrors[path] == nil {
            let notice = { (events: [Mvccpb.Event]) in if path.isChanged(by: events) { listener.changed(path) } }
            mirrors[path] = RangeMirror(channel, path.range, confirmEvery: pause) { [unowned self] update in
                switch update {
                case .loaded(let rows, let revision):
                    values[path] = channel.allowance > .zero ? MirroredValues(rows, revision: revision) : nil
                    listener.changed(path)
                case .changed(let events, let revision):
                    values[path]?.apply(events, revision: revision)
                    notice(events)
                case .confirmed: listener.health(nil)
                case .failed(let error):
                    values[path] = nil
                    listener.health(failure(channel.hasMember ? error.description : channel.unavailableText, isFault: error.isLoginRejected))
                }
            }
            // A read may have seen a key that has come and gone.
            mirrors[path]?.onOvertaken = notice
        }
    }
}
