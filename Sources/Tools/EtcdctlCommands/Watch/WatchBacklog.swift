import CommandLine
import EtcdClientCore
import EtcdPlatform
import EtcdWire
import Service
import Synchronization

/// Hands the responses of a watch to a printer on another thread, so that a slow command or pipe does not make the watch fall behind a compaction.
///
/// Beyond its bound it stops reading until the printer has caught up. It is `Sendable` because only the worker's thread uses the printer.
final class WatchBacklog: WatchReceiver, @unchecked Sendable {
    private let printer: WatchPrinter
    private let worker: ClientWorker = .init(name: "watch-output", queueMax: .max)
    private let heldBytes: Atomic<Int> = Atomic(0)
    private let ends: Mailbox<ExitError>
    private let loop: EventLoop

    private static let bytesMax: Int = 64 << 20
    /// What a response or an event takes in memory, besides keys and values.
    private static let overheadBytes: Int = 400

    init(_ output: Output, _ program: [String], on loop: EventLoop) {
        let ends = Mailbox<ExitError>(waker: loop.waker)
        self.ends = ends
        self.loop = loop
        printer = WatchPrinter(output, program) { ends.post($0) }
    }

    /// Turns the loop until the printer has come to the watch's end.
    func run() -> ExitError {
        var found: [ExitError] = []
        while true {
            ends.drain(into: &found)
            if let end = found.first { return end }
            loop.turn()
        }
    }

    func received(_ response: Etcdserverpb.WatchResponse) {
        let bytes: Int = response.events.reduce(Self.overheadBytes) { $0 + Self.overheadBytes + Self.size($1.kv) + Self.size($1.prevKv) }
        if heldBytes.add(bytes, ordering: .relaxed).newValue > Self.bytesMax { worker.drain() }
        submit { [self] in
            printer.received(response)
            heldBytes.subtract(bytes, ordering: .relaxed)
        }
    }

    func failed(_ error: ClientError) { submit { [self] in printer.failed(error) } }

    /// The worker refuses a job only if its thread cannot start.
    private func submit(_ job: @escaping @Sendable () -> Void) { if !worker.submit(job) { job() } }

    private static func size(_ pair: Mvccpb.KeyValue?) -> Int { pair.map { $0.key.count + $0.value.count } ?? 0 }
}
