import EtcdSystem

/// The limit for which a client was disconnected or refused.
package enum ReachedLimit: Sendable {
    /// A bound that no setting changes.
    case fixed
    case descriptors
    case memory(MemoryLimit)

    /// Names the limit, and the setting that raises it.
    package var text: String {
        switch self {
        case .fixed: "a fixed limit was reached: see docs/reference/resources.md"
        case .descriptors: "all connections are in use: raise the limit of open files (ulimit -n)"
        case .memory(let limit): limit.shortageText
        }
    }
}
