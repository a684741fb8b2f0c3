import EtcdBase
import EtcdWire

/// A member's WatchResponse. Its events stay encoded.
struct MemberResponse {
    private(set) var header = Etcdserverpb.ResponseHeader()
    private(set) var watchID: Int64 = 0
    private(set) var isCreated = false
    private(set) var isCanceled = false
    private(set) var compactRevision: Int64 = 0
    private(set) var cancelReason = ""
    /// The member's compact revision. Only an etcd-swift member sends it, and only with a `cancelReason`.
    private(set) var lastCompaction: Int64?
    private(set) var events: EventRun?

    init(_ message: Bytes) throws(WireError) {
        let span = message.span
        var cursor = try FieldCursor(span)
        var marks: [EventRun.Mark] = []
        var end = 0
        var isAdjacent = true
        while !cursor.isAtEnd {
            let start = cursor.position
            let tag = try cursor.tag(span)
            switch tag.number {
            case 1: try cursor.message(span, tag, into: &header)
            case 2: watchID = try cursor.int64(span, tag)
            case 3: isCreated = try cursor.bool(span, tag)
            case 4: isCanceled = try cursor.bool(span, tag)
            case 5: compactRevision = try cursor.int64(span, tag)
            case 6: cancelReason = try cursor.string(span, tag)
            case 1000: lastCompaction = try cursor.int64(span, tag)
            case 11:
                let revision = try Self.revision(of: try cursor.range(span, tag), in: span)
                isAdjacent = isAdjacent && (marks.isEmpty || start == end)
                marks.append(EventRun.Mark(revision: revision, offset: start))
                end = cursor.position
            default: try cursor.skip(span, tag)
            }
        }
        guard let start = marks.first?.offset else { return }
        guard isAdjacent else {
            self = try MemberResponse(Self.reordered(message))
            return
        }
        for index in marks.indices { marks[index].offset -= start }
        events = EventRun(bytes: message.slice(start, count: end - start), marks: marks)
    }

    static func revision(of event: ByteRange, in span: RawSpan) throws(WireError) -> Int64 {
        var cursor = try FieldCursor(span).nested(event)
        while !cursor.isAtEnd {
            let tag = try cursor.tag(span)
            guard tag.number == 2 else {
                try cursor.skip(span, tag)
                continue
            }
            return try Mvccpb.KeyValue.View(decoding: span, try cursor.range(span, tag)).modRevision
        }
        return 0
    }

    /// The same message with its events at the end, where every known member puts them.
    private static func reordered(_ message: Bytes) throws(WireError) -> Bytes { try Etcdserverpb.WatchResponse(decoding: message).encoded() }
}
