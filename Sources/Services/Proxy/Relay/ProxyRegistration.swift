import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// `--resolver-prefix`: writes this proxy down in the cluster, under a lease that ends with it, and knows the other proxies that have
/// done so.
///
/// Starts over a second after anything has failed. Loop's thread.
final class ProxyRegistration: TimerHandler, WatchReceiver {
    private let channel: Channel
    /// Under which the records are, with the slash.
    private let prefix: [UInt8]
    private let record: ProxyRecord
    private let seconds: Int64
    private let logger: Logger
    private var keeper: LeaseKeeper?
    /// Of the present attempt to register; 0 between two.
    private var lease: Int64 = 0
    private var isOver = false
    private var patience = GrowingLimit(.seconds(5))
    private let watches: WatchCall
    private var records: [[UInt8]: ProxyRecord] = [:]
    private static let (registerTag, listTag): (UInt64, UInt64) = (0, 1)

    init(_ channel: Channel, _ settings: RelaySettings, _ namespace: Namespace?, _ logger: Logger) {
        self.channel = channel
        prefix = (namespace?.prefix ?? []) + Array("\(settings.resolverPrefix)/".utf8)
        record = ProxyRecord(address: settings.advertisedAddress, host: machineName())
        seconds = settings.resolverSeconds
        self.logger = logger
        watches = WatchCall(channel)
    }

    func start() {
        register()
        list()
    }

    func stop() {
        isOver = true
        keeper?.cancel()
        watches.close()
    }

    /// Ends the registration, so that clients look for another proxy while this one still serves. Calls `done` when the members have answered,
    /// or after a second and the allowance for a slow link.
    func withdraw(_ done: @escaping () -> Void) {
        let ending = lease
        lease = 0
        stop()
        guard ending != 0 else { return done() }
        let request = Etcdserverpb.LeaseRevokeRequest.with { $0.id = ending }
        channel.unary(.leaseRevoke, request.encoded(), deadline: Clock.now + .seconds(1) + channel.allowance) { [logger] outcome in
            if case .failure(let status) = outcome {
                logger.warn("this proxy stays registered until its lease expires", ["error": .string(status.message)])
            }
            done()
        }
    }

    /// The registered proxies, as the members of a cluster.
    var members: [Etcdserverpb.Member] {
        records.ordered { $0.key.compare($1.key.rawSpan) < 0 }.map(\.value.member)
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        guard !isOver else { return }
        if tag == Self.registerTag { register() } else { list() }
    }

    private func again(_ tag: UInt64, _ problem: String, _ reason: String) {
        logger.warn("\(problem); trying again", ["error": .string(reason)])
        _ = channel.loop.schedule(channel.loop.now + Interval.seconds(1).jittered, self, tag: tag)
    }

    private func send(_ method: GRPCMethod, _ request: Bytes, _ done: @escaping (Result<Bytes, GRPCStatus>) -> Void) {
        channel.unary(method, request, deadline: .distantFuture, silenceMax: patience.value(now: Clock.now)) { [self] outcome in
            if case .failure(let status) = outcome, status.code == GRPCCode.deadlineExceeded { patience.noteExpiry(now: Clock.now) }
            done(outcome)
        }
    }

    // MARK: This proxy

    private func register() {
        let request = Etcdserverpb.LeaseGrantRequest.with { $0.ttl = seconds }
        send(.leaseGrant, request.encoded()) { [self] outcome in
            guard !isOver else { return }
            switch outcome {
            case .failure(let status): again(Self.registerTag, "this proxy is not registered", status.message)
            case .success(let bytes):
                let lease = (try? Etcdserverpb.LeaseGrantResponse(decoding: bytes))?.id ?? 0
                self.lease = lease
                keeper = LeaseKeeper(channel, lease: lease) { [self] outcome in
                    if case .alive = outcome { return }
                    abandon(lease, "its lease was not renewed in time, or was revoked")
                }
                put(lease)
            }
        }
    }

    private func put(_ lease: Int64) {
        let request = Etcdserverpb.PutRequest.with {
            $0.key = prefix + Array(record.address.utf8)
            $0.value = record.text.array
            $0.lease = lease
        }
        send(.put, request.encoded()) { [self] outcome in
            switch outcome {
            case .success: logger.info("registered this proxy", ["addr": .string(record.address), "lease-ttl": .int(seconds)])
            case .failure(let status): abandon(lease, status.message)
            }
        }
    }

    private func abandon(_ lease: Int64, _ reason: String) {
        guard lease == self.lease else { return }
        self.lease = 0
        keeper?.cancel()
        again(Self.registerTag, "this proxy is not registered", reason)
    }

    // MARK: All proxies

    private var end: [UInt8] { prefix.dropLast() + [UInt8(ascii: "/") + 1] }

    private func list() {
        let request = Etcdserverpb.RangeRequest.with {
            $0.key = prefix
            $0.rangeEnd = end
        }
        send(.range, request.encoded()) { [self] outcome in
            guard !isOver else { return }
            switch outcome {
            case .failure(let status): again(Self.listTag, "the registered proxies could not be read", status.message)
            case .success(let bytes):
                guard let response = try? Etcdserverpb.RangeResponse(decoding: bytes) else { return }
                records = [:]
                for pair in response.kvs { take(pair) }
                let watch = Etcdserverpb.WatchCreateRequest.with {
                    $0.key = prefix
                    $0.rangeEnd = end
                    $0.startRevision = (response.header?.revision ?? 0) + 1
                }
                _ = watches.watch(watch, self)
            }
        }
    }

    private func take(_ pair: Mvccpb.KeyValue) {
        do throws(JSONError) { records[pair.key] = try ProxyRecord(pair.value) } catch {
            let key = String(decoding: pair.key, as: UTF8.self)
            logger.warn("a key under --resolver-prefix holds no proxy's record", ["key": .string(key), "error": .string("\(error)")])
        }
    }

    func received(_ response: Etcdserverpb.WatchResponse) {
        for event in response.events {
            guard let pair = event.kv else { continue }
            if event.type == .delete { records[pair.key] = nil } else { take(pair) }
        }
        if response.canceled { again(Self.listTag, "the registered proxies are no longer being watched", response.cancelReason) }
    }

    func failed(_ error: ClientError) { again(Self.listTag, "the registered proxies are no longer being watched", "\(error)") }
}
