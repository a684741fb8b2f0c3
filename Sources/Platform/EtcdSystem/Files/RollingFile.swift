import EtcdBase
import Synchronization

/// When a `RollingFile` begins anew, and what becomes of its earlier parts. The same settings as those of etcd's log files.
package struct RollingFileRules: Sendable, Equatable {
    package var bytesMax = 100 << 20
    /// Nil: for ever.
    package var ageMax: Interval?
    /// Nil: all.
    package var earlierFilesMax: Int?
    /// Names have local times instead of UTC.
    package var usesLocalTime = false
    package var compresses = false

    package init() {}
}

/// A file to which whole lines are appended. When it is full, it gets a name with the time, and a new one begins: `etcd.log` becomes
/// `etcd-2026-11-21T09-12-00.123.log`.
///
/// Without rules it grows as long as somebody writes. `reopen` is for programs that move the file away themselves. Any thread may use it.
/// A file that cannot be renamed goes on growing: lines are worth more than the limit.
package final class RollingFile: Sendable {
    private struct State: ~Copyable {
        var bytes: Int
        /// The size at which the file is full; more than `bytesMax` after a failure.
        var fullAt: Int
        var file: FileDescriptor
        /// The time in the last name that was given, in milliseconds since 1970.
        var lastTime: Int64 = 0
    }

    package let path: String
    private let rules: RollingFileRules?
    private let permissions: UInt32
    private let state: Mutex<State>
    private let earlier: EarlierFiles
    private let tidying = Mutex(Tidying.idle)

    /// One thread at most removes and compresses earlier files.
    private enum Tidying {
        case idle, running
        /// Another file was full meanwhile.
        case runningOnceMore
    }

    package init(_ path: String, _ rules: RollingFileRules?, permissions: UInt32) throws(FileError) {
        self.path = path
        self.rules = rules
        self.permissions = permissions
        state = Mutex(try RollingFile.open(path, rules, permissions))
        earlier = EarlierFiles(path)
        if rules != nil { tidy() }
    }

    private static func open(_ path: String, _ rules: RollingFileRules?, _ permissions: UInt32) throws(FileError) -> State {
        let file = try FileDescriptor(path, [.writeOnly, .append, .create], permissions: permissions)
        return State(bytes: rules == nil ? 0 : try file.size(), fullAt: rules?.bytesMax ?? .max, file: file)
    }

    /// Appends whole lines.
    package func append(_ lines: RawSpan) throws(FileError) {
        try state.withLock { state throws(FileError) in
            if state.bytes > 0, state.bytes + lines.byteCount > state.fullAt { roll(&state) }
            try state.file.append(lines)
            state.bytes += lines.byteCount
        }
    }

    /// Goes on in a new file if the present one has been renamed or removed.
    package func reopen() throws(FileError) {
        // Who opens a pipe waits for its reader, and here everyone who writes would wait too. Nobody moves a pipe away.
        if let kind = try Files.kind(path), kind != .file { return }
        try state.withLock { state throws(FileError) in state = try RollingFile.open(path, rules, permissions) }
    }

    private func roll(_ state: inout State) {
        guard let rules else { return }
        do throws(FileError) {
            // Another program may have emptied the file.
            state.bytes = try state.file.size()
            guard state.bytes > 0 else { return }
            // Names stay in the order of the files, however fast they follow each other.
            var time = max(Clock.wallNanoseconds / 1_000_000, state.lastTime + 1)
            // Without a file here, an earlier attempt has renamed it and could not open a new one.
            while try Files.kind(path) != nil {
                let name = EarlierFiles.name(of: path, time, isLocal: rules.usesLocalTime)
                if try Files.kind(name) == nil {
                    try Files.rename(path, to: name)
                    break
                }
                time += 1
            }
            state = try RollingFile.open(path, rules, permissions)
            state.lastTime = time
        } catch {
            state.fullAt = state.bytes + rules.bytesMax
        }
        tidy()
    }

    /// Removes and compresses earlier files beside the thread that writes: both can take seconds.
    private func tidy() {
        guard let rules else { return }
        let isRunning = tidying.withLock { state in
            defer { state = state == .idle ? .running : .runningOnceMore }
            return state != .idle
        }
        if isRunning { return }
        do throws(SystemError) {
            try Thread.start(name: "old-logs") { [self] in
                Thread.yieldToOthers()
                repeat { earlier.tidy(rules, now: Clock.wallNanoseconds / 1_000_000) } while isWantedAgain()
            }.detach()
        } catch {
            // The next full file brings the next attempt.
            tidying.withLock { $0 = .idle }
        }
    }

    private func isWantedAgain() -> Bool {
        tidying.withLock { state in
            defer { state = state == .runningOnceMore ? .running : .idle }
            return state == .runningOnceMore
        }
    }
}
