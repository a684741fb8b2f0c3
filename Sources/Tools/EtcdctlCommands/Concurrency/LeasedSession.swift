import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdCoordination
import EtcdHTTP
import EtcdSystem
import EtcdWire
import KeyTools
import TextFormats

/// The lease under which a command holds a lock or leads, and the signals that end the command.
///
/// Exit status 1 (`etcdctl lock`, `elect`, `lease keep-alive`): The lock, the leadership or the lease was lost.
final class LeasedSession {
    let client: BlockingClient
    private(set) var lease: Int64 = 0
    /// The lease has ended, so another client may hold the lock.
    private(set) var isExpired = false
    private(set) var isInterrupted = false
    /// Is called for each SIGINT and SIGTERM.
    var onSignal: ((Int32) -> Void)?
    private var held: HeldKey?
    private var keeper: LeaseKeeper?
    private var signals: Signals?

    /// Grants the lease. SIGINT and SIGTERM do not end the process from now on.
    init(_ client: BlockingClient, seconds: Int64) throws(ExitError) {
        self.client = client
        let begun = Clock.now
        lease = try attempt { () throws(ClientError) in
            try client.limitingSilence { () throws(ClientError) in try client.grantLease(seconds: seconds) }
        }
        try catchSignals()
        keeper = LeaseKeeper(client.channel, lease: lease, lasting: .seconds(seconds) - (Clock.now - begun)) { [weak self] outcome in
            switch outcome {
            case .alive: break
            case .expired, .failed: self?.isExpired = true
            }
        }
    }

    private func catchSignals() throws(ExitError) {
        Signals.block()
        do throws(SystemError) {
            signals = try Signals(client.loop) { [weak self] number in
                self?.isInterrupted = true
                self?.onSignal?(number)
            }
        } catch {
            throw ExitError(ExitError.Status.error, "signals cannot be received: \(error)")
        }
    }

    /// Keeps the lease alive until the condition holds, a signal comes or the lease ends.
    private func wait(limit: Instant? = nil, until isDone: () -> Bool) {
        while !isDone(), !isInterrupted, !isExpired, Clock.now < limit ?? .distantFuture { client.loop.turn(until: limit) }
    }

    /// The key was won. From now on its deletion is a loss.
    func hold(_ key: [UInt8]) { held = HeldKey(key, client) }

    /// Why another client may have what was won; nil while nothing says so.
    var loss: String? {
        if isExpired { return "its lease has ended, or no member has renewed it in time" }
        return held?.isGone == true ? deletion : nil
    }

    private var deletion: String { "its key \(GoText.quote(held?.key ?? [])) was deleted, by a client or with its lease" }

    /// The same after asking the cluster, since news of the key may still be on its way. Without an answer the lease vouches for the time until now.
    func confirmedLoss() -> String? {
        client.loop.turn(until: Clock.now)
        if let loss { return loss }
        guard let held, let response = try? client.get(.key(held.key)) else { return nil }
        return response.keyValues.isEmpty || held.isGone ? deletion : nil
    }

    /// Holds what was won until a signal comes, and gives it up. `prefix` begins the message about a loss.
    func holdUntilInterrupted(prefix: String = "") throws(ExitError) {
        wait { loss != nil }
        let lost = confirmedLoss()
        let isReleased = end()
        if let lost { throw ExitError(ExitError.Status.error, "\(prefix)session expired: \(lost); another client may have taken over") }
        guard isReleased else { throw .status(ExitError.Status.error) }
    }

    /// Waits in the queue of a lock or an election. Returns the service's answer.
    func contend<Answer: WireMessage>(for name: [UInt8], _ method: CoordinationMethod, _ request: some WireMessage) throws(ExitError) -> Answer {
        var answer: Answer?
        var failure: ClientError?
        let run = CoordinationRun(client, method, request) { news in
            switch news {
            case .message(let message): answer = try? Answer(decoding: message)
            case .ended: if answer == nil { failure = ClientError(code: GRPCCode.internal, message: "malformed answer") }
            case .failed(let error): failure = error
            }
        }
        let patience: Instant = Clock.now + .seconds(1)
        wait(limit: patience) { answer != nil || failure != nil }
        if answer == nil, failure == nil, !isInterrupted { warnOfDataKey(under: name + "/".utf8) }
        wait { answer != nil || failure != nil }
        run.cancel()
        // A signal may come together with the answer. Nobody would look for it later.
        if let answer, !isInterrupted { return answer }
        // In the words of etcd's own tool.
        let reason =
            failure.map { $0.code == GRPCCode.unknown ? $0.message : $0.description } ?? (isInterrupted ? "context canceled" : "session expired")
        end()
        throw ExitError(ExitError.Status.error, reason)
    }

    /// All of etcd's clients wait for every older key under the name. A contender's key ends with its lease in hexadecimal; other keys may stay.
    private func warnOfDataKey(under prefix: [UInt8]) {
        var options: GetOptions = GetOptions()
        (options.order, options.target, options.limit, options.keysOnly) = (.ascending, .createRevision, 100, true)
        let older: [Mvccpb.KeyValue] = ((try? client.get(.prefix(prefix), options))?.message.kvs ?? []).prefix { $0.lease != lease }
        guard let data = older.first(where: { $0.lease == 0 || !$0.key.reversed().starts(with: String($0.lease, radix: 16).utf8.reversed()) }) else {
            return
        }
        Terminal.warn(
            "waiting until the key \(GoText.quote(data.key)) is deleted. It belongs to no contender, but every key under "
                + "\(GoText.quote(prefix)) is treated as one. Choose a name that has no data keys under it")
    }

    /// Ends the lease, and with it the key: the next in the queue goes on. What fails ends by itself when the lease's time is up.
    /// False if the key may still be there.
    @discardableResult
    func end() -> Bool {
        keeper?.cancel()
        keeper = nil
        held?.cancel()
        guard !isExpired else { return true }
        do throws(ClientError) { try client.limitingSilence { () throws(ClientError) in _ = try client.revokeLease(lease) } } catch {
            if !error.isLeaseNotFound { Terminal.error("the key stays until its lease ends: \(error)\n") }
            return error.isLeaseNotFound
        }
        return true
    }
}
