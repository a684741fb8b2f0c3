import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem

/// Finds out that the node of the watches hangs, which a long poll cannot show, and which other node answers. Loop's thread.
final class NodeProbe {
    private unowned let source: HTTPKeySource
    private let client: PooledHTTPClient
    private let alarm: LoopAlarm
    private let limit: Interval
    private let found: (Int) -> Void
    /// The node that has not answered yet.
    private var awaited: Int?
    /// When that node was asked.
    private var askedAt: Instant = Clock.now

    /// A node that hangs is left within twice this time.
    private static let pause = Interval.milliseconds(750)

    /// `found` gets a node that has answered sooner than the preferred one, although it was asked later.
    init(_ source: HTTPKeySource, limit: Interval, found: @escaping (Int) -> Void) {
        (self.source, self.limit, self.found) = (source, limit, found)
        client = source.makeClient()
        alarm = LoopAlarm(source.loop)
        askSoon()
    }

    func cancel() {
        alarm.cancel()
        client.close()
    }

    private func askSoon() {
        alarm.set(Clock.now + Self.pause) { [self] in
            askSoon()
            let node = source.preferred
            guard awaited == node else {
                awaited = node
                askedAt = Clock.now
                return ask(node) { [self] _ in if awaited == node { awaited = nil } }
            }
            // On a thin link the probe waits behind the node's own data.
            guard !source.isReceiving(within: Self.pause) else { return }
            for other in source.nodes.indices where other != node {
                ask(other) { [self, overdueSince = askedAt] answer in
                    let isStillAwaited: Bool = awaited == node && askedAt == overdueSince && source.preferred == node
                    if case .success = answer, isStillAwaited { found(other) }
                }
            }
        }
    }

    /// Any answer will do, also metad's 404.
    private func ask(_ node: Int, _ done: @escaping PooledHTTPClient.Done) {
        source.send(KeysCall("GET", "/version"), to: node, by: client, limit: limit, done)
    }
}
