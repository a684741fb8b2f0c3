import EtcdBase

/// The place of a call in a trace (W3C Trace Context; "span context" in OpenTelemetry). Trace ids have 16 bytes.
package struct TraceContext: Equatable, Sendable {
    package var traceHigh: UInt64
    package var traceLow: UInt64
    package var span: UInt64
    /// The span that this one belongs to; 0 for the first one of a trace.
    package var parent: UInt64
}

/// One gRPC call that has ended, for a program that collects traces.
package struct CallSpan: Sendable {
    package var context: TraceContext
    /// As in `GRPCRoute`.
    package var method: UInt8
    package var code: Int
    /// In nanoseconds since 1970.
    package var begin: Int64
    package var duration: Interval
    /// Address and port.
    package var client: Bytes
}

/// The field `traceparent` of a request: version, trace, span and flags in hexadecimal.
struct TraceParent: Equatable {
    var traceHigh: UInt64
    var traceLow: UInt64
    var span: UInt64
    var isSampled: Bool

    /// Nil for anything that the specification (§3.2) calls invalid: the call then begins a trace of its own.
    init?(_ text: RawSpan) {
        guard text.byteCount >= 55, [2, 35, 52].allSatisfy({ text.byte(at: $0) == UInt8(ascii: "-") }) else { return nil }
        func number(_ start: Int, _ digits: Int) -> UInt64? {
            var value: UInt64 = 0
            for position in start..<start + digits {
                switch text.byte(at: position) {
                case let byte where (0x30...0x39).contains(byte): value = value << 4 | UInt64(byte - 0x30)
                case let byte where (0x61...0x66).contains(byte): value = value << 4 | UInt64(byte - 0x57)
                default: return nil
                }
            }
            return value
        }
        guard let version = number(0, 2), let high = number(3, 16), let low = number(19, 16), let span = number(36, 16), let flags = number(53, 2)
        else { return nil }
        // A later version may have more to say behind another dash.
        let isWhole = text.byteCount == 55 || version > 0 && text.byte(at: 55) == UInt8(ascii: "-")
        guard version != 0xFF, isWhole, high | low != 0, span != 0 else { return nil }
        (traceHigh, traceLow, self.span, isSampled) = (high, low, span, flags & 1 == 1)
    }
}
