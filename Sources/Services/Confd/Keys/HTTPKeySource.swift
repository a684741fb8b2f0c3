import ConfdTemplates
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem

/// Keys from etcd's v2 API or from metad. Both give one path for a request, and cannot read the past. Loop's thread.
///
/// Decides which node to ask, and how several answers become the state of one moment.
final class HTTPKeySource: KeySource {
    let loop: EventLoop
    let dialect: TreeDialect
    private let settings: BackendSettings
    private let dialer: Dialer
    private(set) var nodes: [WebAddress] = []
    /// It stays the same as long as it answers. The watches follow it.
    private(set) var preferred = 0 {
        didSet { if preferred != oldValue { for poll in polls.values { poll.restart() } } }
    }
    /// Of the last answer that was taken.
    private var lastVersion: Int64 = 0
    private lazy var client = makeClient()
    private var polls: [KeysPath: TreePoll] = [:]
    private var probe: NodeProbe?
    /// The reads that are under way, by their numbers.
    private var reads: [Int: (paths: [KeysPath], done: Done)] = [:]
    private var readCount: Int = 0

    private static let attemptsMax = 4

    init(_ loop: EventLoop, _ settings: BackendSettings) throws(ConfdError) {
        (self.loop, self.settings) = (loop, settings)
        dialect = settings.kind == .metad ? .metad : .etcdv2
        dialer = try settings.dialer(application: nil)
        // With the backend etcd, a Unix socket is for the v3 API alone.
        for node in settings.nodes where settings.kind != .etcd || !node.hasPrefix("unix") {
            let url = node.contains("://") ? node : (settings.security.isDefault ? "https://" : "http://") + node
            do throws(TransportURLError) { nodes.append(try WebAddress(url)) } catch {
                throw ConfdError(PasswordMask.apply(to: "the node \(node): \(error)", needsScheme: false))
            }
        }
    }

    func makeClient() -> PooledHTTPClient {
        var limits = HTTP1ClientLimits()
        limits.connectTimeout = settings.dialTimeout
        return PooledHTTPClient(loop, limits: limits, dialer: dialer)
    }

    func close() {
        client.close()
        reads = [:]
    }

    func use(_ paths: Set<KeysPath>, listener: KeysListener?) {
        for path in polls.keys where listener == nil || !paths.contains(path) { polls.removeValue(forKey: path)?.cancel() }
        probe.take()?.cancel()
        guard let listener else { return }
        for path in paths where polls[path] == nil { polls[path] = TreePoll(self, path, listener) }
        guard nodes.count > 1, !polls.isEmpty else { return }
        probe = NodeProbe(self, limit: settings.dialTimeout) { [unowned self] other in
            listener.health(ConfdError("\(dialect.name) at \(nodes[preferred]) does not answer; going on with \(nodes[other])"))
            preferred = other
            restartReads()
        }
    }

    // MARK: Reading

    func read(_ paths: [KeysPath], _ done: @escaping Done) {
        readCount += 1
        reads[readCount] = (paths, done)
        read(paths, attempt: 1, previous: nil) { [self, number = readCount] outcome in reads.removeValue(forKey: number)?.done(outcome) }
    }

    /// Whether a read has received a part of its response within `patience`.
    func isReceiving(within patience: Interval) -> Bool { client.isReceiving(within: patience) }

    /// They may be waiting for a node that hangs.
    private func restartReads() {
        let open: [(paths: [KeysPath], done: Done)] = reads.ordered { $0.key < $1.key }.map(\.value)
        close()
        for (paths, done) in open { read(paths, done) }
    }

    /// The answers are of one moment if they all have the same version, or if nothing in them has changed since they were last read.
    private func read(_ paths: [KeysPath], attempt: Int, previous: KeysReading?, _ done: @escaping Done) {
        collect(paths[...], into: []) { [self] outcome in
            guard case .success(let parts) = outcome else { return done(outcome.map { _ in KeysReading() }) }
            let whole = KeysReading(entries: parts.flatMap(\.entries), revision: parts.last?.revision ?? 0, absent: parts.flatMap(\.absent))
            if parts.allSatisfy({ $0.revision == whole.revision }) || whole.hasEntries(previous?.entries) { return done(.success(whole)) }
            guard attempt >= Self.attemptsMax else { return read(paths, attempt: attempt + 1, previous: whole, done) }
            readAtOnce(paths, absent: whole.absent, done)
        }
    }

