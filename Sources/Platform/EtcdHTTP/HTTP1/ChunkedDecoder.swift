import EtcdBase

/// The chunked transfer coding, incrementally (RFC 9112 §7.1). Trailer fields are skipped; their and the extensions' length is bounded.
///
/// Lines end with CR LF only. A proxy may take a single LF for a part of an extension, and would then see another request end elsewhere than this
/// does (CVE-2025-22871).
struct ChunkedDecoder {
    enum Step: Equatable {
        /// More input is needed.
        case more
        /// So many bytes of data begin at the input's position.
        case data(Int)
        case end
        case malformed
    }

    private enum State {
        case size(digits: Int, value: Int)
        case `extension`(value: Int)
        case sizeEnd(value: Int)
        case data(left: Int)
        case dataReturn
        case dataNewline
        case trailer(lineBytes: Int)
        case trailerReturn(isLast: Bool)
        case end
    }

    private var state = State.size(digits: 0, value: 0)
    private var overhead = 0
    private static let overheadMax = 16 << 10

    /// Advances over framing bytes from `position`; stops at data, which the caller takes and reports with `took`.
    mutating func step(_ input: RawSpan, _ position: inout Int) -> Step {
        if case .data(let left) = state, left > 0 {
            return position < input.byteCount ? .data(min(left, input.byteCount - position)) : .more
        }
        while position < input.byteCount {
            let byte = input.byte(at: position)
            position += 1
            guard advance(byte) else { return .malformed }
            switch state {
            case .data(let left) where left > 0:
                return position < input.byteCount ? .data(min(left, input.byteCount - position)) : .more
            case .end: return .end
            default: break
            }
        }
        return .more
    }

    mutating func took(_ count: Int) {
        guard case .data(let left) = state, count <= left else { preconditionFailure("no such chunk data") }
        state = left == count ? .dataReturn : .data(left: left - count)
        if left == count { overhead = 0 }
    }

    /// One framing byte. False when it does not belong there.
    private mutating func advance(_ byte: UInt8) -> Bool {
        overhead += 1
        guard overhead <= ChunkedDecoder.overheadMax else { return false }
        switch state {
        case .size(let digits, let value):
            if let digit = Hex.value(ofDigit: byte) {
                guard digits < 15 else { return false }
                state = .size(digits: digits + 1, value: value << 4 | Int(digit))
                return true
            }
            guard digits > 0 else { return false }
            return endSize(byte, value)
        case .extension(let value):
            if byte == UInt8(ascii: "\r") { state = .sizeEnd(value: value) }
            return byte != UInt8(ascii: "\n")
        case .sizeEnd(let value):
            guard byte == UInt8(ascii: "\n") else { return false }
            state = value == 0 ? .trailer(lineBytes: 0) : .data(left: value)
        case .dataReturn:
            guard byte == UInt8(ascii: "\r") else { return false }
            state = .dataNewline
        case .dataNewline:
            guard byte == UInt8(ascii: "\n") else { return false }
            state = .size(digits: 0, value: 0)
        case .trailer(let count):
            state = byte == UInt8(ascii: "\r") ? .trailerReturn(isLast: count == 0) : .trailer(lineBytes: count + 1)
            return byte != UInt8(ascii: "\n")
        case .trailerReturn(let isLast):
            guard byte == UInt8(ascii: "\n") else { return false }
            state = isLast ? .end : .trailer(lineBytes: 0)
        case .data, .end: return false
        }
        return true
    }

    /// A byte after the size's digits.
    private mutating func endSize(_ byte: UInt8, _ value: Int) -> Bool {
        switch byte {
        case UInt8(ascii: "\r"): state = .sizeEnd(value: value)
        case UInt8(ascii: ";"), UInt8(ascii: " "), UInt8(ascii: "\t"): state = .extension(value: value)
        default: return false
        }
        return true
    }
}
