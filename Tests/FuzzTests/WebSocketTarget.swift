import EtcdBase

@testable import EtcdHTTP

extension FuzzTarget {
    /// The frames of a web page that calls through a WebSocket.
    static let webSocket = FuzzTarget(
        name: "webSocket",
        seeds: {
            [
                [0x81, 0x82, 1, 2, 3, 4, 0x7A, 0x7F, 0x89, 0x80, 0, 0, 0, 0], [0x01, 0xFE, 0, 2, 1, 2, 3, 4, 0x7A, 0x7F, 0x80, 0x80, 0, 0, 0, 0],
                [0x88, 0x82, 0, 0, 0, 0, 3, 0xE8],
            ]
        },
        check: { (input) throws(Finding) in
            let (whole, inPieces) = (frames(in: [input]), frames(in: input.cut(into: 6)))
            try require(whole == inPieces, "frames are read differently when their bytes come in other pieces")
        })

    private struct ReadFrames: Equatable {
        var data: [UInt8] = []
        var control: [[UInt8]] = []
        var closure: UInt16?
    }

    private static func frames(in pieces: [[UInt8]]) -> ReadFrames {
        var reader = WebSocketFrames(frameBytesMax: 1 << 20)
        var payload = ByteBuffer()
        var result = ReadFrames()
        for bytes in pieces {
            var position = 0
            do throws(WebSocketClosure) {
                while let piece = try reader.next(bytes.rawSpan, &position, into: &payload) {
                    if piece == .data { result.data += payload.span.array } else { result.control.append(payload.span.array) }
                    payload.removeAll()
                }
            } catch {
                result.closure = error.code
                return result
            }
        }
        return result
    }
}
