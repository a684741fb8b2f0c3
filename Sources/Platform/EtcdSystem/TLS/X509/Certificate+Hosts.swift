extension Certificate {
    /// The hosts that it is valid for (subject alternative names).
    package struct Hosts: Equatable {
        package var names: [String] = []
        /// In network order, 4 or 16 bytes.
        var addresses: [[UInt8]] = []

        package var isEmpty: Bool { names.isEmpty && addresses.isEmpty }
        package var text: String { (names + addresses.map { SocketAddress.text($0) }).joined(separator: ", ") }
    }

    package var hosts: Hosts {
        var hosts = Hosts()
        for name in extensions.names {
            switch name {
            case .host(let text): hosts.names.append(text)
            // An IPv4 address that is written as one of IPv6 is the same address.
            case .address(let bytes): hosts.addresses.append(bytes.count == 16 ? SocketAddress.ipv6(bytes, scope: 0, port: 0).hostBytes : bytes)
            case .mailbox, .uri: break
            }
        }
        return hosts
    }

    /// Whether it is valid for a host: a name, or a numeric address with or without brackets. Only the alternative names count,
    /// never the common name. So does Go.
    package func isValid(for host: String) -> Bool {
        if let address = SocketAddress(numericHost: host, port: 0) { return hosts.addresses.contains(address.hostBytes) }
        let name = HostName(host)
        return hosts.names.contains { HostName($0).matches(name) }
    }
}
