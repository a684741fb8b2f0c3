import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdPlatform
import EtcdWire

/// Keys from etcd's v3 API. Each read is linearizable, and has one revision however many transactions it takes. Loop's thread.
final class V3KeySource: KeySource {
    private let channel: Channel
    private let timeout: Interval
    private var mirrors: [KeysPath: RangeMirror] = [:]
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
        configuration.queueBound = CallQueueBound()
        configuration.queueBound?.patience = settings.dialTimeout
        channel = Channel(loop, configuration)
        timeout = settings.requestTimeout
    }

    func close() { channel.close() }

    func read(_ paths: [KeysPath], _ done: @escaping Done) { read(paths, from: 0, KeysReading(), deadline: Clock.now + timeout, done) }

    /// `reading` has the keys of the paths before `start`.
    private func read(_ paths: [KeysPath], from start: Int, _ reading: KeysReading, deadline: Instant, _ done: @escaping Done) {
        guard start < paths.count else { return done(.success(reading)) }
        let batch = paths[start...].prefix(rangesMax)
        var options = GetOptions()
        options.revision = reading.revision
        let request = Etcdserverpb.TxnRequest.with { $0.success = batch.map { Operation.get($0.range, options).message } }
        channel.unary(.repeatableTxn, request.encoded(), deadline: deadline) { [self] outcome in
            do throws(ClientError) {
                let more = Self.adding(try Etcdserverpb.TxnResponse(answer: outcome), for: batch, to: reading)
                read(paths, from: batch.endIndex, more, deadline: deadline, done)
            } catch {
                let isTooLarge = error.known == .tooManyOps && batch.count > 1
                if isTooLarge { rangesMax = batch.count / 2 }
                guard isTooLarge || error.isCompacted else { return done(.failure(failure(error))) }
                read(paths, from: 0, KeysReading(), deadline: deadline, done)
            }
        }
    }

    private static func adding(_ response: Etcdserverpb.TxnResponse, for paths: ArraySlice<KeysPath>, to reading: KeysReading) -> KeysReading {
        var reading = reading
        if reading.revision == 0 { reading.revision = response.header?.revision ?? 0 }
        for (path, result) in zip(paths, response.responses) {
            guard case .responseRange(let range)? = result.response else { continue }
            for pair in range.kvs where path.contains(pair.key) {
                reading.entries.append(KeysReading.Entry(key: pair.key, value: pair.value, revision: pair.modRevision))
            }
        }
        return reading
    }

    private func failure(_ error: ClientError) -> ConfdError {
        ConfdError("the v3 API at \(channel.configuration.endpoints.map(\.text).joined(separator: ",")): \(error)")
    }

    func use(_ paths: Set<KeysPath>, listener: KeysListener?) {
        for path in mirrors.keys where listener == nil || !paths.contains(path) { mirrors.removeValue(forKey: path)?.cancel() }
        guard let listener else { return }
        // Each mirror asks the cluster whether it is up to date: together at most 20 times a second.
        let pause = max(.seconds(1), Interval.milliseconds(50).scaled(by: Int64(paths.count)))
        for path in paths where mirrors[path] == nil {
            mirrors[path] = RangeMirror(channel, path.range, confirmEvery: pause) { [unowned self] update in
                switch update {
                case .loaded: listener.changed(path)
                case .changed(let events, _): if events.contains(where: { path.contains($0.kv?.key ?? []) }) { listener.changed(path) }
                case .confirmed: listener.health(nil)
                case .failed(let error): listener.health(failure(error))
                }
            }
        }
    }
}
