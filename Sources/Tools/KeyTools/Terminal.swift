import CEtcdSystem
import CommandLine
import Glibc

/// Access to the process's standard streams and terminal, beyond `StandardStreams`.
package enum Terminal {
    package static func print(_ text: String) { StandardStreams.output(text) }
    package static func print(_ bytes: [UInt8]) { StandardStreams.write(bytes, to: 1) }
    package static func warn(_ text: String) { error("Warning: \(text)\(text.last == "?" ? "" : ".")\n") }
    package static func error(_ text: String) { StandardStreams.error(text) }

    /// Throws unless the answer is yes. `action`: what `--yes` would do.
    package static func confirm(_ question: String, otherwise action: String) throws(ExitError) {
        guard StandardStreams.isTerminal(0) else { throw .arguments("nothing was changed: there is no terminal to ask on; add --yes to \(action)") }
        error("\(question) [y/N] ")
        let answer: String = String(decoding: readLine() ?? [], as: UTF8.self).lowercased().filter { !$0.isWhitespace }
        guard answer == "y" || answer == "yes" else { throw ExitError(ExitError.Status.error, "not confirmed; nothing was changed") }
    }

    /// Columns of the terminal on standard output; nil if it is not a terminal.
    package static var columns: Int? {
        var size = winsize()
        guard StandardStreams.isTerminal(1), unsafe ioctl(1, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0 else { return nil }
        return Int(size.ws_col)
    }

    /// Reads a line of standard input, without its end; nil if the input has ended before it. Byte by byte, because the next line may be meant
    /// for another reader.
    package static func readLine(unless isInterrupted: () -> Bool = { false }) -> [UInt8]? {
        var line: [UInt8] = []
        while !isInterrupted() {
            guard let piece = try? StandardStreams.readPiece(bytesMax: 1), !(piece.isEmpty && line.isEmpty) else { return nil }
            guard let byte = piece.first, byte != UInt8(ascii: "\n") else { break }
            line.append(byte)
        }
        if line.last == UInt8(ascii: "\r") { line.removeLast() }
        return line
    }

    /// Asks for a password. A terminal does not show what is typed. The question goes to `descriptor`.
    package static func askPassword(_ question: String, on descriptor: Int32 = 1) -> String {
        let typed = hidingInput { isInterrupted in
            StandardStreams.write(Array(question.utf8), to: descriptor)
            return readLine(unless: isInterrupted) ?? []
        }
        StandardStreams.write([UInt8(ascii: "\n")], to: descriptor)
        return String(decoding: typed, as: UTF8.self)
    }

    /// Calls `read` while the terminal does not show what is typed; `isInterrupted` waits for input or for a signal that ends the tool.
    private static func hidingInput(_ read: (_ isInterrupted: () -> Bool) -> [UInt8]) -> [UInt8] {
        var shown = termios()
        guard unsafe tcgetattr(0, &shown) == 0 else { return read({ false }) }
        // A signal that ends the tool waits until the terminal shows what is typed again.
        var ending = sigset_t()
        var before = sigset_t()
        unsafe sigemptyset(&ending)
        for number in [SIGINT, SIGTERM, SIGHUP, SIGQUIT] { unsafe sigaddset(&ending, number) }
        unsafe _ = sigprocmask(SIG_BLOCK, &ending, &before)
        let signals = unsafe signalfd(-1, &ending, Int32(SFD_CLOEXEC))
        var hidden = shown
        hidden.c_lflag &= ~tcflag_t(ECHO)
        unsafe _ = tcsetattr(0, TCSANOW, &hidden)
        let line = read { signalComesFirst(signals) }
        unsafe _ = tcsetattr(0, TCSANOW, &shown)
        close(signals)
        unsafe _ = sigprocmask(SIG_SETMASK, &before, nil)
        return line
    }

    /// Waits for a signal or for standard input, whichever comes first. The signal stays pending.
    private static func signalComesFirst(_ signals: Int32) -> Bool {
        var events = [pollfd(fd: signals, events: Int16(POLLIN), revents: 0), pollfd(fd: 0, events: Int16(POLLIN), revents: 0)]
        while unsafe poll(&events, 2, -1) < 0, errno == EINTR {}
        return events[0].revents != 0
    }
}
