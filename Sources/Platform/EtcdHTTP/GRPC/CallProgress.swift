import EtcdBase

/// Decides which of a connection's activity is progress for one call. Answers to later calls are not: a server may answer probes for ever, and
/// never this call.
struct CallProgress {
    let startedAt: Instant
    /// The longest silence that `look` has found.
    private(set) var longestSilence: Interval = .zero
    private var latest: Instant
    private var sentAt: Instant
    private var delivery = ConnectionProgress.Delivery()
    /// When the first bytes of the incomplete message arrived.
    private var messageSince: Instant

    init(startedAt: Instant) {
        self.startedAt = startedAt
        latest = startedAt
        sentAt = startedAt
        messageSince = startedAt
    }

    /// Part of the request has been encoded, up to `position` in the connection's bytes.
    mutating func noteSent(through position: Int, now: Instant) {
        delivery.end = position
        sentAt = max(sentAt, now)
    }

    mutating func noteReceived(continuesMessage: Bool, on connection: ConnectionProgress, now: Instant) {
        latest = max(latest, now)
        if !continuesMessage { messageSince = now }
        if now - messageSince > ConnectionProgress.promptDelay { connection.noteBacklog(now: now) }
    }

    /// The receiver has taken a message or ended a pause. The time before that says nothing about the link.
    mutating func noteTaken(now: Instant) { messageSince = now }

    /// Returns the time of the last progress.
    mutating func look(at connection: ConnectionProgress, hasUnsentBytes: Bool, now: Instant) -> Instant {
        if hasUnsentBytes { delivery.end = .max }
        let isOvertaken: Bool = connection.answeredThrough > sentAt
        if !isOvertaken { latest = max(latest, connection.frameAt) }
        latest = max(latest, sentAt, connection.backlogAt, connection.advance(&delivery) ?? latest)
        longestSilence = max(longestSilence, now - latest)
        return latest
    }
}
