import EtcdBase
import EtcdWire

/// Watchers that resume with a revision of a history that a restore has replaced. A member cancels those as compacted, so that their clients list anew.
///
/// No member sees them here: a watcher from the future shares the feed of the present, because an upstream watch from the future would hold back the
/// progress of all others. The proxy therefore cancels a watcher that is far ahead. For the others, it asks with a watch from the highest revision,
/// and cancels that as soon as it is created. A member of a restored cluster has cancelled it as compacted by then.
extension SharedWatches {
    /// `header` is at least as recent as a linearizable read that began after the watcher's request.
    mutating func checkForLostHistory(_ watcher: SharedWatcher, _ header: Etcdserverpb.ResponseHeader) {
        guard WatchStart.isAhead(watcher.start, of: header.revision) else { return }
        guard WatchStart.isFarAhead(watcher.start, of: header.revision) else {
            return watcher.client.link.aheadOfCluster[ObjectIdentifier(watcher)] = watcher
        }
        cancel(watcher, compactedAt: header.revision, header)
    }

    mutating func probeForRestore(_ link: WatchLink) {
        guard link.isProven, link.probeID == nil, let watcher = link.aheadOfCluster.values.first else { return }
        let id = link.nextFeedID
        link.nextFeedID += 1
        link.probeID = id
        link.uncreated.append(id)
        send(link, .createRequest(watcher.group.key.request(id: id, from: WatchStart.restoreProbe)))
    }

    mutating func endProbe(_ link: WatchLink, _ response: MemberResponse) {
        let watchers = link.aheadOfCluster.values
        link.aheadOfCluster = [:]
        link.probeID = nil
        guard response.compactRevision > 0 else { return }
        for watcher in watchers { end(watcher, as: response) }
    }
}
