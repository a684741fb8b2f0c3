import EtcdBase
import EtcdHTTP
import EtcdWire

/// A gRPC call made by JSON. Requests of one unary route share one; a stream has its own, which keeps the place in its text.
final class JSONCall {
    let longTranslations: LongTranslations
    private let route: Route
    /// `?text=1`: keys and values are plain text.
    private let bytesAreText: Bool
    private var boundary = JSONBoundary()
    /// A stream of answers takes one request. What follows it in the body is ignored.
    private var hasRequest = false

    init(_ route: Route, bytesAreText: Bool, _ longTranslations: LongTranslations) {
        self.longTranslations = longTranslations
        self.route = route
        self.bytesAreText = bytesAreText
    }

    var path: Bytes { route.call }
    /// Of successful responses.
    var fields: ResponseFields { route.fields }
    var isUnary: Bool { if case .unary = route.kind { true } else { false } }

    // MARK: Requests

    /// Appends the message that `text` stands for: the whole body of a unary call, else one message as `messageEnd` found it. Empty
    /// text is the body of a streaming call that had no message.
    func message(from text: RawSpan, into message: inout ByteBuffer) throws(GRPCStatus) {
        let isEmpty = blanks(before: text) == text.byteCount
        hasRequest = route.kind.isServerStream
        guard !isEmpty else {
            guard !route.kind.isBidirectional else {
                throw GRPCStatus(code: GRPCCode.invalidArgument, message: "the body is empty: \(route.path) takes one JSON object for each request")
            }
            return
        }
        do throws(JSONError) {
            // What follows the object is ignored, as in etcd.
            var reader: JSONReader = try JSONReader(text, bytesAreText: bytesAreText)
            try reader.message(route.messages.request, into: &message)
        } catch {
            throw GRPCStatus(code: GRPCCode.invalidArgument, message: "\(error)")
        }
    }

    /// How many of the first bytes belong to no message. Called between two messages of a stream.
    func blanks(before text: RawSpan) -> Int {
        if hasRequest { return text.byteCount }
        var count = 0
        while count < text.byteCount, JSONBoundary.isBlank(text.byte(at: count)) { count += 1 }
        return count
    }

    /// Where the present message of a stream ends, seen from the start of the next bytes; nil when they all belong to it and it goes on.
    func messageEnd(in text: RawSpan) -> Int? { boundary.end(in: text) }

    // MARK: Responses

    /// The body that answers a unary call; nil when it would be much longer than `bytesMax`.
    func response(_ message: Bytes, bytesMax: Int) throws(GRPCStatus) -> Bytes? {
        var json = writer()
        json.bytesMax = bytesMax
        try write(message, nil, &json)
        return json.isCutOff ? nil : json.take()
    }

    /// For one long answer of a unary call. Nil: it can only be translated at once.
    func longAnswer() -> LongAnswerText? { [.range, .deleteRange, .txn].contains(route.method) ? LongAnswerText(route.method, writer()) : nil }

    /// One message of a stream, in one or two parts. The second part of the text may be shared with other streams.
    func part(_ message: Bytes, rest: Bytes?) throws(GRPCStatus) -> (text: Bytes, shared: Bytes?) {
        guard route.method == .watch, let rest, rest.count >= SharedEventText.eventBytesMin, Self.isHeadWithoutEvents(message) else {
            return (try line(message, rest: rest), nil)
        }
        // The two parts are responses by themselves. Their lines are joined where the first one ends and the second one begins.
        let head: Bytes = try line(message, rest: nil)
        var text = ByteBuffer(capacity: head.count)
        text.append(head.slice(0, count: head.count - "}}\n".utf8.count).span)
        text.append(",")
        return (Bytes(text.freeze()), try self.text(ofEvents: rest))
    }

    private static func isHeadWithoutEvents(_ message: Bytes) -> Bool {
        guard let response = try? Etcdserverpb.WatchResponse(decoding: message) else { return false }
        return response.header != nil && response.events.isEmpty
    }

    private func text(ofEvents events: Bytes) throws(GRPCStatus) -> Bytes {
        if let text = longTranslations.lastEvents.find(events, bytesAreText: bytesAreText) { return text }
        let whole: Bytes = try line(events, rest: nil)
        let start: Int = #"{"result":{"#.utf8.count
        let text: Bytes = whole.slice(start, count: whole.count - start)
        longTranslations.lastEvents.store(text, of: events, bytesAreText: bytesAreText)
        return text
    }

    private func line(_ message: Bytes, rest: Bytes?) throws(GRPCStatus) -> Bytes {
        var json = writer()
        json.open()
        json.name("result")
        try write(message, rest, &json)
        json.close()
        json.endLine()
        return json.take()
    }

    private func writer() -> JSONWriter { JSONWriter(bytesAreText ? .gatewayText : .gateway) }

    private func write(_ message: Bytes, _ rest: Bytes?, _ json: inout JSONWriter) throws(GRPCStatus) {
        do throws(WireError) {
            guard let rest else { return try json.value(encoded: message.span, as: route.messages.response) }
            var whole = ByteBuffer(capacity: message.count + rest.count)
            whole.append(message.span)
            whole.append(rest.span)
            try json.value(encoded: whole.span, as: route.messages.response)
        } catch {
            throw GRPCStatus(code: GRPCCode.internal, message: "\(error)")
        }
    }

    func failure(_ status: GRPCStatus) -> PlainAnswer {
        guard !isUnary else { return Failure.answer(status) }
        return Failure.answer(status.code, status.message, lastPart(status))
    }

    /// How a stream that has begun says that it failed.
    func lastPart(_ status: GRPCStatus) -> Bytes { Failure.line(status.code, status.message) }
}
