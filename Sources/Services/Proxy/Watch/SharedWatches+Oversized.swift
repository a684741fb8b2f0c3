import EtcdBase
import EtcdWire

/// Responses of members that do not fit into the proxy's memory (`LongResponse`).
extension SharedWatches {
    /// Delivers the first revisions of a response, and requests the others again. Returns false if the message makes no sense.
    mutating func received(_ id: WatchLink.ID, beginning message: Bytes) -> Bool {
        guard let link = link(id), link.isOpen else { return true }
        guard let response = try? MemberResponse(message), let events = response.events else { return false }
        link.note(response.header)
        guard let feed = link.feeds[response.watchID], feed.isCreated else { return true }
        // A client that resumes after the header's revision must not skip the discarded events.
        var header: Etcdserverpb.ResponseHeader = response.header
        header.revision = events.last
        deliver(events, header, of: feed)
        guard link.feeds[response.watchID] === feed else { return true }
        stop(feed)
        run(feed)
        return true
    }

    /// Cancels the watchers that need `revision` as if it were compacted, as a member does. Clients do not resume such a watch.
    /// Returns false if the watch has ended already.
    mutating func cancelWatchers(_ id: WatchLink.ID, needing revision: Int64, _ header: Etcdserverpb.ResponseHeader, watchID: Int64) -> Bool {
        guard let link = link(id), link.isOpen, link.feeds[watchID]?.isCreated == true else { return false }
        let cancellation: Etcdserverpb.WatchResponse = .with(watchID, header) {
            ($0.canceled, $0.compactRevision) = (true, saturatingSum(revision, 1))
        }
        return received(id, cancellation.encoded())
    }
}
