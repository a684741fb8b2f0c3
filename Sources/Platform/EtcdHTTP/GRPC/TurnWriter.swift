import EtcdBase
import EtcdSystem

/// Writes what one loop's calls have to send once in each turn, connection by connection. A server that makes a call for each call of
/// its clients so shares the cost of a write among all calls of the turn.
///
/// Owned by what owns the connections. Loop's thread.
package final class TurnWriter: TurnHandler {
    private let loop: EventLoop
    private var due: [GRPCClientConnection] = []
    private var writing: [GRPCClientConnection] = []
    /// The turn in which was written last. What comes after that, or before the first turn, needs another one.
    private var lastTurn: Instant

    package init(_ loop: EventLoop) {
        self.loop = loop
        lastTurn = loop.now
        loop.addTurnHandler(self, phase: .flush)
    }

    /// Nothing is written any more.
    package func stop() {
        loop.removeTurnHandler(self)
        due = []
    }

    func add(_ connection: GRPCClientConnection) {
        guard !connection.isDueToWrite else { return }
        connection.isDueToWrite = true
        due.append(connection)
        if loop.now == lastTurn { loop.waker.wake() }
    }

    package func turn(now: Instant) {
        lastTurn = now
        guard !due.isEmpty else { return }
        swap(&due, &writing)
        for connection in writing {
            connection.isDueToWrite = false
            connection.flush()
        }
        writing.removeAll(keepingCapacity: true)
    }
}
