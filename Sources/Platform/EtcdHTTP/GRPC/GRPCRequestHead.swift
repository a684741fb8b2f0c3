import CEtcdNGHTTP2

/// The path and the metadata of a call, in the form that nghttp2 takes. Calls that have both in common share one, so that a proxy
/// makes it once for each of its callers and methods.
@safe
package final class GRPCRequestHead {
    /// Why it cannot be sent; nil when all is well.
    let problem: String?
    /// The path, and then the metadata.
    let fields: HeaderFields

    /// `path` has the form "/package.Service/Method".
    package init(_ path: String, _ metadata: GRPCMetadata = [:]) {
        problem = metadata.problem
        fields = HeaderFields([(":path", path)] + metadata.fields.map { ($0.name, $0.value) })
    }
}

/// Header fields that own their text. nghttp2 copies what it is given, so that they may end before the frame is sent.
@safe
final class HeaderFields {
    let list: UnsafeMutableBufferPointer<nghttp2_nv>
    private let text: UnsafeMutablePointer<UInt8>

    init(_ fields: [(name: String, value: String)]) {
        unsafe text = .allocate(capacity: fields.reduce(1) { $0 + $1.name.utf8.count + $1.value.utf8.count })
        unsafe list = .allocate(capacity: fields.count)
        var next = unsafe text
        for (index, field) in fields.enumerated() {
            let name = unsafe next
            for byte in field.name.utf8 {
                unsafe next.initialize(to: byte)
                unsafe next += 1
            }
            let value = unsafe next
            for byte in field.value.utf8 {
                unsafe next.initialize(to: byte)
                unsafe next += 1
            }
            unsafe list.initializeElement(
                at: index, to: nghttp2_nv(name: name, value: value, namelen: field.name.utf8.count, valuelen: field.value.utf8.count, flags: 0))
        }
    }

    deinit {
        unsafe list.deallocate()
        unsafe text.deallocate()
    }
}

/// Puts the header blocks of one connection's requests together: what all of them have in common, and what each call brings.
@safe
final class RequestHeaderBlock {
    private let common: HeaderFields
    /// How many of the common fields are pseudo-header fields, which come first (RFC 9113 §8.3).
    private static let pseudoFields = 3
    private var block: UnsafeMutableBufferPointer<nghttp2_nv>
    /// The value of grpc-timeout.
    private let timeout: UnsafeMutablePointer<UInt8>
    private static let timeoutBytesMax = 9

    init(scheme: String, authority: String) {
        common = HeaderFields([
            (":method", "POST"), (":scheme", scheme), (":authority", authority), ("content-type", "application/grpc"),
            ("user-agent", "etcd-swift"), ("te", "trailers"), ("grpc-timeout", ""),
        ])
        unsafe block = .allocate(capacity: 16)
        unsafe timeout = .allocate(capacity: Self.timeoutBytesMax)
    }

    deinit {
        unsafe block.deallocate()
        unsafe timeout.deallocate()
    }

    /// Calls `body` with the fields of one request. `milliseconds` are what is left until its deadline.
    func with(_ head: GRPCRequestHead, milliseconds: Int64?, _ body: (UnsafeMutablePointer<nghttp2_nv>, Int) -> Int32) -> Int32 {
        let (own, theirs) = unsafe (common.list, head.fields.list)
        let countMax = own.count + theirs.count
        if unsafe block.count < countMax {
            unsafe block.deallocate()
            unsafe block = .allocate(capacity: countMax)
        }
        var next = unsafe block.baseAddress!
        func append(_ fields: UnsafeMutableBufferPointer<nghttp2_nv>, _ range: Range<Int>) {
            unsafe next.initialize(from: fields.baseAddress! + range.lowerBound, count: range.count)
            unsafe next += range.count
        }
        let last = own.count - 1
        unsafe append(own, 0..<Self.pseudoFields)
        unsafe append(theirs, 0..<1)
        unsafe append(own, Self.pseudoFields..<last)
        if let milliseconds {
            let start = write(milliseconds)
            var field = unsafe own[last]
            unsafe field.value = timeout + start
            unsafe field.valuelen = Self.timeoutBytesMax - start
            // It differs from call to call: remembering it would push out what does not.
            unsafe field.flags = UInt8(NGHTTP2_NV_FLAG_NO_INDEX.rawValue)
            unsafe next.initialize(to: field)
            unsafe next += 1
        }
        unsafe append(theirs, 1..<theirs.count)
        return unsafe body(block.baseAddress!, next - block.baseAddress!)
    }

    /// Writes eight digits and a unit at most (PROTOCOL-HTTP2, "Timeout") to the end of `timeout`, and returns where they begin.
    private func write(_ milliseconds: Int64) -> Int {
        let isShort = milliseconds < 100_000_000
        var rest = isShort ? max(1, milliseconds) : min(milliseconds / 1000, 99_999_999)
        var start = Self.timeoutBytesMax - 1
        unsafe timeout[start] = isShort ? UInt8(ascii: "m") : UInt8(ascii: "S")
        while rest > 0 {
            start -= 1
            unsafe timeout[start] = UInt8(ascii: "0") + UInt8(rest % 10)
            rest /= 10
        }
        return start
    }
}
