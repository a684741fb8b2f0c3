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
        var reader = DNSReader(message)
        guard reader.number() == id, let flags = reader.number(), flags & Self.isResponse != 0, let questions = reader.number(),
            let count = reader.number(), reader.take(4) != nil
        else { return nil }
        let code = Code(rawValue: flags & 15)
        let isTruncated = flags & Self.isTruncated != 0
        // Servers may leave the question out of a message that says nothing about the name.
        if questions > 0 || !isTruncated && (code == .success || code == .nameError) {
            guard questions == 1, reader.name()?.lowercased() == question.name.lowercased(), reader.number() == question.kind.rawValue,
                reader.number() == DNSQuestion.classInternet
            else { return nil }
        }
        switch code {
        case _ where isTruncated: self = .truncated
        case .success? where count == 0 && flags & (Self.isAuthoritative | Self.offersRecursion) == 0: self = .refused
        case .success?: self = reader.records(count, of: question.kind).map { .records($0) } ?? .malformed
        case .nameError?: self = .records([])
        case .formatError?, .notImplemented?: self = .notUnderstood
        case nil: self = .refused
        }
    }
}

/// Reads the parts of a message one after the other. Each is nil when the message is too short for it or malformed.
private struct DNSReader {
    private let message: [UInt8]
    private var position = 0
    /// A name has at most 127 labels. More steps mean that its pointers form a loop.
    private static let nameStepsMax = 255

    init(_ message: [UInt8]) { self.message = message }

    mutating func take(_ count: Int) -> ArraySlice<UInt8>? {
        guard count <= message.count - position else { return nil }
        position += count
        return message[(position - count)..<position]
    }

    mutating func number() -> UInt16? { take(2)?.reduce(0) { $0 << 8 | UInt16($1) } }

    /// Follows pointers to names elsewhere in the message (RFC 1035 §4.1.4).
    mutating func name() -> String? {
        var labels: [String] = []
        var afterFirstPointer: Int?
        for _ in 0..<Self.nameStepsMax {
            guard let length = take(1)?.first else { return nil }
            switch length {
            case 0:
                position = afterFirstPointer ?? position
                return labels.joined(separator: ".")
            case 1...63:
                guard let label = take(Int(length)) else { return nil }
                labels.append(String(decoding: label, as: UTF8.self))
            case 0xC0...:
                guard let low = take(1)?.first else { return nil }
                afterFirstPointer = afterFirstPointer ?? position
                position = Int(length & 0x3F) << 8 | Int(low)
            default: return nil
            }
        }
        return nil
    }

    /// Those of one kind among the next `count`, whatever their owner: the server has followed the aliases of the name that was asked for.
    mutating func records(_ count: UInt16, of kind: DNSQuestion.Kind) -> [DNSRecord]? {
        var records: [DNSRecord] = []
        for _ in 0..<count {
            guard name() != nil, let type = number(), let recordClass = number(), take(4) != nil, let length = number() else { return nil }
            var data = self
            guard take(Int(length)) != nil else { return nil }
            guard type == kind.rawValue, recordClass == DNSQuestion.classInternet else { continue }
            guard let record = data.record(kind), data.position == position else { return nil }
            if record.isUsable { records.append(record) }
        }
        return records
    }

    private mutating func record(_ kind: DNSQuestion.Kind) -> DNSRecord? {
        switch kind {
        case .ipv4, .ipv6: return take(kind == .ipv4 ? 4 : 16).map { .address(SocketAddress(hostBytes: Array($0), port: 0)) }
        case .name: return name().map { .name($0) }
        case .service:
            guard let priority = number(), let weight = number(), let port = number(), let target = name() else { return nil }
            return .service(ServiceRecord(target: target, port: port, priority: priority, weight: weight))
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
