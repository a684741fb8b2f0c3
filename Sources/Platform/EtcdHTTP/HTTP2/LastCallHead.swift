import EtcdBase

/// How the last unary call of a connection began.
///
/// Clients name the fields of their calls by numbers in HPACK's table, so that the next call of the same method mostly begins with the same few bytes.
/// As long as the table has not changed, they mean the same, and need not be decoded and judged again.
struct LastCallHead: ~Copyable {
    private var block = ByteBuffer()
    private var head = RequestHead()
    private var method: UInt8 = 0
    private var contentLength: Int?
    /// `HPACKDecoder.tableChanges` before it was decoded. So a block that changes the table itself is never taken for a repetition.
    private var tableChanges = 0

    /// Nobody counts what an idle connection keeps.
    private static let bytesMax = 2048

    /// Whether a header block says what the last one did.
    @inline(__always)
    func isRepeated(by block: RawSpan, tableChanges: Int) -> Bool {
        tableChanges == self.tableChanges && !self.block.isEmpty && self.block.span.equals(block)
    }

    /// Makes of `stream` a call like the last one.
    func begin(_ stream: ServerStream) {
        stream.head.copy(head)
        stream.contentLeft = contentLength
        stream.kind = .unary
        stream.method = method
    }

    /// `stream` is a unary call without a deadline that has just begun with this block.
    mutating func remember(_ block: RawSpan, _ stream: ServerStream, tableChanges: Int) {
        guard block.byteCount <= Self.bytesMax, stream.head.bytes.count <= Self.bytesMax else { return }
        self.block.removeAll()
        self.block.append(block)
        head.removeAll()
        head.copy(stream.head)
        method = stream.method
        contentLength = stream.contentLeft
        self.tableChanges = tableChanges
    }
}
