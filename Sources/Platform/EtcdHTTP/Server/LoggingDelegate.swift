import EtcdSystem

/// For programs with one loop: logs which clients were turned away, and ends the loop when the last one is gone. Loop's thread.
package final class LoggingDelegate: HTTPServerDelegate {
    private let loop: EventLoop
    private var turnedAway: TurnedAwayLog

    package init(_ loop: EventLoop, _ logger: Logger) {
        self.loop = loop
        turnedAway = TurnedAwayLog(logger, endpoint: "client")
    }

    package func turnEnded() {}
    package func drained() { loop.stop() }
    package func refused(_ connection: RefusedConnection) { turnedAway.note(connection, now: loop.now) }
    package func disconnected(_ client: DisconnectedClient) { turnedAway.note(client, now: loop.now) }
}
