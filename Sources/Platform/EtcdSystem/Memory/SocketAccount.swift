/// The file in which a control group reports the socket buffers that it is charged for.
package enum SocketAccount: Equatable, Sendable {
    /// `memory.stat` of version 2.
    case statistics(file: String)
    /// `memory.kmem.tcp.usage_in_bytes` of version 1.
    case counter(file: String)

    package func bytes(_ group: ControlGroup) -> Int {
        switch self {
        case .statistics(let file): group.statistic("sock", in: file) ?? 0
        case .counter(let file): group.number(in: file) ?? 0
        }
    }
}
