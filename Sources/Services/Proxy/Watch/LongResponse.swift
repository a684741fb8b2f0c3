import EtcdBase
import EtcdWire

/// Collects a member's WatchResponse that arrives in parts, and decides how much of it the proxy keeps.
///
/// A response that does not fit into the memory is cut off after a few whole revisions, and the rest is discarded as it arrives. Loop's thread.
final class LongResponse {
    enum Outcome {
        case whole(Bytes)
        /// A response with only the first revisions. The others have to be requested again.
        case beginning(Bytes)
        /// The events of this revision do not fit.
        case oversized(revision: Int64, Etcdserverpb.ResponseHeader, watchID: Int64)
        case unreadable
    }

    /// What the proxy needs for each event, besides its bytes: an `EventRun.Mark` in an array that grows by doubling.
    private static let bytesPerEvent: Int = 3 * MemoryLayout<EventRun.Mark>.stride

    private let length: Int
    private let copies: Int
    private let beginningBytesMax: Int
    private var buffer: ByteBuffer = .init()
    private var outline: Outline = .init()
    private var isOversized: Bool = false
    /// Set when nothing more is kept.
    private var shortened: Outcome?

    /// `copies`: how often the proxy holds the response while it passes it on. Twice `beginningBytesMax` always fits into the memory.
    init(length: Int, copies: Int, beginningBytesMax: Int) {
        self.length = length
        self.copies = copies
        self.beginningBytesMax = beginningBytesMax
    }

    /// `fits` is told the memory that the response needs in all, and the part of it that is not in use yet.
    func add(_ part: Bytes, fits: (_ totalBytes: Int, _ moreBytes: Int) -> Bool) {
        guard shortened == nil else { return }
        let totalBytes: Int = copies * length + outline.eventCount * Self.bytesPerEvent
        if !isOversized, length > beginningBytesMax { isOversized = !fits(totalBytes, totalBytes - buffer.count) }
        if buffer.isEmpty, !isOversized { buffer = ByteBuffer(capacity: length) }
        buffer.append(part.span)
        // An error means that the next field is not complete yet.
        try? outline.scan(buffer.span, beginningBytesMax: beginningBytesMax)
        // The event that crosses the bound shows whether the revision before it is complete.
        guard isOversized, outline.scannedBytes > beginningBytesMax || buffer.count > 2 * beginningBytesMax else { return }
        shortened = shorten(Bytes(buffer.freeze()))
    }

    /// To be called after the last part.
    func finish() -> Outcome {
        if let shortened { return shortened }
        return .whole(Bytes(buffer.freeze()))
    }

    private func shorten(_ received: Bytes) -> Outcome {
        guard let header = outline.header else { return .unreadable }
        if let count = outline.beginningBytes { return .beginning(Bytes(copying: received.span.subscripted(ByteRange(offset: 0, count: count)))) }
        // If even the first event is too long to read, the header's revision is the latest that it can have.
        return .oversized(revision: outline.revision ?? header.revision, header, watchID: outline.watchID)
    }

    /// What the fields that have arrived say about the response.
    private struct Outline {
        var header: Etcdserverpb.ResponseHeader?
        var watchID: Int64 = 0
        var eventCount: Int = 0
        /// The revision of the last event that begins within `beginningBytesMax`.
        var revision: Int64?
        /// Where that revision begins, unless it is the first one.
        var beginningBytes: Int?
        /// The end of the last complete field.
        var scannedBytes: Int = 0

        mutating func scan(_ span: RawSpan, beginningBytesMax: Int) throws(WireError) {
            var cursor: FieldCursor = try FieldCursor(span).nested(ByteRange(offset: scannedBytes, count: span.byteCount - scannedBytes))
            while !cursor.isAtEnd {
                let tag: FieldTag = try cursor.tag(span)
                switch tag.number {
                case 1:
                    var decoded: Etcdserverpb.ResponseHeader = .init()
                    try cursor.message(span, tag, into: &decoded)
                    header = decoded
                case 2: watchID = try cursor.int64(span, tag)
                case 11:
                    let event: ByteRange = try cursor.range(span, tag)
                    eventCount += 1
                    if scannedBytes <= beginningBytesMax { noteEvent(try MemberResponse.revision(of: event, in: span)) }
                default: try cursor.skip(span, tag)
                }
                scannedBytes = cursor.position
            }
        }

        private mutating func noteEvent(_ next: Int64) {
            if let revision, revision != next { beginningBytes = scannedBytes }
            revision = next
        }
    }
}
