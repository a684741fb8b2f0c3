import EtcdSystem

/// What has started a process. It decides with which commands an operator starts that process again, or reads its log.
package enum ProcessManager: String, Sendable {
    case systemd, container, kubernetes, unknown

    /// That of this process. For a command in a shell, it is the one that services of this machine are likely to have.
    package static var current: ProcessManager {
        let names: [String] = ProcessEnvironment.all.map(\.name)
        if names.contains("KUBERNETES_SERVICE_HOST") { return .kubernetes }
        if ["/.dockerenv", "/run/.containerenv"].contains(where: { Files.stamp($0) != nil }) { return .container }
        return names.contains("INVOCATION_ID") || Files.stamp("/run/systemd/system") != nil ? .systemd : .unknown
    }
}
