import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// The messages that answer one request, handed to a task one at a time. The server sends no more than a flow control window ahead.
///
/// Unchecked, because tasks only pass it to the loop: all its state is used there.
final class ResponseStream: GRPCClientCallHandler, TimerHandler, LoopActivity, @unchecked Sendable {
    private let engine: ClientEngine
    private let channel: Channel
    private let method: GRPCMethod
    private let message: Bytes
    /// For reaching a member. After that the stream lasts as long as the member answers pings.
    private let deadline: Instant
    private var call: GRPCClientCall?
    private var timer = TimerID.none
    /// Before the next attempt.
    private var pause = TimerID.none
    private var waiting: LoopRequest<Bytes?>?
    private var end: Result<Bytes?, EtcdError>?
    private var hasBegun = false
    private var tokenNumber = 0
    private var backoff = Backoff()
    private var tokensReplaced = 0

    init(_ engine: ClientEngine, _ channel: Channel, _ method: GRPCMethod, _ message: Bytes, deadline: Instant) {
        self.engine = engine
        self.channel = channel
        self.method = method
        self.message = message
        self.deadline = deadline
        engine.add(self)
        timer = engine.loop.schedule(deadline, self)
        open()
    }

    /// Nil after the last message.
    func next(_ request: LoopRequest<Bytes?>) {
        if let end { return request.finish(end) }
        waiting = request
        call?.isPaused = false
    }

    private func open() {
        tokenNumber = channel.login.tokenNumber
        guard !channel.login.mustSignInFirst else { return replaceToken() }
        let call = GRPCClientCall(method.path, metadata: channel.ownMetadata, self)
        self.call = call
        call.isPaused = waiting == nil
        call.send(message)
        call.closeSend()
        channel.start(call)
    }

    private func replaceToken() {
        tokensReplaced += 1
        channel.login.replaceToken(tokenNumber, deadline: deadline) { [self] failure in
            guard end == nil else { return }
            if let failure { abort(EtcdError(ClientError(status: failure))) } else { open() }
        }
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        guard tag == 0 else { return open() }
        if call?.connection == nil { abort(EtcdError(.deadlineExceeded, channel.unavailableText)) }
    }

    func received(_ message: Bytes, on call: GRPCClientCall) {
        hasBegun = true
        call.isPaused = true
        waiting.take()?.finish(.success(message))
    }

    func ended(_ status: GRPCStatus, on call: GRPCClientCall) {
        self.call = nil
        if !hasBegun, channel.login.canMend(status.message, after: tokensReplaced) { return replaceToken() }
        if !hasBegun, Clock.now < deadline, status.code == GRPCCode.unavailable || channel.isRefusedByLearner(status, call.connection) {
            pause = engine.loop.schedule(Clock.now + backoff.next(), self, tag: 1)
            return
        }
        finish(status.isOK ? .success(nil) : .failure(EtcdError(ClientError(status: status))))
    }

    func abort(_ error: EtcdError) { finish(.failure(error)) }

    private func finish(_ result: Result<Bytes?, EtcdError>) {
        guard end == nil else { return }
        end = result
        call.take()?.cancel()
        engine.loop.cancel(timer)
        engine.loop.cancel(pause)
        engine.remove(self)
        engine.release(channel)
        waiting.take()?.finish(result)
    }
}

extension EtcdClient {
    /// Sends one request, and calls `take` with each message of the response.
    nonisolated(nonsending) func download<Response: WireMessage>(
        _ method: GRPCMethod, _ message: some WireMessage, at address: String? = nil, _ take: nonisolated(nonsending) (Response) async throws -> Void
    ) async throws {
        do {
            let (bytes, deadline) = (message.encoded(), deadline)
            let stream: ResponseStream = try await thread.perform { engine, request throws(EtcdError) in
                request.finish(.success(ResponseStream(engine, try engine.channel(to: address), method, bytes, deadline: deadline)))
            }
            defer { thread.queue.post { _ in stream.abort(.cancelled) } }
            while let piece = try await thread.perform({ _, request in stream.next(request) }) {
                let response: Response
                do throws(ClientError) { response = try Response(answer: .success(piece)) } catch { throw EtcdError(error) }
                try await take(response)
            }
        } catch { throw error.untyped }
    }
}
