import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import KeyTools
import Synchronization

/// Answers the usage calls for members that lack them, from paged ranges (`UsageSource`). Each call has a thread and a client of its own, and stops
/// after the present page when its caller has left. This object belongs to the loop's thread.
final class RangeUsage: TurnHandler {
    var respond: (StreamHandle, Result<Bytes, GRPCStatus>) -> Void = { _, _ in }
    private var running: [StreamHandle: Job] = [:]
    private let outcomes: Mailbox<(stream: StreamHandle, outcome: Result<Bytes, GRPCStatus>)>

    /// A browser has six connections, and calls that it has left run for a moment longer.
    private static let runningMax = 32

    init(_ loop: EventLoop) {
        outcomes = Mailbox(waker: loop.waker)
        loop.addTurnHandler(self, phase: .receive)
    }

    func begin(_ stream: StreamHandle, _ job: Job) {
        let outcomes = outcomes
        guard running.count < Self.runningMax, let thread = try? Thread.start(name: "usage", { outcomes.post((stream, job.run())) }) else {
            return respond(stream, .failure(GRPCStatus(code: GRPCCode.resourceExhausted, message: "too many prefixes are being read; try again")))
        }
        thread.detach()
        running[stream] = job
    }

    func cancel(_ stream: StreamHandle) { running[stream]?.isWanted.store(false, ordering: .relaxed) }

    func turn(now: Instant) {
        guard outcomes.hasItems else { return }
        var ended: [(stream: StreamHandle, outcome: Result<Bytes, GRPCStatus>)] = []
        outcomes.drain(into: &ended)
        for (stream, outcome) in ended {
            running[stream] = nil
            respond(stream, outcome)
        }
    }

    final class Job: Sendable {
        fileprivate let isWanted = Atomic(true)
        private let method: GRPCMethod
        private let request: Bytes
        private let configuration: ClientConfiguration
        private let userName: String?
        private let timeout: Double?

        /// The size that the pages of the last search have reached. A Go member counts all the remaining keys for each page, so the next part must
        /// not begin with short pages again.
        private static let pageKeys = Atomic(1)

        init(_ method: GRPCMethod, _ request: Bytes, _ configuration: ClientConfiguration, userName: String?, timeout: Double?) {
            self.method = method
            self.request = request
            self.configuration = configuration
            self.userName = userName
            self.timeout = timeout
        }

        fileprivate func run() -> Result<Bytes, GRPCStatus> {
            do {
                let client = try BlockingClient(configuration)
                defer { client.close() }
                client.timeout = timeout
                let source = UsageSource(rangesOf: client, userName: userName) { [self] in isWanted.load(ordering: .relaxed) }
                return .success(method == .children ? try children(source) : try search(source))
            } catch {
                let failure = ClientError(any: error)
                return .failure(GRPCStatus(code: failure.code, message: failure.message))
            }
        }

        private func children(_ source: UsageSource) throws -> Bytes {
            let request = try Usagepb.ChildrenRequest(decoding: self.request)
            try ClientError.refuse(namespace: request.namespace)
            var response = try source.children(request)
            response.header = source.header
            return response.encoded()
        }

        /// The first pages are short, so one part has as many as a moment allows.
        private func search(_ source: UsageSource) throws -> Bytes {
            var request = try Usagepb.SearchRequest(decoding: self.request)
            try ClientError.refuse(namespace: request.namespace)
            let (limit, end) = (request.limit, Clock.now + .milliseconds(500))
            if !request.start.isEmpty { source.pageKeys = Self.pageKeys.load(ordering: .relaxed) }
            defer { Self.pageKeys.store(source.pageKeys, ordering: .relaxed) }
            var response = try source.search(request)
            while !response.next.isEmpty, limit == 0 || response.matches.count < limit, response.encodedSize < 1 << 20, Clock.now < end {
                (request.start, request.revision) = (response.next, response.revision)
                if limit > 0 { request.limit = limit - Int64(response.matches.count) }
                let part = try source.search(request)
                response.matches += part.matches
                (response.next, response.remaining, response.searched) = (part.next, part.remaining, response.searched + part.searched)
            }
            response.header = source.header
            return response.encoded()
        }
    }
}
