import EtcdBase
import EtcdCoordination
import EtcdHTTP
import EtcdWire

/// A call of the Lock or Election service that this client carries out itself, as etcd's client libraries do.
///
/// `EtcdCoordination` decides. Its questions may be repeated, and its watches change to another member, so that a place in the queue outlives
/// the connection by which it was taken. Loop's thread.
package final class CoordinationRun {
    package enum News: Sendable {
        /// What the service would send.
        case message(Bytes)
        case ended
        case failed(ClientError)
    }

    private let client: BlockingClient
    private var call: CoordinationCall
    private let report: (News) -> Void
    private var question: UnaryCall?
    /// By the numbers that the call has given them.
    private var watches: [Int64: WatchCall.Watcher] = [:]

    /// Begins at once. `report` is called for each message and once for the end.
    package init(_ client: BlockingClient, _ method: CoordinationMethod, _ request: some WireMessage, _ report: @escaping (News) -> Void) {
        self.client = client
        self.report = report
        call = CoordinationCall(method)
        carryOut(call.begin(request.encoded().span))
    }

    /// Goes on no longer, and leaves the keys as they are: they end with their lease.
    package func cancel() {
        question?.cancel()
        question = nil
        for watch in watches.values { client.watchStream.cancel(watch) }
        watches = [:]
    }

    private func carryOut(_ steps: [CoordinationStep]) {
        for step in steps {
            switch step {
            case .ask(let question, let message): ask(question, message)
            case .watch(let message): watch(message)
            case .send(let message): report(.message(message))
            case .end: report(.ended)
            case .fail(let code, let text): report(.failed(ClientError(code: code, message: text)))
            }
        }
        if call.isOver, question == nil { cancel() }
    }

    private func ask(_ question: CoordinationQuestion, _ message: Bytes) {
        // The transactions of locks and elections change nothing the second time.
        let method = question.method
        self.question = client.channel.unary(method, message, deadline: .distantFuture, repeatable: method == .txn) { [weak self] outcome in
            guard let self else { return }
            self.question = nil
            switch outcome {
            case .success(let answer): carryOut(call.answered(answer))
            case .failure(let status): carryOut(call.failed(code: status.code, status.message))
            }
        }
    }

    // MARK: Watches

    private func watch(_ message: Bytes) {
        guard let request = try? Etcdserverpb.WatchRequest(decoding: message) else { return }
        switch request.requestUnion {
        case .createRequest(var create)?:
            let number = create.watchID
            // The stream has other watches too, which the server numbers.
            create.watchID = 0
            watches[number] = client.watchStream.watch(create, Receiver(self, number))
        case .cancelRequest(let cancel)?:
            if let watch = watches.removeValue(forKey: cancel.watchID) { client.watchStream.cancel(watch) }
        case .progressRequest?, nil: break
        }
    }

    private final class Receiver: WatchReceiver {
        private weak var run: CoordinationRun?
        private let number: Int64

        init(_ run: CoordinationRun, _ number: Int64) {
            self.run = run
            self.number = number
        }

        func received(_ response: Etcdserverpb.WatchResponse) {
            guard let run else { return }
            var response = response
            response.watchID = number
            if response.canceled { run.watches[number] = nil }
            run.carryOut(run.call.watched(response))
        }

        func failed(_ error: ClientError) {
            guard let run else { return }
            run.watches[number] = nil
            run.carryOut(run.call.failed(code: error.code, error.message))
        }
    }
}

extension CoordinationQuestion {
    fileprivate var method: GRPCMethod {
        switch self {
        case .range: .range
        case .txn: .txn
        case .deleteRange: .deleteRange
        case .leaseGrant: .leaseGrant
        }
    }
}
