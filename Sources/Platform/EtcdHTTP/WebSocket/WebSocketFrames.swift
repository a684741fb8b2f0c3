import EtcdBase

/// Why a WebSocket is closed (RFC 6455 §7.4.1).
struct WebSocketClosure: Error, Equatable {
    var code: UInt16
    var reason = ""

    static let normal = WebSocketClosure(code: 1000)
    static let tooLong: UInt16 = 1009

    static func protocolError(_ reason: String) -> WebSocketClosure { WebSocketClosure(code: 1002, reason: reason) }

    init(code: UInt16, reason: String = "") {
        self.code = code
        self.reason = reason
    }

    /// The end of the call that the WebSocket stands for. JSON that cannot be read, which includes text that is no UTF-8, has the code for data of
    /// the wrong kind.
    init(ofCall code: Int) {
        switch code {
        case GRPCCode.ok: self = .normal
        case GRPCCode.unavailable: self.init(code: 1001)
        case GRPCCode.invalidArgument: self.init(code: 1007)
        case GRPCCode.resourceExhausted: self.init(code: Self.tooLong)
        default: self.init(code: 1008)
        }
    }
}

/// Takes a client's frames apart (RFC 6455 §5.2), incrementally.
///
/// Data is passed on as it comes, whichever frame or message it belongs to: the JSON in it says where each request ends. So only control frames
/// are kept until they are complete.
struct WebSocketFrames: ~Copyable {
    enum Piece: Equatable {
        case data
        case ping
        case pong
        case close
    }

    private let frameBytesMax: Int
    /// Of the present frame; complete when `isInPayload`.
    private var header: [UInt8] = []
    private var isInPayload = false
    /// Payload bytes that are still to come, and how many have come.
    private var left = 0
    private var taken = 0
    /// Further frames of the present message follow.
    private var isInMessage = false

    private static let controlBytesMax = 125

    init(frameBytesMax: Int) { self.frameBytesMax = frameBytesMax }

    /// Reads from `position` on, and adds to `payload` without its mask. Nil: more input is needed. What was added for a control frame must
    /// stay in `payload` until its piece is returned; after that, and after data, the caller empties it.
    mutating func next(_ input: RawSpan, _ position: inout Int, into payload: inout ByteBuffer) throws(WebSocketClosure) -> Piece? {
        while position < input.byteCount || (isInPayload && left == 0) {
            guard isInPayload else {
                header.append(input.byte(at: position))
                position += 1
                guard header.count >= 2 else { continue }
                guard header[1] & 0x80 != 0 else { throw .protocolError("the frames of a client are masked") }
                if header.count == headerBytes { try begin() }
                continue
            }
            let count = min(left, input.byteCount - position)
            unmask(input._extracting(unchecked: position, count: count), into: &payload)
            position += count
            left -= count
            taken += count
            guard left == 0 else { return isControl ? nil : .data }
            let piece = piece
            isInPayload = false
            header.removeAll(keepingCapacity: true)
            return piece
        }
        return nil
    }

    private var opcode: UInt8 { header[0] & 0x0F }
    private var isControl: Bool { opcode >= 8 }

    private var piece: Piece {
        switch opcode {
        case 8: .close
        case 9: .ping
        case 10: .pong
        default: .data
        }
    }

    /// Of the present frame, with its mask. Requires two of them.
    private var headerBytes: Int {
        switch header[1] & 0x7F {
        case 126: 8
        case 127: 14
        default: 6
        }
    }

    /// The header is complete.
    private mutating func begin() throws(WebSocketClosure) {
        let isFinal = header[0] & 0x80 != 0
        guard header[0] & 0x70 == 0 else { throw .protocolError("no extension was agreed") }
        let short = Int(header[1] & 0x7F)
        let length = short < 126 ? UInt64(short) : header[2..<(header.count - 4)].reduce(0) { $0 << 8 | UInt64($1) }
        switch opcode {
        case 0: guard isInMessage else { throw .protocolError("nothing to continue") }
        case 1, 2: guard !isInMessage else { throw .protocolError("the last message is not complete") }
        case 8, 9, 10: guard isFinal, length <= Self.controlBytesMax else { throw .protocolError("control frames are short and whole") }
        default: throw .protocolError("unknown opcode \(opcode)")
        }
        if !isControl { isInMessage = !isFinal }
        isInPayload = true
        left = Int(clamping: length)
        taken = 0
        guard left <= frameBytesMax else { throw .init(code: WebSocketClosure.tooLong, reason: "frames have at most \(frameBytesMax) bytes") }
    }

    private func unmask(_ bytes: RawSpan, into payload: inout ByteBuffer) {
        let mask = header.count - 4
        let first = taken
        unsafe payload.appendUninitialized(bytes.byteCount) { room in
            for index in 0..<bytes.byteCount { unsafe room[index] = bytes.byte(at: index) ^ header[mask + (first + index) & 3] }
            return bytes.byteCount
        }
    }
}
