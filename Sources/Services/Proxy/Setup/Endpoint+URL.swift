import EtcdBase
import EtcdClientCore

extension Endpoint {
    /// For plain requests. `isTLSDefault` counts without a scheme.
    package func url(isTLSDefault: Bool) -> TransportURL? {
        let isSecure = isTLS || isIndifferentToTLS && isTLSDefault
        switch place {
        case .tcp(let host, let port): return try? TransportURL("\(isSecure ? "https" : "http")://\(HostAndPort(host, port).urlText)")
        case .unix(let path): return try? TransportURL("\(isSecure ? "unixs" : "unix")://\(path)")
        case .malformed: return nil
        }
    }
}
