import EtcdSystem

extension Logger {
    /// Logs for users, as etcd's tools do: one line of text for each message.
    package static var tool: Logger { Logger(format: .console, outputs: [.standardError]) }
}
