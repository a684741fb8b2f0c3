import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import Service

/// Who serves the console, and what it may do there. One value for all loops of a server.
package struct ConsoleSettings: Sendable {
    package enum Server: String, Sendable {
        case member, proxy, etcdctl, snapshot
    }

    package var servedBy: Server
    /// A member's name, an address, or the name of a file.
    package var name: String
    package var isReadOnly: Bool
    /// The service behind the console answers requests under `/v2/keys`.
    package var hasV2 = false
    /// A prefix comes before all keys, which the permissions of users have and the page does not see.
    package var hasNamespace: Bool = false
    /// Nil: that of all plain requests.
    package var bodyLimitV2: BodyLimit?
    /// The user as whom the server itself makes all calls; empty where the page logs in.
    package var user = ""
    /// For a server that calls with credentials of its own. Its API then needs a session, and its host must be a loopback address.
    package var sessions: ConsoleSessions?
    /// Nil: there is no cluster behind this console.
    package var cluster: ClusterDesk?

    package init(servedBy: Server, name: String, isReadOnly: Bool) {
        self.servedBy = servedBy
        self.name = name
        self.isReadOnly = isReadOnly
    }

    /// Says where a browser finds the console. `listeners` were opened for `urls`, and know the ports that the system has chosen.
    package func announce(_ urls: [TransportURL], _ listeners: [Listener], to logger: Logger) {
        for url in urls where !url.isUnix {
            let listener = listeners[Listeners.position(of: url, among: urls)]
            let place = HostAndPort(listener.address.isWildcard ? "localhost" : url.host, listener.address.port ?? url.port)
            logger.info("serving the console", ["url": .string("\(url.scheme.rawValue)://\(place.urlText)/ui/"), "read-only": .bool(isReadOnly)])
        }
    }
}
