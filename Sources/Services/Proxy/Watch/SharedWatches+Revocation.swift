import EtcdBase
import EtcdWire

/// Ends the watches that a change of users forbids, in the same way as a member (`Replica.revokeWatches`).
///
/// A member cancels the feeds one by one. For a client that resumes its watches, the cancellations are therefore held back until it is clear whether any of
/// its watches survives.
extension SharedWatches {
    /// Whether a new login may get the watch that a member has refused for this reason.
    static func needsNewLogin(_ reason: String) -> Bool {
        [GRPCError.invalidAuthToken, .authOldRevision, .userEmpty].contains { reason.hasSuffix($0.text) }
    }

    /// Requires that the watcher has been detached.
    mutating func revoke(_ watcher: SharedWatcher, reason: String) {
        let client: WatchingClient = watcher.client
        client.hasRevocation = true
        guard client.resumes else { return sendCancellation(of: watcher, reason: reason) }
        if client.revoked.isEmpty { client.link.revokedClients.append(client.id) }
        client.revoked[watcher.id] = reason
        client.revokedAt = nil
        stir(client.link)
    }

    mutating func settleRevocations(_ link: WatchLink, _ now: Instant) {
        for id in exchange(&link.revokedClients, with: []) {
            guard let client = link.clients[id] else { continue }
            let revoked: [(key: Int64, value: String)] = client.revoked.ordered { $0.key < $1.key }
            guard let reason = revoked.last?.value else { continue }
            let since: Instant = client.revokedAt ?? now
            client.revokedAt = since
            let hasSurvivor: Bool = client.watchers.values.contains { $0.state != .ended }
            let hasLoginEnded: Bool = revoked.contains { Self.needsNewLogin($0.value) }
            // The end of a login is certain to cancel the other feeds too, and only their cancellations say where to resume.
            let patience: Interval = hasLoginEnded ? limits.answerPatience : limits.revocationPatience
            if hasSurvivor, now < since + patience + link.delay {
                link.revokedClients.append(id)
            } else if hasLoginEnded || !hasSurvivor {
                dismiss(client, Etcdserverpb.WatchResponse.endOfStream(revokedFor: reason))
            } else {
                client.revoked = [:]
                for (watchID, reason) in revoked { if let watcher = client.watchers[watchID] { sendCancellation(of: watcher, reason: reason) } }
            }
        }
    }

    /// Ends a stream so that its client logs in again. A watch first gets a progress notification if its client might otherwise repeat an event,
    /// or resume from a compacted revision.
    mutating func dismiss(_ client: WatchingClient, _ message: String) {
        let resumed: [SharedWatcher] = client.resumes ? client.watchers.values.filter { $0.feed != nil || client.revoked[$0.id] != nil } : []
        for watcher in resumed.ordered(by: { $0.id < $1.id }) {
            watcher.noteEarlyEvent()
            guard watcher.mayRepeat || watcher.resumesAt < client.link.lastCompaction ?? .max else { continue }
            var header: Etcdserverpb.ResponseHeader = client.link.header
            let delivered: Int64 = watcher.state == .live ? watcher.feed?.position ?? 0 : 0
            header.revision = max(watcher.next - 1, delivered)
            let hasProgress: Bool = header.revision >= watcher.resumesAt && header.revision <= client.link.header.revision
            if hasProgress { orders.respond(client.id, .with(watcher.id, header)) }
        }
        end(client, message)
    }

    private mutating func sendCancellation(of watcher: SharedWatcher, reason: String) {
        orders.respond(
            watcher.client.id,
            .with(watcher.id, watcher.client.link.header) {
                $0.canceled = true
                $0.compactRevision = watcher.next
                $0.cancelReason = reason
            })
    }
}
