import EtcdBase

/// The JSON text of the long watch response that was translated last. Watchers that get the same response share its text, as gRPC clients share
/// its bytes. Loop's thread.
struct SharedEventText {
    /// The queues of the clients keep the blocks alive, and this type does not.
    private weak var events: ByteBlock?
    private weak var text: ByteBlock?
    private var eventsRange: Range<Int> = 0..<0
    private var textRange: Range<Int> = 0..<0
    /// The start of the response, which has the watch ID.
    private var head: [UInt8] = []
    private var bytesAreText: Bool = false

    /// The server would count shorter text for each client (`Outgoing.mayBeRepeated`).
    static var eventBytesMin: Int { 48 << 10 }

    func find(head: Bytes, events: Bytes, bytesAreText: Bool) -> Bytes? {
        let hasSameEvents: Bool = self.events === events.block && eventsRange == Self.range(of: events)
        guard hasSameEvents, self.bytesAreText == bytesAreText, let text, self.head == head.span.array else { return nil }
        return Bytes(text, offset: textRange.lowerBound, count: textRange.count)
    }

    mutating func store(_ text: Bytes, head: Bytes, events: Bytes, bytesAreText: Bool) {
        self.text = text.block
        self.events = events.block
        textRange = Self.range(of: text)
        eventsRange = Self.range(of: events)
        self.head = head.span.array
        self.bytesAreText = bytesAreText
    }

    private static func range(of bytes: Bytes) -> Range<Int> { Int(bytes.offset)..<Int(bytes.offset) + bytes.count }
}
