import CommandLine
import EtcdBase
import EtcdNetwork
import EtcdSystem
import TextFormats

/// What `etcd-admin init` or `join` has decided about the member of a machine. Its other settings follow from this.
package struct MachineSettings: Sendable, Equatable {
    package let name: String
    /// A numeric address or a host name, without a port.
    package private(set) var address: String
    /// The numeric address to listen on, if others reach `address` through NAT.
    package private(set) var listenAddress: SocketAddress?
    package var staysLearner: Bool = false
    /// Clients use neither TLS nor a login. Members always use TLS with each other.
    package var isInsecure: Bool = false
    package var shared: SharedMachineSettings = .init()
    package var isAdopted: Bool = false
    /// Of an adopted member: the values of those `urlFlags` that do not follow from its address.
    private var keptURLs: [String: [TransportURL]] = [:]
    /// Of an adopted member: the hosts of its earlier certificates.
    package var keptHosts: [String] = []

    /// With its prefix, the name fits into the 64 characters of a certificate's common name (RFC 5280, ub-common-name).
    private static let nameLengthMax: Int = 48
    package static let urlFlags: [String] = ["listen-client-urls", "advertise-client-urls", "listen-peer-urls", "initial-advertise-peer-urls"]

    package init(name: String, address: String) throws(UsageError) {
        guard Self.isName(name), name.count <= Self.nameLengthMax else {
            throw UsageError(
                "\(GoText.quote(name)) cannot be a member's name: begin with a letter or a digit, and use up to \(Self.nameLengthMax) letters, "
                    + "digits, dots, dashes and underscores")
        }
        (self.name, self.address) = (name, try Self.address(address))
    }

    /// In the form in which it is stored and compared.
    package static func address(_ text: String) throws(UsageError) -> String {
        guard let host = host(text) else {
            throw UsageError(
                "\(GoText.quote(text)) cannot be a member's address: give the IP address or the host name by which the other machines reach "
                    + "it, without a scheme or a port")
        }
        return host
    }

    /// Nil unless a certificate can name it.
    package static func host(_ text: String) -> String? {
        if let numeric = SocketAddress(numericHost: text, port: 0) { return numeric.isWildcard || text.contains("%") ? nil : numeric.hostText }
        let labels = text.split(separator: ".", omittingEmptySubsequences: false)
        let isHostName = isName(text) && text.count <= 253 && labels.last { !$0.isEmpty }?.allSatisfy(\.isNumber) == false
        return isHostName && !labels.dropLast().contains("") ? text.lowercased() : nil
    }

    /// An empty text stands for the member's own address. `origin` names the text in errors.
    package mutating func listen(on text: String, origin: String) throws(UsageError) {
        let numeric = SocketAddress(numericHost: text, port: 0)
        guard text.isEmpty || numeric != nil && !text.contains("%") else {
            throw UsageError("\(origin) is \(GoText.quote(text)): give an IP address of this machine without a port, or 0.0.0.0 for all of them")
        }
        listenAddress = numeric?.hostText == address ? nil : numeric
    }

    package static func isName(_ text: String) -> Bool {
        func isAlphanumeric(_ character: Character) -> Bool { character.isASCII && (character.isLetter || character.isNumber) }
        return text.first.map(isAlphanumeric) == true && text.allSatisfy { isAlphanumeric($0) || "._-".contains($0) }
    }

    // MARK: The file

    init(text: String, source: String) throws(UsageError) {
        let fields: [String: String] = .init(labelledIn: text)
        guard let name = fields["name"] ?? fields["member"], let address = fields["address"], let learner = fields["learner"].flatMap({ Bool($0) }),
            let insecure = fields["insecure"].flatMap({ Bool($0) })
        else { throw UsageError("\(source) is damaged. It needs these lines: name: NAME, address: ADDRESS, learner: false, insecure: false") }
        do throws(UsageError) { try self.init(name: name, address: address) } catch { throw UsageError("\(source): \(error.message)") }
        (staysLearner, isInsecure, shared) = (learner, insecure, try SharedMachineSettings(text: text, source: source))
        try listen(on: fields["listen"] ?? "", origin: "\(source): the line \"listen\"")
        isAdopted = fields["adopted"] == "true"
        keptHosts = (fields["hosts"] ?? "").split(separator: " ").map(String.init)
        for flag in Self.urlFlags {
            guard let list = fields[flag] else { continue }
            guard let urls = try? TransportURL.list(list), !urls.isEmpty else { throw UsageError("\(source): the line \"\(flag)\" needs URLs") }
            keptURLs[flag] = urls
        }
    }

    var text: String {
        var lines = isAdopted ? ["adopted: true"] : []
        if let listenAddress { lines.append("listen: \(listenAddress.hostText)") }
        if !keptHosts.isEmpty { lines.append("hosts: " + keptHosts.joined(separator: " ")) }
        lines += Self.urlFlags.filter { keptURLs[$0] != nil }.map { "\($0): \(value(of: $0))" }
        let further = lines.map { $0 + "\n" }.joined() + shared.text
        // The release 1519238d would ignore the further lines, and could become more open. Without the line `name`, it does not start.
        return "\(further.isEmpty ? "name" : "member"): \(name)\naddress: \(address)\nlearner: \(staysLearner)\ninsecure: \(isInsecure)\n" + further
    }

    // MARK: Addresses

    private var numeric: SocketAddress? { SocketAddress(numericHost: address, port: 0) }
    package var isLoopback: Bool { numeric?.isLoopback ?? false }

    /// Peers compare the address of a connection with the certificate, and the machine may have several.
    package var source: SocketAddress? {
        guard let listenAddress else { return numeric }
        return listenAddress.isWildcard || listenAddress.isLoopback ? nil : listenAddress
    }

    /// Nobody can listen on a name.
    package var boundAddress: SocketAddress { listenAddress ?? numeric ?? .ipv4(0, port: 0) }

    package var peerURL: TransportURL { urls(of: "initial-advertise-peer-urls")[0] }
    package var clientURLs: [TransportURL] { urls(of: "advertise-client-urls") }

    private func peerURL(at host: String) -> TransportURL { TransportURL(isTLS: true, host, shared.peerPort) }
    func clientURL(at host: String) -> TransportURL { TransportURL(isTLS: !isInsecure, host, shared.clientPort) }

    /// Where the member with this peer URL serves clients. Nil for a URL that no machine has, such as that of a Unix socket.
    package func clientURL(ofPeer url: TransportURL) -> TransportURL? { url.isUnix ? nil : Self.host(url.host).map(clientURL(at:)) }

    private func urls(of flag: String) -> [TransportURL] {
        if let kept = keptURLs[flag] { return kept }
        let bound = boundAddress
        return switch flag {
        case "listen-client-urls": ([bound.hostText] + (bound.isWildcard || bound.isLoopback ? [] : ["127.0.0.1"])).map(clientURL(at:))
        case "listen-peer-urls": [peerURL(at: bound.hostText)]
        case "advertise-client-urls": [clientURL(at: address)]
        default: [peerURL(at: address)]
        }
    }

    private func value(of flag: String) -> String { urls(of: flag).map(\.text).joined(separator: ",") }

    /// For an adoption. Requires that `urls` is not empty.
    package mutating func keep(_ urls: [TransportURL], as flag: String) {
        if Set(urls) != Set(self.urls(of: flag)) { keptURLs[flag] = urls }
    }

    /// The same member at another address. It keeps its address to listen on, unless that no longer fits.
    package func moved(to host: String, listeningOn text: String, origin: String) throws(UsageError) -> MachineSettings {
        var moved = self
        moved.address = host
        let isLocal = moved.numeric?.isOfOtherMachine == false
        let kept = listenAddress.flatMap { $0.isWildcard || !isLocal ? $0.hostText : nil }
        try moved.listen(on: text.isEmpty ? kept ?? "" : text, origin: origin)
        for (flag, urls) in keptURLs {
            let (old, new) = flag.hasPrefix("listen") ? (boundAddress.hostText, moved.boundAddress.hostText) : (address, host)
            moved.keptURLs[flag] = urls.map { $0.host == old ? $0.at(new) : $0 }
        }
        moved.keptHosts.removeAll { $0 == address }
        return moved
    }

    /// From now on, this process reaches its own machine's member without the router.
    package func declarePublicHost() {
        if let listenAddress { OwnPublicHost.declare(address, ports: [shared.clientPort, shared.peerPort], listeningOn: listenAddress) }
    }

    /// A member needs these values, so `etcd-admin` does not set a member up beside other ones.
    package static let ownVariables: [String] =
        [
            "NAME", "LISTEN_CLIENT_URLS", "ADVERTISE_CLIENT_URLS", "LISTEN_PEER_URLS", "INITIAL_ADVERTISE_PEER_URLS", "INITIAL_CLUSTER",
            "INITIAL_CLUSTER_STATE", "DISCOVERY", "DISCOVERY_SRV", "DISCOVERY_ENDPOINTS", "DISCOVERY_TOKEN", "JOIN", "FORCE_NEW_CLUSTER",
            "CONFIG_FILE", "WAL_DIR", "CERT_FILE", "KEY_FILE", "TRUSTED_CA_FILE", "AUTO_TLS", "PEER_CERT_FILE", "PEER_KEY_FILE",
            "PEER_TRUSTED_CA_FILE", "PEER_AUTO_TLS", "PEER_CERT_ALLOWED_CN", "PEER_CERT_ALLOWED_HOSTNAME", "CLIENT_CERT_FILE",
            "CLIENT_KEY_FILE", "PEER_CLIENT_CERT_FILE", "PEER_CLIENT_KEY_FILE",
        ].map { "ETCD_" + $0 }

    /// The values of the flags that the user has not set.
    func defaults(_ files: MachineCredentials) -> [String: String] {
        var flags = [
            "name": name, "peer-client-cert-auth": "true", "auto-compaction-retention": shared.compactionRetention,
            "auto-compaction-mode": shared.compactionMode,
            // Each machine that joins is a learner for a while, and its tools call its own member.
            "max-learners": "8", "learner-serves-clients": "true",
        ]
        // More learners would raise the cluster version, and end the rollback to upstream etcd for which that file is kept.
        if isAdopted, Files.stamp(DataPaths(Files.directory(of: files.path)).goDatabase) != nil { flags["max-learners"] = nil }
        for flag in Self.urlFlags { flags[flag] = value(of: flag) }
        for side in isInsecure ? ["peer-"] : ["peer-", ""] {
            flags[side + "cert-file"] = files.memberFile
            flags[side + "key-file"] = files.memberFile
            flags[side + "trusted-ca-file"] = files.authoritiesFile
        }
        return flags
    }
}

extension TransportURL {
    /// Requires a host that `MachineSettings.host` accepts, or a numeric one.
    fileprivate init(isTLS: Bool, _ host: String, _ port: UInt16) {
        guard let url = try? TransportURL("\(isTLS ? "https" : "http")://\(HostAndPort(host, port))") else { preconditionFailure("an invalid host") }
        self = url
    }

    /// With another host. Requires one that `MachineSettings.host` accepts.
    package func at(_ host: String) -> TransportURL { TransportURL(isTLS: isTLS, host, port) }
}

extension [String: String] {
    /// From the lines of the form `label: value`. Other lines are left out, because a terminal or a mail may have added them.
    package init(labelledIn text: String) {
        let lines: [[Substring]] = text.split(whereSeparator: \.isNewline).map { $0.split(separator: ":", maxSplits: 1) }
        self.init(lines.filter { $0.count == 2 }.map { ($0[0].withoutOuterWhitespace, $0[1].withoutOuterWhitespace) }) { $1 }
    }
}
