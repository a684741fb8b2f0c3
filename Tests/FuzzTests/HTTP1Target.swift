import EtcdBase

@testable import EtcdHTTP

extension FuzzTarget {
    /// What an HTTP/1 client sends; and what a server answers, where the input begins with a status line.
    static let http1 = FuzzTarget(
        name: "http1",
        seeds: {
            [
                "GET /health?a=b HTTP/1.1\r\nHost: a\r\n\r\n",
                "POST /v2/keys/a HTTP/1.1\r\nHost: a\r\nContent-Length: 7\r\nExpect: 100-continue\r\n\r\nvalue=1GET / HTTP/1.0\r\n\r\n",
                "PUT /a HTTP/1.1\nHost: a\nTransfer-Encoding: chunked\nConnection: close\n\n3;x=y\r\nabc\r\n10\r\n0123456789abcdef\r\n0\r\nA: b\r\n\r\n",
                "GET / HTTP/1.1\r\nHost: a\r\nConnection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABk\r\n\r\n",
                "HTTP/1.1 200 OK\r\nContent-Length: 3\r\nX: y\r\n\r\nabc",
                "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n",
                "HTTP/1.0 404 Not Found\r\n\r\ntext",
            ].map { Array($0.utf8) }
        },
        words: [
            "\r\n\r\n", "\r\nHost: a", "\r\nContent-Length: ", "\r\nTransfer-Encoding: ", "chunked", "\r\nConnection: ", "keep-alive", "close",
            "\r\nUpgrade: ",
            "websocket", "h2c", "\r\nExpect: 100-continue", " HTTP/1.1", " HTTP/1.0", "\r\n0\r\n\r\n",
        ],
        check: { (input) throws(Finding) in
            if input.starts(with: "HTTP/".utf8) { try checkAnswer(input) } else { try checkRequests(input) }
        })

    private static func checkRequests(_ input: [UInt8]) throws(Finding) {
        try checkHead(input)
        let whole = try ServedClient(sending: input.isEmpty ? [] : [input])
        let inPieces = try ServedClient(sending: input.cut(into: 6))
        // An HTTP/2 client is judged by when its frames come.
        guard !input.starts(with: "PRI".utf8), !String(decoding: input, as: UTF8.self).lowercased().contains("h2c") else { return }
        try require(whole.events == inPieces.events, "requests are served differently when their bytes come in other pieces")
    }

    /// Two programs that take a body for differently long can be made to see different requests.
    private static func checkHead(_ input: [UInt8]) throws(Finding) {
        guard let end = HTTP1Parser.headEnd(input.rawSpan, start: 0, searched: 0) else { return }
        var head = RequestHead()
        guard let result = try? HTTP1Parser.parse(input.rawSpan._extracting(unchecked: 0, count: end), fieldsMax: 256, into: &head) else { return }
        for field in head.fields where head.span(field.name).equals("transfer-encoding") {
            try require(result.body == .chunked, "a request with Transfer-Encoding has a body of \(result.body)")
        }
    }

    private struct Answer: Equatable {
        var status = 0
        var fields: [String] = []
        var body: [UInt8] = []
        var isEnded = false
        var isMalformed = false
    }

    private static func checkAnswer(_ input: [UInt8]) throws(Finding) {
        let (whole, inPieces) = (answer(in: [input]), answer(in: input.cut(into: 6)))
        try require(whole == inPieces, "an answer is read differently when its bytes come in other pieces")
        try require(whole.body.count <= input.count, "a body is longer than what was received")
    }

    private static func answer(in pieces: [[UInt8]]) -> Answer {
        var reader = HTTP1ClientResponseReader(HTTP1ClientLimits())
        var answer = Answer()
        for piece in pieces {
            var position = 0
            reading: while true {
                switch reader.next(piece.rawSpan, &position, isHEAD: false) {
                case .more: break reading
                case .head(let response):
                    answer.status = response.status
                    answer.fields = response.headers.flatMap { [$0.name, $0.value] }
                case .body(let count):
                    answer.body += piece[position..<position + count]
                    position += count
                case .end:
                    answer.isEnded = true
                    return answer
                case .malformed:
                    answer.isMalformed = true
                    return answer
                }
            }
        }
        return answer
    }
}