    /// For keys that never stand still: one request for the directory that has them all.
    private func readAtOnce(_ paths: [KeysPath], absent: [KeysPath], _ done: @escaping Done) {
        guard !paths.contains(where: dialect.isHidden) else { return done(.failure(ConfdError("the keys change faster than they can be read"))) }
        fetch(KeysPath.ancestor(of: paths)) { outcome in
            done(
                outcome.map { all in
                    KeysReading(
                        entries: all.entries(within: paths), revision: all.revision, absent: absent)
                })
        }
    }

    private func collect(_ paths: ArraySlice<KeysPath>, into parts: [KeysReading], _ done: @escaping (Result<[KeysReading], ConfdError>) -> Void) {
        guard let path = paths.first else { return done(.success(parts)) }
        fetch(path) { [self] outcome in
            switch outcome {
            case .success(let part): collect(paths.dropFirst(), into: parts + [part], done)
            case .failure(let error): done(.failure(error))
            }
        }
    }

    /// One path from the first node that gives it and is up to date. Without `isWhole`, its directories may be left out.
    func fetch(_ path: KeysPath, isWhole: Bool = true, by other: PooledHTTPClient? = nil, _ done: @escaping Done) {
        guard !nodes.isEmpty else { return done(.failure(ConfdError("no node has an address for HTTP"))) }
        fetch(dialect.read(path, isWhole: isWhole), path, by: other ?? client, from: preferred, tried: 0, stale: nil, done)
    }

    /// If all nodes are stale, the newest one counts, unless it would take the files back.
    private func fetch(
        _ call: KeysCall, _ path: KeysPath, by client: PooledHTTPClient, from position: Int, tried: Int, stale: (reading: KeysReading, node: Int)?,
        _ done: @escaping Done
    ) {
        // A node that hangs must leave time for the others.
        let limit = tried + 1 < nodes.count ? min(settings.dialTimeout, settings.requestTimeout) : settings.requestTimeout
        send(call, to: position, by: client, limit: limit) { [self] answer in
            var (best, complaint) = (stale, "its data is out of date, and older than what was read before")
            do throws(ConfdError) {
                let reading = try dialect.reading(of: path, try answer.mapError { ConfdError($0) }.get())
                guard reading.isStale else { return take(reading, from: position, done) }
                if reading.revision > best?.reading.revision ?? -1 { best = (reading, position) }
            } catch { complaint = error.description }
            let next = (position + 1) % nodes.count
            guard tried + 1 == nodes.count else { return fetch(call, path, by: client, from: next, tried: tried + 1, stale: best, done) }
            if let best, best.reading.revision >= lastVersion { return take(best.reading, from: best.node, done) }
            done(.failure(ConfdError("\(dialect.name) at \(nodes[position]): \(complaint)")))
        }
    }

    private func take(_ reading: KeysReading, from position: Int, _ done: Done) {
        (preferred, lastVersion) = (position, reading.revision)
        done(.success(reading))
    }

    /// Without a `position`, to the node that has answered last. `limit` applies to silence.
    func send(_ call: KeysCall, to position: Int? = nil, by client: PooledHTTPClient, limit: Interval, _ done: @escaping PooledHTTPClient.Done) {
        let node = nodes[position ?? preferred]
        var request = HTTP1ClientRequest("GET", call.target(at: node), headers: [("Accept", "application/json")])
        if !settings.user.isEmpty {
            request.headers.append(("Authorization", "Basic " + Base64.text(Array("\(settings.user):\(settings.password)".utf8))))
        }
        request.limitSilence(to: limit, total: max(limit, settings.requestTimeout))
        request.connectTimeout = min(limit, settings.dialTimeout)
        // A kept connection may have been closed. After a timeout, a second attempt would double the limit.
        client.send(request, to: [node.server], bodyBytesMax: 64 << 20, isRepeatable: false) { [request, unowned client] answer in
            guard case .failure(let failure) = answer, failure.kind == .closed else { return done(answer) }
            client.send(request, to: [node.server], bodyBytesMax: 64 << 20, done: done)
        }
    }
}
