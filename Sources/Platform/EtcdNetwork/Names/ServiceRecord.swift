import EtcdBase

/// Where a service runs, as a DNS record of type SRV says (RFC 2782).
package struct ServiceRecord: Hashable, Sendable, CustomStringConvertible {
    /// Without the dot at its end.
    package var target: String
    package var port: UInt16
    /// Services with the lowest number come first.
    package var priority: UInt16
    /// The share of the clients among services of the same priority.
    package var weight: UInt16

    package init(target: String, port: UInt16, priority: UInt16 = 0, weight: UInt16 = 0) {
        self.target = target.hasSuffix(".") ? String(target.dropLast()) : target
        self.port = port
        self.priority = priority
        self.weight = weight
    }

    package var description: String { HostAndPort(target, port).description }
}
