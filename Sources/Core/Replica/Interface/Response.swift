import EtcdBase
import EtcdWire
import StateMachine

/// One answer of a batch: plain data that points into the batch's block.
package struct Response: Sendable {
    package enum Kind: UInt8, Sendable {
        /// The answer of a unary call: the message's bytes.
        case message
        /// The beginning of a unary call's message that is sent in parts. `shared` is the length of the whole message.
        case firstPart
        /// More of that message.
        case part
        /// A stream's last message has been given.
        case end
        /// The call has failed: `code`, and the text's bytes.
        case failure
        /// One more message of a stream; continued by `ResponseBatch.shared[shared]` when that is ≥ 0.
        case streamMessage
        /// Several messages of a stream as `FramedMessages`, continued in the same way.
        case streamMessages
        /// The snapshot stream can begin: `ResponseBatch.files[shared]`.
        case file
    }

    package var ticket: UInt64
    package var kind: Kind
    /// A gRPC status, or an HTTP status in answers to other members.
    package var code: UInt16
    package var range: ByteRange
    /// An index or a length, as `kind` says; otherwise −1.
    package var shared: Int32
}

/// A snapshot, perhaps still being written. It has no name any more, and disappears with its last reader. `content` is the driver's.
package struct SnapshotFile: Sendable {
    package var content: any Sendable
    package var bytes: Int64
    /// The storage version that the snapshot message names.
    package var version: String
    /// There may be one reader, and what it has read is gone.
    package var isReadOnce = false

    package init(content: any Sendable, bytes: Int64, version: String) {
        self.content = content
        self.bytes = bytes
        self.version = version
    }
}

/// The replica keeps so many more bytes for a stream than before, or fewer if negative.
package struct KeptBytes: Sendable {
    package var ticket: UInt64
    package var difference: Int
}

/// The answers for one client loop out of one step.
package struct ResponseBatch: Sendable {
    package fileprivate(set) var block = ByteBlock.empty
    package fileprivate(set) var responses: [Response] = []
    package fileprivate(set) var shared: [Bytes] = []
    package fileprivate(set) var files: [SnapshotFile] = []
    /// Calls among the responses that took long.
    package var slow: [SlowCall] = []
    /// For streams whose watches have changed.
    package var kept: [KeptBytes] = []

    /// What several responses share counts for each.
    package var byteCount: Int { shared.reduce(block.count) { $0 + $1.count } }

    /// What `response` goes on with.
    package func continuation(of response: Response) -> Bytes? {
        switch response.kind {
        case .streamMessage, .streamMessages: response.shared < 0 ? nil : shared[Int(response.shared)]
        case .message, .firstPart, .part, .end, .failure, .file: nil
        }
    }

    /// The response as its client sees it: one message after the other, each in one piece.
    package func split(_ response: Response) -> [(kind: Response.Kind, bytes: [UInt8])] {
        let bytes = Bytes(block, response.range)
        let rest = continuation(of: response)
        guard response.kind == .streamMessages else { return [(response.kind, bytes.array + (rest?.array ?? []))] }
        return FramedMessages(bytes, continuation: rest).map { (.streamMessage, $0.head.array + ($0.rest?.array ?? [])) }
    }
}

/// What one turn has for a client loop, in order. It is one batch nearly always, for which an array would cost as much as the batch.
package struct ResponseBatches: Sequence, IteratorProtocol {
    fileprivate var full: ArraySlice<ResponseBatch>
    fileprivate var last: ResponseBatch?

    package mutating func next() -> ResponseBatch? { full.popFirst() ?? last.take() }
}

