import CommandLine
import EtcdClientCore
import KeyTools
import TextFormats

/// Parses the operations of a transaction.
enum TxnText {
    /// A get, put or del, written as on the command line.
    static func operation(_ line: String) throws(ExitError) -> Operation {
        let words: [String]
        do throws(ExitError) { words = try Words.split(line) } catch { throw .input("invalid txn request: \(line) (\(error.message))") }
        guard words.count >= 2 else { throw .input("invalid txn compare request: \(line)") }
        let commands: [String: () -> Command] = ["get": { GetCommand.command }, "put": { PutCommand.command }, "del": { DelCommand.command }]
        guard let command = commands[words[0]]?() else { throw .input("invalid txn request: \(line)") }
        let input: CommandInput
        do throws(CommandMistake) { input = try command.parse(Array(words.dropFirst())) } catch {
            throw .input("invalid txn request: \(line) (\(error.text))")
        }
        let invocation = Invocation(input)
        switch words[0] {
        case "get":
            let request = try GetCommand.parse(invocation)
            return .get(request.range, request.options)
        case "put":
            let request = try PutCommand.parse(invocation, input: nil)
            return .put(request.key, request.value, request.options)
        default:
            let request = try DelCommand.parse(invocation, mayAsk: false)
            return .delete(request.range, previous: request.previous)
        }
    }
}
