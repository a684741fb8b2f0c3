import EtcdBase

/// systemd, as far as it has started this process and wants to know how it goes (sd_notify(3)). Without it, nothing happens.
package final class ServiceManager: Sendable {
    package enum News: Equatable, Sendable {
        case ready
        /// Started, but without a quorum.
        case awaitsOthers
        /// The program has restarted itself, and is alive but not ready, for this reason.
        case starting(String)
        case reloading
        case stopping
        /// To be told more often than every `signOfLifeInterval`.
        case alive
    }

    private let socket: DatagramSocket?
    /// Nil: signs of life are not wanted. A small part of the time after which systemd ends the process: so much less may the process stand
    /// still.
    package let signOfLifeInterval: Interval?

    package init(environment: [(name: String, value: String)], processID: Int32) {
        func value(_ name: String) -> String? { environment.last { $0.name == name }?.value }
        socket = value("NOTIFY_SOCKET").flatMap { try? DatagramSocket(to: $0, waits: false) }
        // The variables may have been meant for a parent of this process.
        let isMeant = value("WATCHDOG_PID").map { $0 == String(processID) } ?? true
        let microseconds = value("WATCHDOG_USEC").flatMap { Int64($0) } ?? 0
        signOfLifeInterval = socket != nil && isMeant && microseconds > 0 ? .microseconds(max(1, microseconds / 8)) : nil
    }

    package func tell(_ news: News) {
        guard let socket else { return }
        let text =
            switch news {
            case .ready: "READY=1\nSTATUS=serving clients"
            case .awaitsOthers: "READY=1\nSTATUS=waiting for the other machines to join"
            case .starting(let reason): "WATCHDOG=1\nSTATUS=\(reason.filter { !$0.isNewline }.prefix(500))"
            case .reloading: "RELOADING=1\nMONOTONIC_USEC=\(Clock.now.nanoseconds / 1000)\nSTATUS=reading the settings again"
            case .stopping: "STOPPING=1\nSTATUS=letting running calls finish"
            case .alive: "WATCHDOG=1"
            }
        let message = Bytes(text)
        socket.send(message.span)
    }
}
