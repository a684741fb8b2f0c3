import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdCoordination
import EtcdHTTP
import EtcdPlatform
import EtcdWire

/// The lease under which a command holds a lock or leads, and the signals that end the command.
final class LeasedSession {
    let client: EtcdClient
    private(set) var lease: Int64 = 0
    /// The lease has ended, so another client may hold the lock.
    private(set) var isExpired = false
    private(set) var isInterrupted = false
    /// Is called for each SIGINT and SIGTERM.
    var onSignal: ((Int32) -> Void)?
    private var keeper: LeaseKeeper?
    private var signals: Signals?

    /// Grants the lease. SIGINT and SIGTERM do not end the process from now on.
    init(_ client: EtcdClient, seconds: Int64) throws(ExitError) {
        self.client = client
        lease = try attempt { () throws(ClientError) in try client.grantLease(seconds: seconds) }
        try catchSignals()
        keeper = client.keepAlive(lease) { [weak self] outcome in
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
    func wait(until isDone: () -> Bool = { false }) {
        while !isDone(), !isInterrupted, !isExpired { client.loop.turn() }
    }

    /// Waits in the queue of a lock or an election. Returns the service's answer.
    func contend<Answer: WireMessage>(_ method: CoordinationMethod, _ request: some WireMessage) throws(ExitError) -> Answer {
        var answer: Answer?
        var failure: ClientError?
        let run = CoordinationRun(client, method, request) { news in
            switch news {
            case .message(let message): answer = try? Answer(decoding: message)
            case .ended: if answer == nil { failure = ClientError(code: GRPCCode.internal, message: "malformed answer") }
            case .failed(let error): failure = error
            }
        }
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

    /// Ends the lease, and with it the key: the next in the queue goes on. What fails ends by itself when the lease's time is up.
    func end() {
        keeper?.cancel()
        keeper = nil
        guard !isExpired else { return }
        do throws(ClientError) { try client.revokeLease(lease) } catch  where !error.isLeaseNotFound {
            Terminal.error("the key stays until its lease ends: \(error)\n")
        } catch {}
    }
}