/// Gathers the answers for one client loop. The replica's thread owns it and reuses it in every turn.
package final class ResponseBuilder {
    // Accesses never overlap, and checking that for each answer costs more than the access.
    @exclusivity(unchecked) private var uncheckedBytes = ByteBuffer()
    package var bytes: ByteBuffer {
        @inline(__always) _read { yield unsafe uncheckedBytes }
        @inline(__always) _modify { yield unsafe &uncheckedBytes }
    }
    @exclusivity(unchecked) private var uncheckedBatch = ResponseBatch()
    /// What goes with `bytes`.
    private(set) var batch: ResponseBatch {
        @inline(__always) _read { yield unsafe uncheckedBatch }
        @inline(__always) _modify { yield unsafe &uncheckedBatch }
    }
    @exclusivity(unchecked) private var uncheckedFinished: [ResponseBatch] = []
    /// Blocks that are full.
    private var finished: [ResponseBatch] {
        @inline(__always) _read { yield unsafe uncheckedFinished }
        @inline(__always) _modify { yield unsafe &uncheckedFinished }
    }
    /// Bytes in all blocks handed over so far.
    private var handedOver = 0
    /// As of the loop's last batch: bytes that it has received, and those that its clients have not read.
    var deliveredBytes = 0
    var queuedBytes = 0
    /// Bytes of all answers so far.
    var producedBytes: Int { handedOver + bytes.count }
    /// `producedBytes` when the answers were last taken.
    private var takenBytes = 0
    var bytesOfTurn: Int { producedBytes - takenBytes }
    /// About how many bytes of answers no client has read yet.
    var outstandingBytes: Int { handedOver + bytes.count - deliveredBytes + queuedBytes }

    /// Nil: the member keeps no audit log.
    package let audit: AuditTrail?

    /// Index into `Effects.responses`.
    let loop: UInt8

    package init(loop: UInt8 = 0, isAudited: Bool = false) {
        self.loop = loop
        audit = isAudited ? AuditTrail() : nil
    }

    package var isEmpty: Bool { batch.responses.isEmpty && finished.isEmpty }

    func note(_ slow: SlowCall) { batch.slow.append(slow) }
    func note(_ kept: KeptBytes) { batch.kept.append(kept) }

    /// The bytes from `start` on are the answer to a unary call.
    @inline(__always)
    func finishMessage(_ ticket: UInt64, from start: Int) {
        precondition(start <= bytes.count)
        let range = ByteRange(offset: start, count: bytes.count - start)
        batch.responses.append(Response(ticket: ticket, kind: .message, code: 0, range: range, shared: -1))
        if let audit { audit.end(ticket, code: 0) }
        if bytes.count > Self.blockBytes { finishBlock(start) }
    }

    /// The answer to a unary call.
    func answer(_ ticket: UInt64, _ message: some WireMessage) {
        let start = bytes.count
        message.encode(into: &bytes)
        finishMessage(ticket, from: start)
    }

    /// The answer to another member's request, as text.
    func answer(_ ticket: UInt64, text: String) {
        let start = bytes.count
        bytes.append(text)
        finishMessage(ticket, from: start)
    }

    /// A larger block is finished. As long as a client has not taken its answers, their block stays in memory, with the answers of others.
    private static let blockBytes = 256 << 10
    /// limits.tsv, "gRPC send limit".
    static let messageBytesMax = Int(Int32.max)

    /// Between two answers.
    func beginBlock() { if !batch.responses.isEmpty { finished.append(takeBlock()) } }

    private func finishBlock(_ start: Int) {
        let count = bytes.count - start
        if count > Self.messageBytesMax, let last = batch.responses.popLast() {
            bytes.truncate(to: start)
            fail(last.ticket, .tooLargeToSend(count))
        }
        finished.append(takeBlock())
    }

    func finishStreamMessage(_ ticket: UInt64, from start: Int, shared continuation: Bytes?, kind: Response.Kind = .streamMessage) {
        let range = ByteRange(offset: start, count: bytes.count - start)
        var index: Int32 = -1
        if let continuation {
            index = Int32(batch.shared.count)
            batch.shared.append(continuation)
        }
        batch.responses.append(Response(ticket: ticket, kind: kind, code: 0, range: range, shared: index))
    }

    /// The bytes from `start` on are `FramedMessages`. What follows may begin in another block.
    func finishStreamMessages(_ ticket: UInt64, from start: Int, shared continuation: Bytes?) {
        finishStreamMessage(ticket, from: start, shared: continuation, kind: .streamMessages)
        if bytes.count > Self.blockBytes { finished.append(takeBlock()) }
    }

    /// The bytes from `start` on are a part of the answer to a unary call. `length`: it is the first part of so many bytes.
    func finishPart(_ ticket: UInt64, from start: Int, length: Int?) {
        let range = ByteRange(offset: start, count: bytes.count - start)
        batch.responses.append(Response(ticket: ticket, kind: length == nil ? .part : .firstPart, code: 0, range: range, shared: Int32(length ?? -1)))
        if bytes.count > Self.blockBytes { beginBlock() }
    }

    func finishStream(_ ticket: UInt64) {
        batch.responses.append(Response(ticket: ticket, kind: .end, code: 0, range: ByteRange(), shared: -1))
        if let audit { audit.end(ticket, code: 0) }
    }

    func fail(_ ticket: UInt64, _ error: CallError) {
        let start = bytes.count
        bytes.append(error.text)
        let range = ByteRange(offset: start, count: bytes.count - start)
        batch.responses.append(Response(ticket: ticket, kind: .failure, code: UInt16(error.code), range: range, shared: -1))
        if let audit { audit.end(ticket, code: error.code) }
    }

    /// An answer to another member: an HTTP status other than 200, and the body's text.
    func failPeer(_ ticket: UInt64, status: Int, _ text: String) {
        let start = bytes.count
        bytes.append(text)
        let range = ByteRange(offset: start, count: bytes.count - start)
        batch.responses.append(Response(ticket: ticket, kind: .failure, code: UInt16(status), range: range, shared: -1))
    }

    func send(_ file: SnapshotFile, to ticket: UInt64) {
        batch.files.append(file)
        if let audit { audit.end(ticket, code: 0) }
        batch.responses.append(Response(ticket: ticket, kind: .file, code: 0, range: ByteRange(), shared: Int32(batch.files.count - 1)))
    }

    /// Hands over the answers in order, and starts again without any.
    package func take() -> ResponseBatches {
        takenBytes = producedBytes
        guard !finished.isEmpty else { return ResponseBatches(full: [], last: takeBlock()) }
        defer { finished = [] }
        return ResponseBatches(full: finished[...], last: batch.responses.isEmpty ? nil : takeBlock())
    }

    /// Frees a large empty buffer. Otherwise each idle client loop would hold as much memory as its last responses.
    func releaseUnusedMemory() {
        guard bytes.isEmpty, bytes.capacity > 8 << 10 else { return }
        bytes.removeAll(keepingCapacity: false)
    }

    private func takeBlock() -> ResponseBatch {
        let expected = min(bytes.count, Self.blockBytes)
        handedOver += bytes.count
        var full = ResponseBatch()
        swap(&full, &batch)
        full.block = bytes.freeze()
        // Whatever is appended makes room for the longest that it can be.
        bytes.reserve(expected + 64)
        batch.responses.reserveCapacity(full.responses.count)
        return full
    }
}
