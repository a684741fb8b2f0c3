import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdPlatform

/// The way from tasks to a client's event loop. Its thread runs until `close`, or until this object is released. Any thread.
final class ClientThread: Sendable {
    let configuration: EtcdClient.Configuration
    let queue: JobQueue

    init(_ configuration: EtcdClient.Configuration) throws(EtcdError) {
        self.configuration = configuration
        let channelConfiguration = try configuration.channelConfiguration()
        do throws(SystemError) {
            // The engine is not used on this thread again.
            nonisolated(unsafe) let engine = ClientEngine(try EventLoop(), configuration, channelConfiguration)
            queue = unsafe engine.queue
            try Thread.start(name: "etcd-client") { unsafe engine.run() }.detach()
        } catch {
            throw EtcdError(.resourceExhausted, "the client cannot be started: \(error)")
        }
    }

    deinit { queue.post { $0.close {} } }

    func close() async {
        await withCheckedContinuation { continuation in
            if !queue.post({ $0.close { continuation.resume() } }) { continuation.resume() }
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
