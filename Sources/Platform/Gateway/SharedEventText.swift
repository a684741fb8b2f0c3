import EtcdBase

/// The JSON text of the long watch events that were translated last. Watchers that get the same events share their text, as gRPC clients share
/// their bytes. Loop's thread.
struct SharedEventText {
    /// The queues of the clients keep the blocks alive, and this type does not.
    private weak var events: ByteBlock?
    private weak var text: ByteBlock?
    private var eventsRange: Range<Int> = 0..<0
    private var textRange: Range<Int> = 0..<0
    private var bytesAreText: Bool = false

    /// The server would count shorter text for each client.
    static var eventBytesMin: Int { 8 << 10 }

    func find(_ events: Bytes, bytesAreText: Bool) -> Bytes? {
        let hasSameEvents: Bool = self.events === events.block && eventsRange == Self.range(of: events)
        guard hasSameEvents, self.bytesAreText == bytesAreText, let text else { return nil }
        return Bytes(text, offset: textRange.lowerBound, count: textRange.count)
    }

    mutating func store(_ text: Bytes, of events: Bytes, bytesAreText: Bool) {
        self.text = text.block
        self.events = events.block
        textRange = Self.range(of: text)
        eventsRange = Self.range(of: events)
        self.bytesAreText = bytesAreText
    }

    private static func range(of bytes: Bytes) -> Range<Int> { Int(bytes.offset)..<Int(bytes.offset) + bytes.count }
}
