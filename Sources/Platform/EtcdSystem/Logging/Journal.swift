import EtcdBase

/// The systemd journal, to which each log line goes with its level (systemd's "Native Journal Protocol").
package final class Journal: Sendable {
    private let socket: DatagramSocket

    package static let path = "/run/systemd/journal/socket"

    /// Fails when no journal runs on this machine.
    package init(at path: String = Journal.path) throws(SystemError) { socket = try DatagramSocket(to: path, waits: true) }

    /// The journal takes lines of some hundred kilobytes; a longer one is lost.
    func append(_ line: RawSpan, _ level: LogLevel) {
        var message = ByteBuffer(capacity: line.byteCount + 64)
        message.append("PRIORITY=\(Journal.priority(level))\nSYSLOG_IDENTIFIER=etcd\nMESSAGE=")
        message.append(line)
        socket.send(message.span)
    }

    /// As in syslog(3).
    private static func priority(_ level: LogLevel) -> Int {
        switch level {
        case .debug: 7
        case .info: 6
        case .warn: 4
        case .error: 3
        case .panic, .fatal: 2
        }
    }
}
