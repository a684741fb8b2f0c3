import CommandLine
import EtcdBase
import EtcdSystem
import TextFormats

/// Decides what a user meant by the words of `inspect`, `diff` or `log` when they do not fit as they are.
package enum ArgumentAdvice {
    /// `inspect member` and `inspect h` name a path if there is one: the subcommand that begins so would lack its own.
    package static func withPathMarked(_ words: [String], for tool: Command) -> [String] {
        guard let input = try? tool.parse(words), input.path.count == 3, input.path[1] == InspectCommand.command.name, input.arguments.isEmpty,
            let place = words.lastIndex(where: { !$0.isEmpty && input.path[2].hasPrefix($0) && Files.stamp($0) != nil })
        else { return words }
        var marked = words
        marked[place] = "./" + words[place]
        return marked
    }

    /// For a wrong number of arguments; nil if nothing is likely.
    static func forCount(_ input: CommandInput, of counts: ClosedRange<Int>) -> String? {
        let (words, tool) = (input.arguments, input.path[0])
        guard words.count > counts.upperBound else { return nil }
        if input.path.last == InspectCommand.command.name {
            let names = InspectCommand.command.subcommands.map(\.name)
            if ["log", "diff"].contains(words[0]) { return "did you mean `\(tool) \(words.joined(separator: " "))`?" }
            if names.contains(words[1]) { return "the subcommand comes first: `\(tool) inspect \(words[1]) \(words[0])`" }
            if Files.stamp(words[0]) == nil, let name = NearMiss(Array(words[0].utf8), among: names.map { Array($0.utf8) }).meant {
                return "did you mean `\(tool) inspect \(String(decoding: name, as: UTF8.self))`?"
            }
        }
        let areFiles = words.suffix(2).allSatisfy { Files.stamp($0) != nil }
        return areFiles ? "if the shell has expanded a wildcard, name one path, and a key or a prefix without the wildcard" : nil
    }

    /// The end of the error for one of the first `count` arguments, which is no path of any data.
    static func forMissingPath(_ input: CommandInput, at argument: Int, of count: Int) -> String {
        let word = input.arguments[argument]
        guard Files.stamp(word) == nil else { return "" }
        if input.arguments.dropFirst(count).contains(where: { Files.stamp($0) != nil }) { return "; the path comes before the key" }
        let parts = word.split(separator: ",")
        return parts.count > 1 && parts.allSatisfy { Files.stamp(String($0)) != nil } ? "; a comma makes no list of paths" : ""
    }
}
