import CEtcdSystem
import EtcdBase
import Glibc
import Synchronization

/// Writes log lines of at least the given level to its outputs. Any thread may use it. Copies share the level: whoever changes it does so
/// for all of them.
///
///     log.info("opened the write-ahead log", ["path": "\(path)", "took": .interval(took)])
///
/// A line below the level costs a comparison: neither message nor fields are evaluated.
package struct Logger: Sendable {
    private let threshold: LogThreshold
    let format: LogFormat
    let outputs: [LogOutput]
    private let queues = LogQueues()

    package init(level: LogLevel = .info, format: LogFormat = .json, outputs: [LogOutput] = [.standardError]) {
        threshold = LogThreshold(level)
        self.format = format
        self.outputs = outputs
    }

    private static let installed = Mutex(Logger())

    /// The logger for code that was not given one. Writes JSON of level info to standard error until `bootstrap`.
    package static var standard: Logger { installed.withLock { $0 } }

    /// Makes this the standard logger, whose outputs hold up nobody from now on (`LogQueue`). To be called once, at start, when signals are blocked.
    package static func bootstrap(_ logger: Logger) {
        installed.withLock { $0 = logger }
        logger.queues.start(logger.outputs, logger.format)
        atexit { Logger.standard.queues.flush() }
        LastLine.format.withLock { $0 = { logger.lastLine($0) } }
    }

    /// Waits a short time for the outputs to take what is queued.
    package func flush() { queues.flush() }

    package var level: LogLevel {
        get { threshold.level }
        nonmutating set { threshold.level = newValue }
    }

    package func isEnabled(_ level: LogLevel) -> Bool { level >= threshold.level }

    /// Goes on in new files where the present ones have been renamed or removed.
    package func reopenFiles() {
        let complain: @Sendable (FileError) -> Void = { warn("failed to reopen a log file", ["error": .error($0)]) }
        let queues = queues.all
        for queue in queues { queue.reopen(onFailure: complain) }
        for case .file(let file) in outputs where queues.isEmpty {
            do throws(FileError) { try file.reopen() } catch { complain(error) }
        }
    }

    package func debug(
        _ message: @autoclosure () -> String, _ fields: @autoclosure () -> KeyValuePairs<String, LogValue> = [:],
        file: String = #fileID, line: Int = #line
    ) {
        if isEnabled(.debug) { write(.debug, message(), fields(), file, line) }
    }

    package func info(
        _ message: @autoclosure () -> String, _ fields: @autoclosure () -> KeyValuePairs<String, LogValue> = [:],
        file: String = #fileID, line: Int = #line
    ) {
        if isEnabled(.info) { write(.info, message(), fields(), file, line) }
    }

    package func warn(
        _ message: @autoclosure () -> String, _ fields: @autoclosure () -> KeyValuePairs<String, LogValue> = [:],
        file: String = #fileID, line: Int = #line
    ) {
        if isEnabled(.warn) { write(.warn, message(), fields(), file, line) }
    }

    package func error(
        _ message: @autoclosure () -> String, _ fields: @autoclosure () -> KeyValuePairs<String, LogValue> = [:],
        file: String = #fileID, line: Int = #line
    ) {
        if isEnabled(.error) { write(.error, message(), fields(), file, line) }
    }

    /// Logs, and ends the process with status 1.
    package func fatal(
        _ message: String, _ fields: KeyValuePairs<String, LogValue> = [:], file: String = #fileID, line: Int = #line
    ) -> Never {
        write(.fatal, message, fields, file, line)
        exit(1)
    }

    private func write(_ level: LogLevel, _ message: String, _ fields: KeyValuePairs<String, LogValue>, _ file: String, _ line: Int) {
        var out = ByteBuffer(capacity: 512)
        let line = LogLine(level: level, message: message, fields: fields, file: file, line: line)
        format.append(line, microseconds: Clock.wallNanoseconds / 1000, to: &out)
        let queues = queues.all
        for queue in queues { queue.write(out.span, level) }
        for output in outputs where queues.isEmpty { output.write(out.span, level) }
    }
}
