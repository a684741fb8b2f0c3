import EtcdBase

/// Takes a response apart: bytes in, head and pieces of the body out (RFC 9112 §4, §6, §7.1). Does no I/O.
struct HTTP1ClientResponseReader: ~Copyable {
    enum Part {
        /// All bytes have been read, and the response needs more.
        case more
        case head(HTTP1ClientResponse)
        /// The next bytes of the body, beginning at the position.
        case body(count: Int)
        /// The response is complete.
        case end
        case malformed(HTTP1ClientFailure)
    }

    private enum State {
        case head
        case length(left: Int)
        case chunked
        case untilClose
        case ended
    }

    private let limits: HTTP1ClientLimits
    private var state = State.head
    private var head = ByteBuffer()
    private var searched = 0
    private var interimResponses = 0
    /// Servers send one or two.
    private static let interimResponsesMax = 16
    private var chunks = ChunkedDecoder()
    private(set) var keepAlive = false

    init(_ limits: HTTP1ClientLimits) { self.limits = limits }

    /// The head has not come yet.
    var awaitsHead: Bool { if case .head = state { true } else { false } }
    /// The end of the connection ends the body.
    var endsWithConnection: Bool { if case .untilClose = state { true } else { false } }

    /// The next part of `bytes` from `position` on. Moves `position` behind what was read, but for a piece of the body: the caller takes
    /// that and moves `position` itself.
    mutating func next(_ bytes: RawSpan, _ position: inout Int, isHEAD: Bool) -> Part {
        switch state {
        case .head: return readHead(bytes, &position, isHEAD: isHEAD)
        case .length(0): return end()
        case .length(let left):
            let count = min(left, bytes.byteCount - position)
            guard count > 0 else { return .more }
            state = .length(left: left - count)
            return .body(count: count)
        case .chunked: return readChunk(bytes, &position)
        case .untilClose: return position < bytes.byteCount ? .body(count: bytes.byteCount - position) : .more
        case .ended: return .more
        }
    }

    private mutating func end() -> Part {
        state = .ended
        return .end
    }

    private mutating func readChunk(_ bytes: RawSpan, _ position: inout Int) -> Part {
        switch chunks.step(bytes, &position) {
        case .more: return .more
        case .data(let count):
            chunks.took(count)
            return .body(count: count)
        case .end: return end()
        case .malformed: return .malformed(HTTP1ClientResponseParser.malformed("chunked body"))
        }
    }

    private mutating func readHead(_ bytes: RawSpan, _ position: inout Int, isHEAD: Bool) -> Part {
        while true {
            let before = head.count
            head.append(bytes._extracting(unchecked: position, count: bytes.byteCount - position))
            guard let end = HTTP1Parser.headEnd(head.span, start: 0, searched: searched), end <= limits.headBytesMax else {
                position = bytes.byteCount
                searched = head.count
                guard head.count > limits.headBytesMax else { return .more }
                return .malformed(HTTP1ClientResponseParser.malformed("head of more than \(limits.headBytesMax) bytes"))
            }
            position += end - before
            let parsed: HTTP1ClientResponseParser
            do throws(HTTP1ClientFailure) {
                parsed = try HTTP1ClientResponseParser(
                    head.span._extracting(unchecked: 0, count: end), isHEAD: isHEAD, fieldsMax: limits.headFieldsMax)
            } catch { return .malformed(error) }
            head.removeAll()
            searched = 0
            guard parsed.response.status != 101 else { return .malformed(HTTP1ClientResponseParser.malformed("an upgrade without a request for it")) }
            // Interim responses are skipped (RFC 9110 §15.2).
            if parsed.response.status < 200 {
                interimResponses += 1
                guard interimResponses <= Self.interimResponsesMax else {
                    return .malformed(HTTP1ClientResponseParser.malformed("more than \(Self.interimResponsesMax) interim responses"))
                }
                continue
            }
            keepAlive = parsed.keepAlive
            switch parsed.body {
            case .length(let length): state = .length(left: length)
            case .chunked: state = .chunked
            case .untilClose: state = .untilClose
            }
            return .head(parsed.response)
        }
    }
}
