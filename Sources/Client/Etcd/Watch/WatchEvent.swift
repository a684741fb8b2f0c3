import EtcdClientCore
import EtcdWire

/// A change of a key.
public struct WatchEvent: Hashable, Sendable {
    /// What has happened to a key.
    public enum Kind: Hashable, Sendable { case put, delete }

    /// Without the client's namespace.
    public let key: ByteString
    /// The revision of the change. All changes of one transaction have the same.
    public let revision: Revision
    /// The key after the change; nil if it was deleted.
    public let current: KeyValue?
    /// The key before the change, if that was requested and the key existed. If a compaction has taken it, the watch is cancelled; only an official
    /// etcd sends the event without it.
    public let previous: KeyValue?

    /// A put or a deletion.
    public var kind: Kind { current == nil ? .delete : .put }

    /// A put, for tests.
    public init(put current: KeyValue, previous: KeyValue? = nil) {
        (key, revision, self.current, self.previous) = (current.key, current.modRevision, current, previous)
    }

    /// A deletion, for tests.
    public init(delete key: some ByteStringConvertible, revision: Revision, previous: KeyValue? = nil) {
        (self.key, self.revision, current, self.previous) = (key.byteString, revision, nil, previous)
    }

    init(_ message: Mvccpb.Event, in namespace: KeyNamespace) {
        let keyValue = KeyValue(message.kv ?? .init(), in: namespace)
        key = keyValue.key
        revision = keyValue.modRevision
        current = message.type == .delete ? nil : keyValue
        previous = message.prevKv.map { KeyValue($0, in: namespace) }
    }
}

/// All changes of one or more revisions. Without events it is a progress notice.
public struct WatchResponse: Hashable, Sendable {
    /// In the order of their revisions.
    public let events: [WatchEvent]
    /// All changes up to this revision have been delivered. Another watch can continue at the next one.
    public let revision: Revision

    /// For tests.
    public init(events: [WatchEvent], revision: Revision) { (self.events, self.revision) = (events, revision) }
}

/// The server has ended a watch. After a compaction, read the keys again and watch from the next revision, or let a ``KeyMirror`` do that.
///
/// A watch that has reconnected continues after its last event or the server's last progress notice, which by default comes every ten minutes.
/// So a compaction can also end a quiet watch that has missed nothing.
public struct WatchCanceled: Error, Hashable, Sendable, CustomStringConvertible {
    /// The oldest revision that can still be watched, if the watch needed an older one; nil if it ended for another reason.
    public let compactRevision: Revision?
    /// In the server's words.
    public let reason: String

    /// The reason and the revision.
    public var description: String { compactRevision.map { "\(reason): the history begins at revision \($0)" } ?? reason }

    /// For a stand-in to throw.
    public init(reason: String, compactRevision: Revision? = nil) { (self.reason, self.compactRevision) = (reason, compactRevision) }

    init(_ response: Etcdserverpb.WatchResponse) {
        compactRevision = response.compactRevision > 0 ? Revision(rawValue: response.compactRevision) : nil
        reason = EtcdClientCore.WatchCanceled(response).reason
    }
}
