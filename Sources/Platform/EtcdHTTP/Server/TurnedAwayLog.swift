import EtcdBase
import EtcdSystem

/// Writes a log line for clients that were refused or disconnected: of each kind at most one a second, since any client can cause them.
package struct TurnedAwayLog {
    private let logger: Logger
    private let refusal: String
    private var limiters: [String: LogLimiter] = [:]

    /// `endpoint` is "client" or "peer".
    package init(_ logger: Logger, endpoint: String) {
        self.logger = logger
        refusal = "rejected connection on \(endpoint) endpoint"
    }

    package mutating func note(_ connection: RefusedConnection, now: Instant) {
        guard !connection.isProbe else {
            return logger.debug(refusal, ["remote-addr": .string(connection.address), "error": .string(connection.reason)])
        }
        guard let leftOut = admit(refusal, now) else { return }
        logger.warn(
            refusal,
            ["remote-addr": .string(connection.address), "error": .string(connection.reason), "further-ones-not-logged": .int(leftOut)])
    }

    package mutating func note(_ client: DisconnectedClient, now: Instant) {
        let words = client.words
        guard let leftOut = admit(words.message, now) else { return }
        let reason: String = client.limit.map { "\(words.reason); \($0.text)" } ?? words.reason
        logger.warn(
            words.message,
            [
                "remote-addr": .string(client.address), words.held: .int(client.held), "reason": .string(reason),
                "further-ones-not-logged": .int(leftOut),
            ])
    }

    /// The number of lines that were left out before; nil: this one is too.
    private mutating func admit(_ message: String, _ now: Instant) -> Int? {
        limiters[message, default: LogLimiter(linesMax: 1, period: .seconds(1))].admit(now: now)
    }
}

extension DisconnectedClient {
    fileprivate var words: (message: String, held: String, reason: String) {
        switch reason {
        case .readsNothing:
            ("disconnected a client that does not read its answers", "unread-bytes", "it has read nothing for too long")
        case .heldMost(.unreadBytes):
            (
                "disconnected a client that does not read its answers", "unread-bytes",
                "too many responses were unread, and this client was stalled, or it or its host had the most"
            )
        case .heldMost(.unfinishedBytes):
            (
                "disconnected a client that does not complete its requests", "unfinished-bytes",
                "too many requests were incomplete, and this client was stalled, or it or its host had the most"
            )
        case .heldMost(.streams):
            (
                "disconnected a client with very many open requests", "open-requests",
                "too many requests were open, and this client or its host had the most"
            )
        case .heldMost(.keptBytes):
            (
                "disconnected a client whose open requests take much memory", "kept-bytes",
                "open requests took too much memory, and this client or its host used the most"
            )
        case .heldMost(.connections):
            (
                "disconnected a client to make room for another", "connections-of-its-host",
                "connections without requests are closed first, then connections from the host that has the most"
            )
        }
    }
}
