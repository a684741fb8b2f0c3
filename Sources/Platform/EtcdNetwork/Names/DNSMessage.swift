import CEtcdCAres
import CEtcdSystem
import EtcdBase
import EtcdSystem

/// Writes and parses DNS messages, with c-ares.
///
/// Its resolver is not used: that of Debian 12 reads resolv.conf once, ignores `timeout` and `attempts`, and ends a search at a domain that fails.
enum DNSMessage {
    static let headerBytes = 12
    private static let classInternet: UInt16 = 1
    /// More addresses of one name are left out.
    private static let addressesMax = 256

    /// `datagramBytes`: the longest answer that may come over UDP (RFC 6891); 0 for a question without EDNS.
    static func asking(_ question: DNSQuestion, id: UInt16, datagramBytes: Int32) -> [UInt8] {
        var bytes: UnsafeMutablePointer<UInt8>?
        var count: Int32 = 0
        let status = unsafe ares_create_query(
            question.name, Int32(classInternet), Int32(question.kind.rawValue), id, 1, &bytes, &count, datagramBytes)
        precondition(status == 0, "the name of a question is valid")
        defer { unsafe ares_free_string(bytes) }
        return unsafe Array(UnsafeBufferPointer(start: bytes, count: Int(count)))
    }

    /// Whether the first question of the message is this one.
    static func repeats(_ question: DNSQuestion, in message: [UInt8]) -> Bool {
        var name: UnsafeMutablePointer<CChar>?
        var length = 0
        let status = unsafe message.withUnsafeBufferPointer { bytes in
            unsafe ares_expand_name(bytes.baseAddress?.advanced(by: headerBytes), bytes.baseAddress, Int32(bytes.count), &name, &length)
        }
        guard status == 0, let name = unsafe name else { return false }
        defer { unsafe ares_free_string(name) }
        let rest = question.kind.rawValue.networkBytes + classInternet.networkBytes
        return unsafe String(cString: name).lowercased() == question.name.lowercased() && message.dropFirst(headerBytes + length).starts(with: rest)
    }

    /// Nil if the message is malformed.
    static func records(of kind: DNSQuestion.Kind, in message: [UInt8]) -> [DNSRecord]? {
        var records: [DNSRecord] = []
        let status =
            switch kind {
            case .ipv4: addIPv4(message, to: &records)
            case .ipv6: addIPv6(message, to: &records)
            case .name: addNames(message, to: &records)
            case .service: addServices(message, to: &records)
            }
        return status == 0 || status == ccares_no_data ? records : nil
    }

    private static func addIPv4(_ message: [UInt8], to records: inout [DNSRecord]) -> Int32 {
        var found = [ares_addrttl](repeating: ares_addrttl(), count: addressesMax)
        var count = Int32(found.count)
        let status = unsafe ares_parse_a_reply(message, Int32(message.count), nil, &found, &count)
        if status == 0 { records += found.prefix(Int(count)).map { address($0.ipaddr) } }
        return status
    }

    private static func addIPv6(_ message: [UInt8], to records: inout [DNSRecord]) -> Int32 {
        var found = [ares_addr6ttl](repeating: ares_addr6ttl(), count: addressesMax)
        var count = Int32(found.count)
        let status = unsafe ares_parse_aaaa_reply(message, Int32(message.count), nil, &found, &count)
        if status == 0 { records += found.prefix(Int(count)).map { address($0.ip6addr) } }
        return status
    }

    private static func address<Value>(_ value: Value) -> DNSRecord {
        .address(SocketAddress(hostBytes: unsafe withUnsafeBytes(of: value) { unsafe [UInt8]($0) }, port: 0))
    }

    private static func addNames(_ message: [UInt8], to records: inout [DNSRecord]) -> Int32 {
        var host: UnsafeMutablePointer<hostent>?
        // The address is only copied into the result.
        let status = unsafe ares_parse_ptr_reply(message, Int32(message.count), [UInt8](repeating: 0, count: 4), 4, AF_INET, &host)
        guard status == 0, let host = unsafe host else { return status }
        defer { unsafe ares_free_hostent(host) }
        // The aliases are all names of the answer.
        var next = unsafe host.pointee.h_aliases
        while let name = unsafe next?.pointee {
            records.append(.name(unsafe String(cString: name)))
            unsafe next = next?.successor()
        }
        return status
    }

    private static func addServices(_ message: [UInt8], to records: inout [DNSRecord]) -> Int32 {
        var first: UnsafeMutablePointer<ares_srv_reply>?
        let status = unsafe ares_parse_srv_reply(message, Int32(message.count), &first)
        defer { if let first = unsafe first { unsafe ares_free_data(first) } }
        var next = unsafe first
        while let found = unsafe next?.pointee {
            let service = unsafe ServiceRecord(target: String(cString: found.host), port: found.port, priority: found.priority, weight: found.weight)
            records.append(.service(service))
            unsafe next = found.next
        }
        return status
    }
}
