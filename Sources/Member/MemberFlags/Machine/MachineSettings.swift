import CommandLine
import EtcdBase
import EtcdSystem
import TextFormats

/// What `etcd-admin init` or `join` has decided about the member of a machine. Its other settings follow from this.
package struct MachineSettings: Sendable, Equatable {
    package let name: String
    /// A numeric address or a host name, without a port.
    package let address: String
    package var staysLearner: Bool = false
    /// Clients use neither TLS nor a login. Members always use TLS with each other.
    package var isInsecure: Bool = false
    package let peerURL: TransportURL

    /// With its prefix, the name fits into the 64 characters of a certificate's common name (RFC 5280, ub-common-name).
    private static let nameLengthMax: Int = 40

    package init(name: String, address: String) throws(UsageError) {
        guard Self.isName(name), name.count <= Self.nameLengthMax else {
            throw UsageError(
                "\(GoText.quote(name)) cannot be a member's name: begin with a letter or a digit, and use up to \(Self.nameLengthMax) letters, "
                    + "digits, dots, dashes and underscores")
        }
        let numeric: SocketAddress? = SocketAddress(numericHost: address, port: 0)
        let isHostName: Bool = Self.isName(address) && address.count <= 253 && address.split(separator: ".").last?.allSatisfy(\.isNumber) == false
        let host: String = numeric?.hostText ?? address.lowercased()
        guard numeric.map({ !$0.isWildcard && !address.contains("%") }) ?? isHostName, let url = try? TransportURL(Self.url("https", host, 2380))
        else {
            throw UsageError(
                "\(GoText.quote(address)) cannot be a member's address: give the IP address or the host name by which the other machines reach "
                    + "it, without a scheme or a port")
        }
        (self.name, self.address, peerURL) = (name, host, url)
    }

    package static func isName(_ text: String) -> Bool {
        func isAlphanumeric(_ character: Character) -> Bool { character.isASCII && (character.isLetter || character.isNumber) }
        return text.first.map(isAlphanumeric) == true && text.allSatisfy { isAlphanumeric($0) || "._-".contains($0) }
    }

    // MARK: The file

    init(text: String, source: String) throws(UsageError) {
        let fields: [String: String] = .init(labelledIn: text)
        guard let name = fields["name"], let address = fields["address"], let learner = fields["learner"].flatMap({ Bool($0) }),
            let insecure = fields["insecure"].flatMap({ Bool($0) })
        else { throw UsageError("\(source) is damaged. It needs these lines: name: NAME, address: ADDRESS, learner: false, insecure: false") }
        do throws(UsageError) { try self.init(name: name, address: address) } catch { throw UsageError("\(source): \(error.message)") }
        (staysLearner, isInsecure) = (learner, insecure)
    }

    var text: String { "name: \(name)\naddress: \(address)\nlearner: \(staysLearner)\ninsecure: \(isInsecure)\n" }

    // MARK: Addresses

    private static func url(_ scheme: String, _ host: String, _ port: UInt16) -> String { "\(scheme)://\(HostAndPort(host, port))" }

    private var numeric: SocketAddress? { SocketAddress(numericHost: address, port: 0) }
    /// Peers compare the address of a connection with the certificate, and the machine may have several.
    package var source: SocketAddress? { numeric }
    package var isLoopback: Bool { numeric?.isLoopback ?? false }

    package var clientURL: String { clientURL(at: address) }

    package func clientURL(at host: String) -> String { Self.url(isInsecure ? "http" : "https", host, 2379) }

    /// Nobody can listen on a name.
    private var listenHost: String { numeric == nil ? "0.0.0.0" : address }

    /// A member needs these values, so `etcd-admin` does not set a member up beside other ones.
    package static let ownVariables: [String] =
        [
            "NAME", "LISTEN_CLIENT_URLS", "ADVERTISE_CLIENT_URLS", "LISTEN_PEER_URLS", "INITIAL_ADVERTISE_PEER_URLS", "INITIAL_CLUSTER",
            "INITIAL_CLUSTER_STATE", "DISCOVERY", "DISCOVERY_SRV", "DISCOVERY_ENDPOINTS", "DISCOVERY_TOKEN", "JOIN", "FORCE_NEW_CLUSTER",
            "CONFIG_FILE", "WAL_DIR", "CERT_FILE", "KEY_FILE", "TRUSTED_CA_FILE", "AUTO_TLS", "PEER_CERT_FILE", "PEER_KEY_FILE",
            "PEER_TRUSTED_CA_FILE", "PEER_AUTO_TLS", "PEER_CERT_ALLOWED_CN", "PEER_CERT_ALLOWED_HOSTNAME",
        ].map { "ETCD_" + $0 }

    /// The values of the flags that the user has not set.
    func defaults(_ files: MachineCredentials) -> [String: String] {
        let listened: [String] = [listenHost] + (numeric == nil || isLoopback ? [] : ["127.0.0.1"])
        var flags: [String: String] = [
            "name": name, "listen-client-urls": listened.map(clientURL(at:)).joined(separator: ","), "advertise-client-urls": clientURL,
            "listen-peer-urls": Self.url("https", listenHost, 2380), "initial-advertise-peer-urls": peerURL.text, "peer-client-cert-auth": "true",
            // Without a retention, old revisions fill the quota. Each machine that joins is a learner for a while.
            "auto-compaction-retention": "1h", "max-learners": "8",
        ]
        for side in isInsecure ? ["peer-"] : ["peer-", ""] {
            flags[side + "cert-file"] = files.memberFile
            flags[side + "key-file"] = files.memberFile
            flags[side + "trusted-ca-file"] = files.authoritiesFile
        }
        return flags
    }
}

extension [String: String] {
    /// From the lines of the form `label: value`. Other lines are left out, because a terminal or a mail may have added them.
    package init(labelledIn text: String) {
        let lines: [[Substring]] = text.split(whereSeparator: \.isNewline).map { $0.split(separator: ":", maxSplits: 1) }
        self.init(lines.filter { $0.count == 2 }.map { ($0[0].withoutOuterWhitespace, $0[1].withoutOuterWhitespace) }) { $1 }
    }
}
