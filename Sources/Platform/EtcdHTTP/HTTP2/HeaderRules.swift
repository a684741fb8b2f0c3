import EtcdBase

/// Holds the fields of one header block against the rules for requests and for trailers (RFC 9113 §8.1 to §8.3), and bounds what is kept of them.
struct HeaderRules {
    private let isRequest: Bool
    private var bytesLeft: Int
    private var fieldsLeft: Int
    /// A bit for each pseudo-header field that has come.
    private var pseudoFields: UInt8 = 0
    private var hasOtherFields = false
    private var isMalformed = false
    private(set) var isTooLarge = false
    private(set) var contentLength: Int?

    static func request(_ limits: HTTPLimits) -> HeaderRules {
        HeaderRules(isRequest: true, bytesLeft: limits.headerBytesMax, fieldsLeft: limits.headerFieldsMax)
    }

    /// Nothing is kept of them.
    static var trailers: HeaderRules { HeaderRules(isRequest: false, bytesLeft: 0, fieldsLeft: 0) }

    private init(isRequest: Bool, bytesLeft: Int, fieldsLeft: Int) {
        self.isRequest = isRequest
        self.bytesLeft = bytesLeft
        self.fieldsLeft = fieldsLeft
    }

    /// Whether the field is to be kept.
    @inline(__always)
    mutating func admit(_ kind: FieldKind, _ value: RawSpan, hasLegalValue: Bool, bytes: Int) -> Bool {
        if !hasLegalValue { isMalformed = true }
        switch kind {
        case .method, .scheme, .path, .authority: notePseudoField(kind, value)
        case .unknownPseudo, .ofConnection, .illegal: isMalformed = true
        case .te:
            hasOtherFields = true
            if !value.equals("trailers") { isMalformed = true }
        case .contentLength: noteLength(value)
        case .host, .contentType, .timeout, .encoding, .token, .authorization, .clientAPIVersion, .hasLeader, .gatewayAccept, .other:
            hasOtherFields = true
        }
        bytesLeft -= bytes + HPACKTable.overhead
        fieldsLeft -= 1
        if bytesLeft < 0 || fieldsLeft < 0 { isTooLarge = true }
        return !isTooLarge
    }

    private mutating func notePseudoField(_ kind: FieldKind, _ value: RawSpan) {
        let bit = Self.bit(kind)
        if !isRequest || hasOtherFields || pseudoFields & bit != 0 || value.byteCount == 0 { isMalformed = true }
        pseudoFields |= bit
    }

    private static func bit(_ kind: FieldKind) -> UInt8 { 1 << kind.rawValue }

    private mutating func noteLength(_ value: RawSpan) {
        hasOtherFields = true
        // A client can repeat a long value with one byte each time: it must not be read again.
        guard contentLength == nil, let length = value.decimal(digitsMax: 18) else { return isMalformed = true }
        contentLength = length
    }

    func isFine(_ head: borrowing RequestHead) -> Bool {
        guard isRequest, !isMalformed else { return !isMalformed }
        let method = head.methodText
        let path = head.target
        if method.equals("CONNECT") { return pseudoFields == Self.bit(.method) | Self.bit(.authority) }
        let needed = Self.bit(.method) | Self.bit(.scheme) | Self.bit(.path)
        // The authority may be missing (RFC 9113 §8.3.1), as in HAProxy's health checks.
        guard pseudoFields & needed == needed else { return false }
        return path.byte(at: 0) == UInt8(ascii: "/") || (path.equals("*") && method.equals("OPTIONS"))
    }
}
