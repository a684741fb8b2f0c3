import EtcdBase

extension FuzzTarget {
    /// gRPC calls. The input says which frames a client sends, so that changes of it lead to other calls, and not only to broken frames, which
    /// are refused.
    static let grpc = FuzzTarget(
        name: "grpc",
        seeds: {
            let message: [UInt8] = [0, 0, 0, 0, 3, 7, 8, 9]
            return [
                FrameScript.write([(.unary, []), (.lastData, message)]),
                FrameScript.write([(.streaming, []), (.data, message + message), (.data, Array(message[..<6])), (.lastData, Array(message[6...]))]),
                FrameScript.write([(.unaryWithGzip, []), (.data, [1, 0, 0, 0, 20]), (.lastData, emptyGzip)]),
                FrameScript.write([(.streaming, []), (.unary, []), (.data, message), (.reset, []), (.lastData, message)]),
                FrameScript.write([
                    (.head, FrameScript.fields([(":method", "GET"), (":scheme", "http"), (":path", "/a?b"), (":authority", "c"), ("token", "t")])),
                    (.lastData, message),
                ]),
            ]
        },
        check: { (input) throws(Finding) in
            let bytes = FrameScript(input).bytes
            let whole = try ServedClient(sending: [bytes])
            let inPieces = try ServedClient(sending: bytes.cut(into: 6))
            guard !whole.isTimed, !inPieces.isTimed else { return }
            try require(whole.events == inPieces.events, "calls are served differently when their bytes come in other pieces")
        })

    /// Any frames behind the preface and the first settings. What is served of them may depend on when answers leave, and so on the pieces. The books
    /// of the server have to be right in any case.
    static let http2 = FuzzTarget(
        name: "http2",
        seeds: {
            let message: [UInt8] = [0, 0, 0, 0, 3, 7, 8, 9]
            let head = FrameScript.head(.unary)
            // Indexed fields, one that enters the table and one in Huffman's code.
            let short: [UInt8] =
                [0x83, 0x86, 0x44, 2, 0x2F, 0x75, 0x41, 1, 0x61, 0x5F, 16] + "application/grpc".utf8 + [0x40, 0x82, 0x49, 0x7F, 1, 0x62]
            return [
                FrameScript.frame(1, 4, 1, head) + FrameScript.frame(0, 1, 1, message) + FrameScript.frame(1, 4, 3, short)
                    + FrameScript.frame(0, 9, 3, [2] + message + [0, 0]),
                FrameScript.frame(1, 0x28, 1, [1, 0, 0, 0, 0, 5] + head.prefix(9)) + FrameScript.frame(9, 4, 1, Array(head.dropFirst(9)) + [0])
                    + FrameScript.frame(0, 0, 1, message) + FrameScript.frame(1, 5, 1, FrameScript.fields([("a", "b")])),
                FrameScript.frame(4, 0, 0, [0, 4, 0, 0, 0, 1, 0, 1, 0, 0, 0, 0]) + FrameScript.frame(4, 1, 0, []) + FrameScript.frame(1, 4, 1, head)
                    + FrameScript.frame(0, 1, 1, message) + FrameScript.frame(8, 0, 1, [0, 0, 0, 99]) + FrameScript.frame(8, 0, 0, [0, 0, 0, 99]),
                FrameScript.frame(6, 0, 0, message) + FrameScript.frame(1, 4, 1, head) + FrameScript.frame(3, 0, 1, [0, 0, 0, 8])
                    + FrameScript.frame(2, 0, 1, [0, 0, 0, 0, 5]) + FrameScript.frame(7, 0, 0, message),
            ]
        },
        check: { (input) throws(Finding) in
            let bytes = FrameScript([]).bytes + input
            _ = try ServedClient(sending: [bytes])
            _ = try ServedClient(sending: bytes.cut(into: 6))
        })

    /// Twenty bytes.
    private static let emptyGzip: [UInt8] = [0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 0, 3, 3, 0, 0, 0, 0, 0, 0, 0, 0, 0]
}

/// The frames of an HTTP/2 client. Each takes two bytes of the input: what it is, and how many bytes of payload follow.
private struct FrameScript {
    enum Kind: UInt8 {
        /// The beginning of a call.
        case unary, streaming, unaryWithGzip, streamingWithGzip
        /// Any header fields, encoded by HPACK.
        case head
        /// For a call that is open. The upper bits of the first byte choose it.
        case data, lastData, reset
    }

    private(set) var bytes = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8) + [0, 0, 0, 4, 0, 0, 0, 0, 0]
    private var nextStream: UInt32 = 1
    private var open: [UInt32] = []

    init(_ input: [UInt8]) {
        var rest = input[...]
        while let first = rest.popFirst(), let kind = Kind(rawValue: first & 7) {
            let payload = Array(rest.dropFirst().prefix(Int(rest.first ?? 0)))
            rest = rest.dropFirst(1 + payload.count)
            add(kind, call: Int(first >> 3), payload)
        }
    }

    private mutating func add(_ kind: Kind, call: Int, _ payload: [UInt8]) {
        switch kind {
        case .unary, .streaming, .unaryWithGzip, .streamingWithGzip: begin(Self.head(kind))
        case .head: begin(payload)
        case .data, .lastData, .reset:
            guard !open.isEmpty else { return }
            let place = call % open.count
            switch kind {
            case .data: add(type: 0, flags: 0, open[place], payload)
            case .lastData: add(type: 0, flags: 1, open.remove(at: place), payload)
            default: add(type: 3, flags: 0, open.remove(at: place), [0, 0, 0, 8])
            }
        }
    }

    private mutating func begin(_ fields: [UInt8]) {
        // END_HEADERS
        add(type: 1, flags: 4, nextStream, fields)
        open.append(nextStream)
        nextStream += 2
    }

    private mutating func add(type: UInt8, flags: UInt8, _ stream: UInt32, _ payload: [UInt8]) {
        bytes += Self.frame(type, flags, stream, payload)
    }

    static func frame(_ type: UInt8, _ flags: UInt8, _ stream: UInt32, _ payload: [UInt8]) -> [UInt8] {
        [0, UInt8(payload.count >> 8), UInt8(payload.count & 255), type, flags]
            + [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: stream >> UInt32($0)) }
            + payload
    }

    static func head(_ kind: Kind) -> [UInt8] {
        let isUnary = kind == .unary || kind == .unaryWithGzip
        let isPlain = kind == .unary || kind == .streaming
        return fields(
            [
                (":method", "POST"), (":scheme", "http"), (":path", isUnary ? "/u" : "/s"), (":authority", "a"), ("content-type", "application/grpc"),
                ("te", "trailers"),
            ] + (isPlain ? [] : [("grpc-encoding", "gzip")]))
    }

    /// As literals without an index (RFC 7541 §6.2.2), each shorter than 127 bytes.
    static func fields(_ fields: [(String, String)]) -> [UInt8] {
        var bytes: [UInt8] = []
        for (name, value) in fields {
            bytes += [0, UInt8(name.utf8.count)]
            bytes += name.utf8
            bytes.append(UInt8(value.utf8.count))
            bytes += value.utf8
        }
        return bytes
    }

    static func write(_ frames: [(Kind, [UInt8])]) -> [UInt8] {
        var input: [UInt8] = []
        for (kind, payload) in frames {
            input += [kind.rawValue, UInt8(payload.count)]
            input += payload
        }
        return input
    }
}
