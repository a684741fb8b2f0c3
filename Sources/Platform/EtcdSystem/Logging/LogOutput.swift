import CEtcdSystem
import EtcdBase
import Glibc
import Synchronization

/// A destination of log lines. Each line is one write(2), so that the lines of several threads do not mix.
package enum LogOutput: Sendable {
    /// A descriptor that stays open as long as the process.
    case descriptor(Int32)
    case file(RollingFile)
    case journal(Journal)
    /// The log of an application that uses the library.
    case function(@Sendable (String) -> Void)
    /// For tests.
    case memory(LogCollector)

    package static var standardError: LogOutput { .descriptor(2) }
    package static var standardOutput: LogOutput { .descriptor(1) }

    /// The names that do not mean files.
    private enum Name: String {
        case `default`, stderr, stdout
        case journal = "systemd/journal"
    }

    package static func isFile(named name: String) -> Bool { Name(rawValue: name) == nil }

    /// The output named in `--log-outputs`: "default" or "stderr", "stdout", "systemd/journal", or a file, which `rules` keep short.
    package init(named name: String, _ rules: RollingFileRules? = nil) throws(LogOutputError) {
        switch Name(rawValue: name) {
        case .default, .stderr: self = .standardError
        case .stdout: self = .standardOutput
        case .journal:
            do throws(SystemError) { self = .journal(try Journal()) } catch { throw LogOutputError(name: name, reason: "\(error)") }
        case nil:
            do throws(FileError) {
                // As in etcd, only a rotated log gets its folder made.
                if rules != nil { try Files.makeDirectories(Files.directory(of: name), permissions: 0o755) }
                self = .file(try RollingFile(name, rules, permissions: 0o640))
            } catch {
                throw LogOutputError(name: name, reason: "\(error)")
            }
        }
    }

    /// Waits as long as the output needs. False: the line is lost, and there is nowhere to report why.
    @discardableResult
    func write(_ line: RawSpan, _ level: LogLevel) -> Bool {
        switch self {
        case .function(let take): take(String(decoding: line.array.dropLast(), as: UTF8.self))
        case .memory(let collector): collector.append(line)
        case .file(let file): return (try? file.append(line)) != nil
        case .journal(let journal): journal.append(line, level)
        case .descriptor(let descriptor): return Self.write(line, to: descriptor)
        }
        return true
    }

    private static func write(_ line: RawSpan, to descriptor: Int32) -> Bool {
        var written = 0
        while written < line.byteCount {
            let rest = line._extracting(unchecked: written, count: line.byteCount - written)
            let count = unsafe rest.withUnsafeBytes { unsafe Glibc.write(descriptor, $0.baseAddress, $0.count) }
            if count > 0 {
                written += count
            } else if errno == EAGAIN {
                // Whoever shares the descriptor has made it non-blocking. Half a line would spoil the next one too.
                var room = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
                unsafe _ = poll(&room, 1, -1)
            } else if errno != EINTR {
                return false
            }
        }
        return true
    }
}

package struct LogOutputError: Error, CustomStringConvertible {
    let name: String
    let reason: String
    package var description: String { "cannot open log output \"\(name)\": \(reason)" }
}

/// Log lines kept in memory.
package final class LogCollector: Sendable {
    private let kept = Mutex<[String]>([])

    package init() {}

    package var lines: [String] { kept.withLock { $0 } }

    package func contains(_ part: String) -> Bool { lines.contains { $0.contains(part) } }

    func append(_ line: RawSpan) {
        let text = String(decoding: line.array, as: UTF8.self)
        kept.withLock { $0.append(text) }
    }
}
