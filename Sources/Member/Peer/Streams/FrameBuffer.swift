import EtcdBase

/// Collects the bytes of a stream until they make whole frames. Whole frames are returned in one immutable block, so that messages and
/// their parts are slices of it; only the beginning of the next frame is copied.
struct FrameBuffer: ~Copyable {
    private var buffer = ByteBuffer()
    /// End of the bytes that the codec has read.
    private var scanned = 0
    /// End of the last whole frame.
    private var whole = 0
    /// Ends of the whole frames, ascending.
    private var ends: [Int] = []
    /// Ends of the frames in the block that `take` has returned last.
    private(set) var takenEnds: [Int] = []

    init() {}

    var hasPartialFrame: Bool { buffer.count > whole }
    /// Bytes that have arrived and were not read.
    var ahead: Int { buffer.count - scanned }
    /// Bytes of the present frame that were read.
    var frameBytes: Int { scanned - whole }

    mutating func append(_ bytes: RawSpan) { buffer.append(bytes) }

    /// Reads the next number; nil when part of it has not arrived.
    mutating func takeNumber() -> UInt64? {
        guard ahead >= 8 else { return nil }
        defer { scanned += 8 }
        return buffer.span.loadBigEndian64(at: scanned)
    }

    mutating func takeByte() -> UInt8? {
        guard ahead >= 1 else { return nil }
        defer { scanned += 1 }
        return buffer.span.byte(at: scanned)
    }

    /// Reads over `count` bytes. False when some of them have not arrived.
    mutating func skip(_ count: Int) -> Bool {
        guard ahead >= count else { return false }
        scanned += count
        return true
    }

    /// The present frame ends with the last byte that was read.
    mutating func endFrame() {
        precondition(whole < scanned && scanned <= buffer.count, "a frame consists of bytes that have arrived")
        whole = scanned
        ends.append(whole)
    }

    /// Takes the whole frames out: their block, and `takenEnds`. Nil when there is none.
    mutating func take() -> Bytes? {
        guard !ends.isEmpty else { return nil }
        var rest = ByteBuffer()
        rest.append(buffer.span._extracting(unchecked: whole, count: buffer.count - whole))
        buffer.truncate(to: whole)
        let block = Bytes(buffer.freeze())
        swap(&ends, &takenEnds)
        ends.removeAll(keepingCapacity: true)
        scanned -= whole
        whole = 0
        buffer = rest
        return block
    }
}
