import EtcdSystem

/// A record of one of the kinds that are asked for.
package enum DNSRecord: Hashable, Sendable {
    /// With port 0.
    case address(SocketAddress)
    case name(String)
    case service(ServiceRecord)
}

/// What a DNS server's message says about a question (RFC 1035 §4.1).
package enum DNSAnswer: Equatable, Sendable {
    /// Empty: the name does not exist, or has no records of this kind.
    case records([DNSRecord])
    /// The answer does not fit in a datagram.
    case truncated
    /// FORMERR or NOTIMP, which servers without EDNS answer to questions with it (RFC 6891 §7).
    case notUnderstood
    /// SERVFAIL, REFUSED, a referral to other servers, or another error.
    case refused
    case malformed

    private static let isResponse: UInt16 = 0x8000
    private static let isAuthoritative: UInt16 = 0x0400
    private static let isTruncated: UInt16 = 0x0200
    private static let offersRecursion: UInt16 = 0x0080

    /// The response codes of RFC 1035 §4.1.1 that are not treated as a refusal.
    private enum Code: UInt16 {
        case success = 0
        case formatError = 1
        case nameError = 3
        case notImplemented = 4
    }

    /// Nil when the message is no answer to this question.
    package init?(_ message: [UInt8], to question: DNSQuestion, id: UInt16) {
        guard message.count >= DNSMessage.headerBytes else { return nil }
        let header: [UInt16] = [0, 2, 4, 6].map { (offset: Int) -> UInt16 in UInt16(message[offset]) << 8 | UInt16(message[offset + 1]) }
        let (flags, questions, count) = (header[1], header[2], header[3])
        guard header[0] == id, flags & Self.isResponse != 0 else { return nil }
        let code = Code(rawValue: flags & 15)
        let isTruncated = flags & Self.isTruncated != 0
        // Servers may leave the question out of a message that says nothing about the name.
        if questions > 0 || !isTruncated && (code == .success || code == .nameError) {
            guard questions == 1, DNSMessage.repeats(question, in: message) else { return nil }
        }
        switch code {
        case _ where isTruncated: self = .truncated
        case .success? where count == 0 && flags & (Self.isAuthoritative | Self.offersRecursion) == 0: self = .refused
        case .success?: self = DNSMessage.records(of: question.kind, in: message).map { .records($0.filter(\.isUsable)) } ?? .malformed
        case .nameError?: self = .records([])
        case .formatError?, .notImplemented?: self = .notUnderstood
        case nil: self = .refused
        }
    }
}

extension DNSRecord {
    /// Names go into URLs and header fields. The empty target says that a service is not offered (RFC 2782).
    fileprivate var isUsable: Bool {
        switch self {
        case .address: true
        case .name(let name): DNSQuestion.isName(name)
        case .service(let service): DNSQuestion.isName(service.target)
        }
    }
}
