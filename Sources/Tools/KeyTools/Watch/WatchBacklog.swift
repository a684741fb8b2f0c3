import CommandLine
import EtcdClientCore
import EtcdSystem
import EtcdWire
import Service
import Synchronization

/// Hands the responses of watches to printers on another thread, so that a slow command or pipe does not make them fall behind a compaction.
///
/// Beyond its bound it stops reading until the printers have caught up. It is `Sendable` because the worker's thread uses only the printers and
/// `heldBytes`.
package final class WatchBacklog: @unchecked Sendable {
    private final class Receiver: WatchReceiver, @unchecked Sendable {
        private let printer: WatchPrinter
        private let backlog: WatchBacklog

        init(_ printer: WatchPrinter, _ backlog: WatchBacklog) {
            self.printer = printer
            self.backlog = backlog
        }

        func received(_ response: Etcdserverpb.WatchResponse) {
            let isFinal: Bool = response.canceled && backlog.noteCancellation(reason: response.cancelReason)
            backlog.hold(response) { [self] in printer.received(response, isFinal: isFinal) }
        }

        func failed(_ error: ClientError) { backlog.submit { [self] in printer.failed(error) } }
    }

    private let client: BlockingClient
    private let output: Output
    private let worker: ClientWorker = .init(name: "watch-output", queueMax: .max)
    private let heldBytes: Atomic<Int> = Atomic(0)
    private let ends: Mailbox<ExitError>
    private var openWatches: Int = 0

    private static let bytesMax: Int = 64 << 20
    /// What a response or an event takes in memory, besides keys and values.
    private static let overheadBytes: Int = 400

    package init(_ client: BlockingClient, _ output: Output) {
        self.client = client
        self.output = output
        ends = Mailbox<ExitError>(waker: client.loop.waker)
        client.watchStream.pollProgress()
    }

    package func watch(_ request: Etcdserverpb.WatchCreateRequest, running program: [String]) {
        let printer = WatchPrinter(output, program) { [ends] in ends.post($0) }
        openWatches += 1
        _ = client.watchStream.watch(request, Receiver(printer, self))
    }

    /// Returns whether the command exits. A watch that lacks its permission does not end the other watches of `watch -i`.
    private func noteCancellation(reason: String) -> Bool {
        openWatches -= 1
        return openWatches == 0 || !reason.hasSuffix(GRPCError.permissionDenied.text)
    }

    /// Ends `run` as soon as all that has arrived is printed.
    package func end(with error: ExitError) {
        worker.drain()
        ends.post(error)
    }

    /// Turns the loop until a printer has come to its watch's end.
    package func run() -> ExitError {
        var found: [ExitError] = []
        while true {
            ends.drain(into: &found)
            if let end = found.first { return end }
            client.loop.turn()
        }
    }

    private func hold(_ response: Etcdserverpb.WatchResponse, until print: @escaping @Sendable () -> Void) {
        let bytes: Int = response.events.reduce(Self.overheadBytes) { $0 + Self.overheadBytes + Self.size($1.kv) + Self.size($1.prevKv) }
        if heldBytes.add(bytes, ordering: .relaxed).newValue > Self.bytesMax { worker.drain() }
        submit { [self] in
            print()
            heldBytes.subtract(bytes, ordering: .relaxed)
        }
    }

    /// The worker refuses a job only if its thread cannot start.
    private func submit(_ job: @escaping @Sendable () -> Void) { if !worker.submit(job) { job() } }

    private static func size(_ pair: Mvccpb.KeyValue?) -> Int { pair.map { $0.key.count + $0.value.count } ?? 0 }
}
