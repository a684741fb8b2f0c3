import EtcdBase
import EtcdWire

/// The responses of one call of the hub, by stream. `takeBlocks` empties it for the next call.
package struct WatchOutputs: ~Copyable {
    package private(set) var items: [WatchOutput] = []
    package private(set) var recipients: [Recipient] = []
    package private(set) var heads = ByteBuffer()
    package internal(set) var events = ByteBuffer()
    /// An encoded ResponseHeader, which most responses of a call have in common.
    private var header: [UInt8] = []
    private var headerContent: (revision: Int64, stamp: ResponseStamp)?

    /// A stream that gets something: `count` responses, of which `items[first]` is the first and each names the next.
    package struct Recipient: Sendable {
        package let stream: WatchStreamID
        package let first: UInt32
        fileprivate var last: UInt32
        package fileprivate(set) var count = 1
    }

    package init() {}

    package var isEmpty: Bool { items.isEmpty }

    /// Hands the bytes over without copying and leaves `self` empty.
    package mutating func takeBlocks() -> (recipients: [Recipient], items: [WatchOutput], heads: ByteBlock, events: ByteBlock) {
        let taken = (recipients, items, heads.freeze(), events.freeze())
        recipients = []
        items = []
        return taken
    }

    package mutating func removeAll() {
        recipients.removeAll(keepingCapacity: true)
        items.removeAll(keepingCapacity: true)
        heads.removeAll()
        events.removeAll()
    }

    /// The fields of a WatchResponse in front of its events.
    struct Head {
        var watchID: Int64
        var revision: Int64
        var created = false
        var canceled = false
        var compactRevision: Int64 = 0
        var cancelReason = ""
        var isFragment = false
        /// With a `cancelReason`: the store's compact revision, from which etcd-proxy can tell whether its clients can resume. Others ignore field 1000.
        var lastCompaction: Int64?
    }

    /// Adds a response, and returns its size. Requires an open stream.
    mutating func append(to stream: inout WatchStream, _ head: Head, _ stamp: ResponseStamp, events: ByteRange) -> Int {
        guard let id = stream.id else { preconditionFailure("a stream that has ended gets no response") }
        let place = UInt32(items.count)
        let item = WatchOutput(head: encode(head, stamp), shared: events)
        items.append(item)
        // The number may be that of an earlier call.
        let known = Int(stream.recipient)
        if known < recipients.count, recipients[known].stream == id {
            items[Int(recipients[known].last)].next = place
            recipients[known].last = place
            recipients[known].count += 1
        } else {
            stream.recipient = UInt32(recipients.count)
            recipients.append(Recipient(stream: id, first: place, last: place))
        }
        return item.byteCount
    }

    private mutating func encode(_ head: Head, _ stamp: ResponseStamp) -> ByteRange {
        let start = heads.count
        if headerContent?.revision != head.revision || headerContent?.stamp != stamp { encodeHeader(head.revision, stamp) }
        heads.append(header)
        heads.field(0x10, int64: head.watchID)
        heads.field(0x18, bool: head.created)
        heads.field(0x20, bool: head.canceled)
        heads.field(0x28, int64: head.compactRevision)
        heads.field(0x32, string: head.cancelReason)
        heads.field(0x38, bool: head.isFragment)
        if let revision = head.lastCompaction { heads.field(1000 << 3, int64: max(revision, 1)) }
        return ByteRange(offset: start, count: heads.count - start)
    }

    private mutating func encodeHeader(_ revision: Int64, _ stamp: ResponseStamp) {
        headerContent = (revision, stamp)
        var header = ByteBuffer(capacity: 48)
        let size =
            FieldSize.of(0x08, uint64: stamp.clusterID.rawValue) + FieldSize.of(0x10, uint64: stamp.memberID.rawValue)
            + FieldSize.of(0x18, int64: revision) + FieldSize.of(0x20, uint64: stamp.raftTerm.rawValue)
        header.append(varint: 0x0A)
        header.append(varint: UInt64(size))
        header.field(0x08, uint64: stamp.clusterID.rawValue)
        header.field(0x10, uint64: stamp.memberID.rawValue)
        header.field(0x18, int64: revision)
        header.field(0x20, uint64: stamp.raftTerm.rawValue)
        self.header = header.span.array
    }
}
