import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import KeyTools
import TextFormats

/// `watch -i`: each line begins a watch or requests a progress notification; events are printed when they arrive.
final class WatchDialogue: EventHandler {
    private let client: BlockingClient
    private let backlog: WatchBacklog
    private var held: [UInt8] = []
    private var error: ExitError?

    init(_ client: BlockingClient, _ output: Output) {
        self.client = client
        backlog = WatchBacklog(client, output)
    }

    /// Runs until the end of the input, which is an error.
    func run() throws(ExitError) {
        // epoll can't wait for a regular file, which always has its next part ready.
        let registration: EventLoop.Registration? = try? client.loop.register(0, .readable, self)
        defer { if let registration { client.loop.unregister(registration, 0) } }
        while registration == nil, error == nil { ready(.readable) }
        throw backlog.run()
    }

    func ready(_ readiness: Readiness) {
        defer { if let error { backlog.end(with: error) } }
        let piece: [UInt8]
        do throws(ExitError) { piece = try StandardStreams.readPiece() } catch {
            self.error = error
            return
        }
        guard !piece.isEmpty else {
            error = error ?? .input("error reading watch request line: EOF")
            return
        }
        held += piece
        while error == nil, let end = held.firstIndex(of: UInt8(ascii: "\n")) {
            let line = ByteText.text(Array(held[..<end]))
            held.removeSubrange(...end)
            do throws(ExitError) { try obey(line) } catch { self.error = error }
        }
    }

    private func obey(_ line: String) throws(ExitError) {
        let words: [String]
        do throws(ExitError) { words = try Words.split(line) } catch { return Terminal.error("Invalid command \(line) (\(error.message))\n") }
        guard let first = words.first else { return Terminal.error("Invalid command: \(line) (watch and progress supported)\n") }
        switch first {
        case "progress":
            client.watchStream.requestProgress()
        case "watch":
            guard words.count > 1 else { return Terminal.error("Invalid command \(line) (command type or key is not provided)\n") }
            try watch(line, Array(words.dropFirst()))
        default: Terminal.error("Invalid command \(line) (only support watch)\n")
        }
    }

    private func watch(_ line: String, _ words: [String]) throws(ExitError) {
        // Only the flags of `watch`, not those of the whole tool.
        let command = Command("watch <key>", "", flags: WatchCommand.flags) { _ throws(ExitError) in }
        let invocation: Invocation
        do throws(CommandMistake) { invocation = Invocation(try command.parse(words)) } catch { throw .arguments(error.text) }
        let target: WatchTarget
        do throws(ExitError) { target = try WatchTarget(invocation) } catch {
            return Terminal.error("Invalid command \(line) (\(error.message))\n")
        }
        backlog.watch(target)
    }
}
