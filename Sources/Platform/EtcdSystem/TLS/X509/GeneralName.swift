import EtcdBase

/// A name of a certificate's owner beside its subject, or a set of such names in a constraint (RFC 5280 §4.2.1.6).
enum GeneralName: Equatable, CustomStringConvertible {
    case mailbox(String)
    case host(String)
    case uri(String)
    /// In network order. In a constraint the mask follows.
    case address([UInt8])

    /// Nil for the kinds that Go does not look at, such as directory names.
    static func read(from reader: inout DERReader) throws(CertificateFault) -> GeneralName? {
        let (tag, contents) = try reader.next()
        let text = String(decoding: contents, as: UTF8.self)
        let name: GeneralName
        switch tag {
        case .field(1): name = .mailbox(text)
        case .field(2): name = .host(text)
        case .field(6): name = .uri(text)
        case .field(7): return .address(Array(contents))
        default: return nil
        }
        guard contents.allSatisfy({ $0 < 0x80 }) else { throw reader.malformed }
        return name
    }

    /// Whether a certificate may have it as an alternative name.
    var isWellFormed: Bool {
        switch self {
        case .mailbox, .host: true
        case .address(let bytes): bytes.count == 4 || bytes.count == 16
        case .uri(let text): Self.host(ofURI: text).map { HostName($0).isDomain } ?? false
        }
    }

    var description: String {
        switch self {
        case .mailbox(let text): "email address \(TLSFailure.shortened(text).debugDescription)"
        case .host(let text): "DNS name \(TLSFailure.shortened(text).debugDescription)"
        case .uri(let text): "URI \(TLSFailure.shortened(text).debugDescription)"
        case .address(let bytes): "IP address \"\(SocketAddress.text(bytes))\""
        }
    }

    /// Without user and port; empty if the URI has none, and nil if the text is no URI (RFC 3986 §3).
    static func host(ofURI text: String) -> Substring? {
        guard text.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }), text.first != ":" else { return nil }
        let scheme = text.prefix { $0.isLetter || $0.isNumber || "+-.".contains($0) }
        let rest = text.dropFirst(text.dropFirst(scheme.count).first == ":" ? scheme.count + 1 : 0)
        guard rest.hasPrefix("//") else { return "" }
        var host = rest.dropFirst(2).prefix { !"/?#".contains($0) }
        if let user = host.lastIndex(of: "@") { host = host[user...].dropFirst() }
        if host.last != "]", let colon = host.lastIndex(of: ":") {
            guard host[colon...].dropFirst().allSatisfy(\.isNumber) else { return nil }
            host = host[..<colon]
        }
        return host.contains { " \\^`{|}%".contains($0) } ? nil : host
    }

    /// The parts of an email address; nil if the text is none (RFC 5321 §4.1.2).
    static func parts(ofMailbox text: String) -> (local: Substring, domain: HostName)? {
        guard let at = text.lastIndex(of: "@") else { return nil }
        let (local, domain) = (text[..<at], HostName(text[at...].dropFirst()))
        guard domain.isDomain else { return nil }
        if local.count >= 2, local.first == "\"", local.last == "\"" { return (local.dropFirst().dropLast().filter { $0 != "\\" }[...], domain) }
        let isPlain = local.split(separator: ".", omittingEmptySubsequences: false).allSatisfy { word in
            !word.isEmpty && word.utf8.allSatisfy { HostName.isLetterOrDigit($0) || "!#$%&'*+-/=?^_`{|}~".utf8.contains($0) }
        }
        return isPlain ? (local, domain) : nil
    }
}
