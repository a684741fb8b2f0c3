import EtcdClientCore
import Synchronization

/// Lets the two threads call the application's log function one at a time.
private final class LogTurn: Sendable {
    let lock: Mutex<Void> = Mutex(())
}

/// The way from tasks to one of a client's two event loops. Their threads run until `close`, or until this object is released. Any thread.
final class ClientThread: Sendable {
    let configuration: EtcdClient.Configuration
    let queue: JobQueue
    let leases: LeaseThread
    /// In the way to the thread for leases: the way to the first thread, whose release would close both.
    private let owner: ClientThread?

    init(_ given: EtcdClient.Configuration) throws(EtcdError) {
        var configuration: EtcdClient.Configuration = given
        if let log = given.log {
            let turn: LogTurn = LogTurn()
            configuration.log = { level, message in turn.lock.withLock { _ in log(level, message) } }
        }
        let settings: ClientConfiguration = try configuration.channelConfiguration()
        let leases: LeaseThread = LeaseThread(configuration, settings)
        queue = try ClientEngine.start("etcd-client", configuration, settings, leases: leases)
        (self.configuration, self.leases, owner) = (configuration, leases, nil)
    }

    private init(_ queue: JobQueue, of owner: ClientThread) {
        (configuration, self.queue, leases, self.owner) = (owner.configuration, queue, owner.leases, owner)
    }

    deinit { if owner == nil { for queue in [leases.retire(), queue] { queue?.post { $0.close {} } } } }

    func forLeases() throws(EtcdError) -> ClientThread { owner == nil ? ClientThread(try leases.queue(), of: self) : self }

    func close() async {
        var queues: [JobQueue?] = [leases.retire(), queue]
        // The caller's own lease is revoked only after its body has returned. So this waits only until the lease counts as lost.
        if LeaseThread.holders.contains(where: { $0 === leases }), let own: JobQueue = queues.removeFirst() {
            await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
                let isPosted: Bool = own.post { engine in
                    engine.close {}
                    continuation.resume()
                }
                if !isPosted { continuation.resume() }
            }
        }
        await withDiscardingTaskGroup { group in
            for case let queue? in queues {
                group.addTask {
                    await withCheckedContinuation { continuation in
                        if !queue.post({ $0.close { continuation.resume() } }) { continuation.resume() }
                    }
                }
            }
        }
    }

    /// Calls `start` on the loop, and waits until the request is finished, the task is cancelled or the client is closed.
    func perform<Value: Sendable>(_ start: @escaping @Sendable (ClientEngine, LoopRequest<Value>) throws(EtcdError) -> Void) async throws(EtcdError)
        -> Value
    {
        guard !Task.isCancelled else { throw .cancelled }
        let request = LoopRequest<Value>()
        let result = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                guard queue.submit({ request.begin(on: $0, continuation, start) }) else { return continuation.resume(returning: .failure(.closed)) }
            }
        } onCancel: {
            queue.post { _ in request.abort(.cancelled) }
        }
        return try result.get()
    }
}
