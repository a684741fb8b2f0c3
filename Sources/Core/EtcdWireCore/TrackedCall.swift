import EtcdBase

/// Names a write that `etcd-proxy` forwards, so that any member can tell what became of it (ARCHITECTURE §5.4).
///
/// It precedes the request's protobuf bytes, and begins with a zero byte. That is no valid tag, so a server which does not know this form refuses the
/// request without running it.
package struct TrackedCall: Sendable, Equatable {
    package struct ID: Sendable, Hashable {
        /// Random for each process of a proxy. Whoever knows it can read the outcomes of its calls.
        package var proxy: UInt64
        package var number: UInt64

        package init(proxy: UInt64, number: UInt64) {
            self.proxy = proxy
            self.number = number
        }
    }

    package enum Purpose: UInt8, Sendable {
        /// The request follows.
        case run = 1
        /// Nothing follows. The answer is a `CallOutcome`.
        case inquire
    }

    package var id: ID
    /// A log index that a member had applied before the call was sent. The call is run only if no fence follows it.
    package var after: UInt64

    package static let prefixBytes = 26

    package init(id: ID, after: UInt64) {
        self.id = id
        self.after = after
    }

    /// Requires at least `prefixBytes`.
    package init(prefix: RawSpan) {
        id = ID(proxy: prefix.loadLittleEndian64(at: 2), number: prefix.loadLittleEndian64(at: 10))
        after = prefix.loadLittleEndian64(at: 18)
    }

    /// Nil for an ordinary message.
    @inlinable
    package static func purpose(of message: RawSpan) -> Purpose? {
        guard message.byteCount >= 26, message.byte(at: 0) == 0 else { return nil }
        return Purpose(rawValue: message.byte(at: 1))
    }

    package func message(toRun request: Bytes) -> Bytes { message(.run, request) }

    package var inquiry: Bytes { message(.inquire, Bytes()) }

    private func message(_ purpose: Purpose, _ request: Bytes) -> Bytes {
        var out = ByteBuffer(capacity: Self.prefixBytes + request.count)
        out.append(0)
        out.append(purpose.rawValue)
        out.append(littleEndian: id.proxy)
        out.append(littleEndian: id.number)
        out.append(littleEndian: after)
        out.append(request.span)
        return Bytes(out.freeze())
    }

    // MARK: Refusal

    /// gRPC's Aborted, which etcd does not use.
    package static let refusalCode = 10
    private static let refusalPrefix = "etcdserver: the call was not run; send it again after log index "

    /// The status message for a call that was not run and never will be. `after`: for the next call; zero if the member cannot track calls now.
    package static func refusalText(after: UInt64) -> String { refusalPrefix + String(after) }

    /// The index in such a status; nil for any other.
    package static func index(inRefusal code: Int, _ text: String) -> UInt64? {
        code == refusalCode && text.hasPrefix(refusalPrefix) ? UInt64(text.dropFirst(refusalPrefix.count)) : nil
    }

    // MARK: The index for the next calls

    /// A StatusRequest with field 1000 set, which etcd ignores. A member answers it without a login, with its role alone and with the index.
    package static let statusRequest = Bytes([0xC0, 0x3E, 1])
    private static let indexTag: UInt64 = 1000 << 3

    package static func isStatusRequest(_ message: RawSpan) -> Bool {
        let expected = statusRequest
        return message.equals(expected.span)
    }

    package static func append(index: UInt64, toStatusResponse out: inout ByteBuffer) {
        out.append(varint: indexTag)
        out.append(varint: index)
    }

    /// Zero if the response has none.
    package static func index(inStatusResponse message: RawSpan) -> UInt64 {
        guard var cursor = try? FieldCursor(message) else { return 0 }
        while !cursor.isAtEnd, let tag = try? cursor.tag(message) {
            if UInt64(tag.rawValue) == indexTag { return (try? cursor.varint(message)) ?? 0 }
            guard (try? cursor.skip(message, tag)) != nil else { break }
        }
        return 0
    }
}

/// What a member knows about a `TrackedCall`. It is always sent as a successful response, so that a failure of the inquiry is never taken for one of
/// the call.
package enum CallOutcome: Sendable, Equatable {
    case answered(Bytes)
    case failed(code: Int, text: String)
    /// It was not run, and never will be. `after` is as in a refusal.
    case notRun(after: UInt64)
    /// The member does not have the outcomes of that time, or the response was too long to keep.
    case unknown

    package func encode(into out: inout ByteBuffer) {
        switch self {
        case .answered(let response): Self.encode(answer: response.span, into: &out)
        case .failed(let code, let text):
            out.append(2)
            out.append(UInt8(clamping: code))
            out.append(text)
        case .notRun(let after):
            out.append(3)
            out.append(littleEndian: after)
        case .unknown: out.append(4)
        }
    }

    package static func encode(answer response: RawSpan, into out: inout ByteBuffer) {
        out.append(1)
        out.append(response)
    }

    package init(decoding message: Bytes) {
        switch message.isEmpty ? 0 : message.span.byte(at: 0) {
        case 1: self = .answered(message.slice(1, count: message.count - 1))
        case 2 where message.count >= 2: self = .failed(code: Int(message.span.byte(at: 1)), text: message.slice(2, count: message.count - 2).string)
        case 3 where message.count == 9: self = .notRun(after: message.span.loadLittleEndian64(at: 1))
        default: self = .unknown
        }
    }
}
