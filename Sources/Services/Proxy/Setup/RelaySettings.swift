import CommandLine
import EtcdBase
import EtcdNetwork
import EtcdSystem

/// What the relay does beyond passing calls on.
package struct RelaySettings: Sendable, Equatable {
    /// Only calls that change nothing pass.
    package var isReadOnly = false
    /// What several clients have in common is asked once. False: each call goes to a member by itself.
    package var sharesWork = true
    /// `--experimental-serializable-ordering`: a read fails rather than go back behind what its client has seen.
    package var requiresOrder = false
    /// How the proxy signs in the clients whom a certificate names; nil: it does not.
    package var clientTokens: SignedTokenSettings?
    /// Prefix that all keys of the clients get in the cluster.
    package var namespace = ""
    /// Prefix of the keys under which proxies register; empty: this one does not.
    package var resolverPrefix = ""
    package var resolverSeconds: Int64 = 0
    /// Address of this proxy for clients, as it registers it.
    package var advertisedAddress = ""
    /// The listener, if no address is configured. The member list then shows each client the address that it has used.
    package var unadvertisedListener: TransportURL?

    init() {}

    init(_ flags: CommandFlags) throws(UsageError) {
        requiresOrder = flags.bool("experimental-serializable-ordering")
        if !flags.text("auth-token").isEmpty {
            let token = flags.text("auth-token").split(separator: ",", omittingEmptySubsequences: false).map(String.init)
            guard token[0] == "jwt" else {
                throw UsageError("invalid auth-token \"\(flags.text("auth-token"))\": only tokens of the kind jwt have a key")
            }
            clientTokens = try SignedTokenSettings(options: token.dropFirst(), origin: "--auth-token")
        }
        namespace = flags.text("namespace")
        resolverPrefix = flags.text("resolver-prefix")
        resolverSeconds = flags.int("resolver-ttl")
        advertisedAddress = flags.text("advertise-client-url")
        guard resolverPrefix.isEmpty || resolverSeconds >= 1 else { throw UsageError("invalid resolver-ttl \(resolverSeconds): must be 1 or more") }
        guard !resolverPrefix.isEmpty || resolverSeconds <= 0 else { throw UsageError("invalid resolver-prefix \"\": --resolver-ttl needs one") }
        guard resolverPrefix.isEmpty || !advertisedAddress.isEmpty else {
            throw UsageError("invalid advertise-client-url \"\": --resolver-prefix needs one")
        }
    }

    /// Replaces etcd's default address, which only clients on the same machine can reach, and only at the default port.
    mutating func advertise(listener url: TransportURL) {
        guard !url.isUnix else { return advertisedAddress = url.text }
        let isWildcard: Bool = url.host.isEmpty || SocketAddress(numericHost: url.host, port: 0)?.isWildcard == true
        advertisedAddress = HostAndPort(isWildcard ? DefaultRoute.localAddress ?? "127.0.0.1" : url.host, url.port).description
        unadvertisedListener = url
    }
}
