import CEtcdSystem
import EtcdSystem
import Glibc
import Synchronization

/// The process's standard streams, without a buffer, so that no printed text is lost however the process ends.
package enum StandardStreams {
    package static let output: @Sendable (String) -> Void = { write(Array($0.utf8), to: 1) }
    package static let error: @Sendable (String) -> Void = { write(Array(PasswordMask.apply(to: $0).utf8), to: 2) }

    package static func outputLine(_ text: String) { output(text.hasSuffix("\n") ? text : text + "\n") }
    package static func errorLine(_ text: String) { error(text.hasSuffix("\n") ? text : text + "\n") }

    /// The error number of the first write to standard output that has failed; 0: none has.
    private static let outputCode = Atomic<Int32>(0)

    /// Why printed text is lost. `CommandTool` reports it when the command has ended.
    package static var outputFailure: FileError? {
        let code = outputCode.load(ordering: .relaxed)
        return code == 0 ? nil : FileError("write to", "standard output", code: code)
    }

    /// Ends a command that would go on printing for nobody.
    package static func checkOutput() throws(ExitError) { if outputFailure != nil { throw .status(ExitError.Status.error) } }

    /// False if the stream takes no more: the reader has closed its end, or the disk is full.
    @discardableResult
    package static func write(_ bytes: [UInt8], to descriptor: Int32) -> Bool { unsafe write(bytes.span.bytes, to: descriptor) }

    @discardableResult
    package static func write(_ bytes: RawSpan, to descriptor: Int32) -> Bool {
        let code = OutputPipe.write(bytes, to: descriptor)
        if code != 0, descriptor == 1 { _ = outputCode.compareExchange(expected: 0, desired: code, ordering: .relaxed) }
        return code == 0
    }

    /// Keeps files and connections from getting the number of a standard stream that is closed, and with it what is printed. Reading a closed
    /// input and writing a closed output go on failing.
    package static func occupyClosed() {
        for (descriptor, mode) in [(Int32(0), O_WRONLY), (1, O_RDONLY), (2, O_WRONLY)] where fcntl(descriptor, F_GETFD) < 0 {
            _ = unsafe open("/dev/null", mode)
        }
    }

    package static func isTerminal(_ descriptor: Int32) -> Bool { isatty(descriptor) == 1 }

    /// All of standard input.
    package static func readInput() throws(ExitError) -> [UInt8] {
        var bytes: [UInt8] = []
        while case let piece = try readPiece(), !piece.isEmpty { bytes += piece }
        return bytes
    }

    /// The next part of standard input, or of another file that may be a pipe; empty at its end, and only there.
    package static func readPiece(of descriptor: Int32 = 0, named name: String = "standard input", bytesMax: Int = 1 << 16) throws(ExitError)
        -> [UInt8]
    {
        var buffer = [UInt8](repeating: 0, count: bytesMax)
        while true {
            let count = unsafe buffer.withUnsafeMutableBytes { unsafe read(descriptor, $0.baseAddress, $0.count) }
            if count >= 0 { return Array(buffer[..<count]) }
            let code = errno
            guard code == EINTR || code == EAGAIN else { throw .input(FileError("read", name, code: code).description) }
            // Another process may have made the stream one that does not wait.
            _ = hasInput(descriptor, withinMilliseconds: -1)
        }
    }

    /// Whether a read of standard input, or of another file, would return at once. A negative time has no end.
    package static func hasInput(_ descriptor: Int32 = 0, withinMilliseconds time: Int32) -> Bool {
        var event = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        return unsafe poll(&event, 1, time) > 0
    }
}
