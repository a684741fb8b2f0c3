import EtcdBase

/// The types of RFC 9113 §6.
enum FrameType: UInt8 {
    case data, headers, priority, reset, settings, pushPromise, ping, goAway, windowUpdate, continuation
}

/// RFC 9113 §7
enum HTTP2ErrorCode: UInt32 {
    case noError, protocolError, internalError, flowControlError, settingsTimeout, streamClosed, frameSizeError, refusedStream, cancel,
        compressionError, connectError, enhanceYourCalm
}

/// What a client has done wrong so that its connection cannot go on.
struct HTTP2Failure: Error {
    let code: HTTP2ErrorCode
    let text: String

    init(_ code: HTTP2ErrorCode, _ text: String) {
        self.code = code
        self.text = text
    }
}

/// Flags of frames. ACK has the value of END_STREAM.
enum FrameFlag {
    static let endStream: UInt8 = 0x1
    static let ack: UInt8 = 0x1
    static let endHeaders: UInt8 = 0x4
    static let padded: UInt8 = 0x8
    static let priority: UInt8 = 0x20
}

extension ByteBuffer {
    /// The nine bytes before a frame's payload of `count` bytes.
    @inline(__always)
    mutating func append(frame type: FrameType, flags: UInt8 = 0, stream: Int32, count: Int) {
        reserve(9)
        append(bigEndian: UInt32(truncatingIfNeeded: count) << 8 | UInt32(type.rawValue))
        append(flags)
        append(bigEndian: UInt32(bitPattern: stream))
    }
}
