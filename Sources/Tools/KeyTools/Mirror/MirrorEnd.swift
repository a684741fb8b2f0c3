import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire

/// One of the two clusters of a mirror. Calls are repeated while it cannot be reached, once it has answered at all: before that the mistake
/// may be in the flags.
final class MirrorEnd {
    let name: String
    let client: BlockingClient
    var isKnown = false
    private let progress: MirrorProgress
    /// Until then a request that seemed to fail may still be carried out.
    private var doubtUntil: Instant?
    /// Grows for a cluster whose commits take longer than the command timeout.
    private var silenceMax: GrowingLimit

    /// Longer than a member waits for a request: five seconds and two election timeouts.
    private static let doubtMax = Interval.seconds(10)

    init(_ name: String, _ client: BlockingClient, _ progress: MirrorProgress) {
        self.name = name
        self.client = client
        self.progress = progress
        silenceMax = GrowingLimit(client.patience ?? .zero)
    }

    func ask<R>(_ question: (BlockingClient) throws(ClientError) -> R) throws(ClientError) -> R {
        var isWaiting = false
        while true {
            client.silenceMax = client.timeout == nil ? nil : silenceMax.value(now: Clock.now)
            do throws(ClientError) {
                let answer = try client.limitingSilence { () throws(ClientError) in try question(client) }
                isKnown = true
                if isWaiting { Self.say("the \(name) answers again") }
                return answer
            } catch {
                guard isKnown, RetryRule.continuesJob(after: error) else { throw error }
                if error.isTimeout { silenceMax.noteExpiry(now: Clock.now) }
                if error.mayHaveRun { doubtUntil = Clock.now + Self.doubtMax }
                if !isWaiting { Self.say("the \(name) does not answer, and is asked again: \(error)") }
                isWaiting = true
                pause()
            }
        }
    }

    /// Some of the keys. A page has no time limit, because large values may take long on a slow line: a connection that is dead is found by
    /// its pings. Whether the cluster answers at all is found out within the limit before the first.
    func page(_ pages: inout RangePages) throws(ClientError) -> [Mvccpb.KeyValue] {
        let request = pages.request
        if !isKnown {
            var first = request
            first.limit = 1
            first.keysOnly = true
            _ = try ask { client throws(ClientError) in try client.call(.range, first, returning: Etcdserverpb.RangeResponse.self) }
        }
        let timeout = client.timeout
        client.timeout = nil
        defer { client.timeout = timeout }
        let page = try ask { client throws(ClientError) in try client.call(.range, request, returning: Etcdserverpb.RangeResponse.self) }
        pages.advance(past: page)
        return page.kvs
    }

    /// Waits until no earlier attempt can be carried out any more. It would undo what is written next.
    func settle() {
        while let end = doubtUntil, Clock.now < end {
            client.loop.turn(until: end)
            progress.reportIfDue()
        }
        doubtUntil = nil
    }

    /// Waits a little after an error that may pass, and throws any other.
    func wait(after error: ClientError) throws(ExitError) {
        guard isKnown, RetryRule.continuesJob(after: error) else { throw exit(error) }
        Self.say("the \(name) does not answer, and is asked again: \(error)")
        pause()
    }

    private func pause() {
        client.loop.pause(Interval.milliseconds(500).jittered)
        progress.reportIfDue()
    }

    func exit(_ error: ClientError) -> ExitError { ExitError(error.exit.status, "\(name): \(error)") }

    /// For people: standard output has the numbers only.
    static func say(_ text: String) { Terminal.error("make-mirror: \(text)\n") }
}

/// The number of changes written, printed at intervals.
final class MirrorProgress {
    var total = 0
    private var reportAt = Clock.now + interval

    /// That of etcd's tool, whose output scripts may read.
    private static let interval = Interval.seconds(30)

    var secondsToReport: Double { max(0, (reportAt - Clock.now).seconds) }

    func reportIfDue() {
        guard Clock.now >= reportAt else { return }
        reportAt = Clock.now + Self.interval
        Terminal.print("\(total)\n")
    }
}
