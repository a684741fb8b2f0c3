/// The names that the certificates below an authority may have (RFC 5280 §4.2.1.10). As in Go, only alternative names are held to them,
/// never a subject, and only constraints of the same kind count for a name.
struct NameConstraints {
    /// A set of names, or one name in the same form.
    private enum Subtree {
        case hosts(HostName)
        /// Without a local part: all mailboxes of the domain and of those below it.
        case mailboxes(local: Substring?, HostName)
        case uris(HostName)
        case addresses([UInt8], mask: [UInt8])
    }

    private var permitted: [Subtree] = []
    private var excluded: [Subtree] = []
    /// Some constraints are of a kind that is not checked.
    private(set) var hasUnknownKinds = false

    init(_ value: inout DERReader) throws(CertificateFault) {
        var lists = try value.enter()
        if lists.isNext(.group(0)) { permitted = try read(lists.enter(.group(0))) }
        if lists.isNext(.group(1)) { excluded = try read(lists.enter(.group(1))) }
        guard value.isAtEnd, lists.isAtEnd, count > 0 || hasUnknownKinds else { throw value.malformed }
    }

    /// How many comparisons one name may take.
    var count: Int { permitted.count + excluded.count }

    /// Why a certificate below the authority may not have this name; nil if it may.
    func refusal(of name: GeneralName) -> String? {
        // Many URIs have no host. That only matters where URIs are constrained.
        if case .uri = name, !(permitted + excluded).contains(where: { if case .uris = $0 { true } else { false } }) { return nil }
        guard let single = Self.subtree(ofName: name) else { return "\(name) cannot be compared with name constraints" }
        let verdicts = permitted.compactMap { Self.contains($0, single, partly: false) }
        if !verdicts.isEmpty, !verdicts.contains(true) { return "\(name) is not permitted by any constraint" }
        return excluded.contains { Self.contains($0, single, partly: true) == true } ? "\(name) is excluded by a constraint" : nil
    }

    /// Nil if they are of different kinds. `partly`: one of the hosts that a wildcard stands for is enough.
    private static func contains(_ subtree: Subtree, _ name: Subtree, partly: Bool) -> Bool? {
        switch (subtree, name) {
        case (.hosts(let domain), .hosts(let host)), (.uris(let domain), .uris(let host)), (.mailboxes(nil, let domain), .mailboxes(_, let host)):
            partly ? domain.overlaps(host) : domain.contains(host)
        case (.mailboxes(let local, let domain), .mailboxes(let other, let host)): local == other && domain == host
        case (.addresses(let network, let mask), .addresses(let address, _)):
            network.count == address.count && mask.indices.allSatisfy { (network[$0] ^ address[$0]) & mask[$0] == 0 }
        default: nil
        }
    }

    private static func subtree(ofName name: GeneralName) -> Subtree? {
        switch name {
        case .host(let text): return HostName(text).isDomain ? .hosts(HostName(text)) : nil
        case .mailbox(let text): return GeneralName.parts(ofMailbox: text).map { .mailboxes(local: $0.local, $0.domain) }
        case .address(let bytes): return .addresses(bytes, mask: [])
        case .uri(let text):
            guard let host = GeneralName.host(ofURI: text), !host.isEmpty, !isNumeric(host) else { return nil }
            return .uris(HostName(host))
        }
    }

    private mutating func read(_ list: DERReader) throws(CertificateFault) -> [Subtree] {
        var list = list
        var subtrees: [Subtree] = []
        while !list.isAtEnd {
            var entry = try list.enter()
            guard let base = try GeneralName.read(from: &entry) else {
                hasUnknownKinds = true
                continue
            }
            guard let subtree = Self.subtree(ofConstraint: base) else { throw entry.malformed }
            subtrees.append(subtree)
        }
        return subtrees
    }

    private static func subtree(ofConstraint base: GeneralName) -> Subtree? {
        switch base {
        case .host(let text): return HostName(text).isSubtree ? .hosts(HostName(text)) : nil
        case .mailbox(let text) where text.contains("@"): return subtree(ofName: base)
        case .mailbox(let text): return HostName(text).isSubtree ? .mailboxes(local: nil, HostName(text)) : nil
        case .uri(let text): return HostName(text).isSubtree && !isNumeric(text[...]) ? .uris(HostName(text)) : nil
        case .address(let bytes):
            guard bytes.count == 8 || bytes.count == 32 else { return nil }
            let mask = Array(bytes.suffix(bytes.count / 2))
            // All ones of the mask come before its zeros.
            let end = mask.drop { $0 == 0xFF }
            guard (end.first ?? 0) << (~(end.first ?? 0)).leadingZeroBitCount == 0, end.dropFirst().allSatisfy({ $0 == 0 }) else { return nil }
            return .addresses(Array(bytes.prefix(mask.count)), mask: mask)
        }
    }

    private static func isNumeric(_ host: Substring) -> Bool { host.first == "[" || SocketAddress(numericHost: String(host), port: 0) != nil }
}
