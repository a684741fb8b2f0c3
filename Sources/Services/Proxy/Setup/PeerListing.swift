import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Service

/// Reads the member list at the members' peer URLs for `etcd --proxy`, and keeps the `ClusterFile` current.
///
/// Asks the next peer when a request fails or is late, and uses the first valid list. Loop's thread.
package final class PeerListing: TimerHandler {
    private let client: PooledHTTPClient
    private let file: ClusterFile
    private var urls: [TransportURL]
    private var hasWarnedOfFile: Bool = false

    private var timeout: Interval = .zero
    private var unasked: [TransportURL] = []
    private var failures: Int = 0
    private var timer: TimerID = .none
    /// Counts the finished reads, so that their late responses are ignored.
    private var round: Int = 0
    private var done: (([Endpoint]) -> Void)?

    private static let attemptDelay: Interval = .seconds(1)

    package init(_ peers: MemberSource.Peers, on loop: EventLoop) {
        client = PooledHTTPClient(loop, dialer: peers.dialer)
        file = peers.file
        urls = peers.urls
    }

    /// `done` gets the voters' client URLs, or none after a failure. `timeout` applies to each peer. Only one read may run at a time.
    package func read(timeout: Interval, _ done: @escaping ([Endpoint]) -> Void) {
        self.done = done
        self.timeout = timeout
        unasked = urls
        failures = 0
        askNext(after: "no peer URL is configured")
    }

    package func timerFired(_ tag: UInt64, now: Instant) { askNext(after: "no response") }

    private func askNext(after reason: String) {
        guard failures < urls.count else {
            file.logger.warn("failed to get cluster from remote peers", ["peer-urls": .strings(urls.map(\.text)), "error": .string(reason)])
            return finish([])
        }
        guard !unasked.isEmpty else { return }
        client.context.loop.cancel(timer)
        timer = client.context.loop.schedule(Clock.now + Self.attemptDelay, self)
        client.askPeer(at: unasked.removeFirst(), timeout: timeout) { [weak self, round] outcome in
            guard let self, round == self.round else { return }
            do throws(RemoteFailure) { use(try outcome.get().members()) } catch { fail(error.description) }
        }
    }

    private func fail(_ reason: String) {
        failures += 1
        askNext(after: reason)
    }

    private func use(_ members: [MemberDescription]) {
        let listed: [TransportURL] = members.flatMap(\.peerURLs).compactMap { try? TransportURL($0) }
        guard !listed.isEmpty else { return fail("the response lists no members") }
        urls = listed
        do throws(FileError) {
            try file.save(listed)
            hasWarnedOfFile = false
        } catch {
            if !hasWarnedOfFile { file.logger.warn("proxy failed to write cluster file", ["path": .string(file.path), "error": .error(error)]) }
            hasWarnedOfFile = true
        }
        // Learners refuse most requests.
        finish(members.filter { !$0.isLearner }.flatMap(\.clientURLs).map { Endpoint($0) })
    }

    private func finish(_ endpoints: [Endpoint]) {
        round += 1
        client.context.loop.cancel(timer)
        done.take()?(endpoints)
    }
}
