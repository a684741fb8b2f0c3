import CommandLine
import EtcdBase
import Offline
import TextFormats

/// One call of `inspect`, `diff` or `log`: the flags that they share, and the opening of their files.
package struct InspectionCall {
    let input: CommandInput
    let format: ReportFormat

    static let logFlag = CommandFlag(
        "wal-dir", nil, .strings, "", "directory of the member's log, if it is not in the data directory; one for each path, in the same order")
    static let secretsFlag = CommandFlag(
        "show-secrets", nil, .bool, "false", "also print the content of Kubernetes' Secrets, passwords, their hashes, and tokens")
    package static let skipHashCheckFlag = CommandFlag(
        "skip-hash-check", nil, .bool, "false", "read a snapshot even if its content does not match its SHA-256 checksum")
    static let sourceFlags = [logFlag, secretsFlag, UnpackedFile.identityFlag, skipHashCheckFlag, StoredFiles.uncommittedFlag]
    static let revisionFlag = CommandFlag("rev", nil, .int, "0", "look at this revision (0: the latest)")

    static func limitFlag(_ count: Int) -> CommandFlag { CommandFlag("limit", nil, .int, "\(count)", "print at most this many (0: all)") }

    /// The action of a command that takes so many arguments.
    package static func action(_ counts: ClosedRange<Int>, _ body: @escaping @Sendable (InspectionCall) throws(ToolError) -> Void) -> Command.Action {
        { input in ToolError.reporting { () throws(ToolError) in try body(InspectionCall(input, arguments: counts)) } }
    }

    init(_ input: CommandInput, arguments counts: ClosedRange<Int>) throws(ToolError) {
        (self.input, format) = (input, try ReportFormat(input))
        guard !counts.contains(input.arguments.count) else { return }
        let command = input.path.joined(separator: " ")
        let problem =
            input.arguments.count < counts.lowerBound
            ? "needs more arguments" : "cannot use the arguments \(input.arguments.map { GoText.quote(ByteText.bytes($0)) }.joined(separator: " "))"
        throw ToolError("\(command) \(problem); \(ArgumentAdvice.forCount(input, of: counts) ?? "see `\(command) --help`")", status: 128)
    }

    var showsSecrets: Bool { input.flags.bool("show-secrets") }

    /// Empty if the argument is not given.
    func bytes(_ argument: Int) -> [UInt8] { argument < input.arguments.count ? ByteText.bytes(input.arguments[argument]) : [] }

    package func number(_ flag: String, atLeast least: Int64 = 0) throws(ToolError) -> Int64 {
        let number = input.flags.int(flag)
        guard number >= least else { throw ToolError("--\(flag)=\(number): the least value is \(least)", status: 128) }
        return number
    }

    func limit() throws(ToolError) -> Int { try number("limit") == 0 ? .max : Int(input.flags.int("limit")) }

    package func value(_ value: [UInt8], of key: [UInt8]) -> ShownValue { ShownValue(key: key, value: value, showsSecrets: showsSecrets) }

    /// `count`: how many arguments are paths.
    package func files(_ argument: Int = 0, of count: Int = 1) throws(ToolError) -> StoredFiles {
        // A comma in the only path is a part of it.
        let logs = count > 1 ? input.flags.list("wal-dir") : [input.flags.text("wal-dir")]
        guard logs.isEmpty || logs.count == count else {
            throw ToolError("--wal-dir names \(logs.count) logs for \(count) paths; name one for each, or none between two commas", status: 128)
        }
        let takesUncommitted = input.flags.isSet("with-uncommitted") && input.flags.bool("with-uncommitted")
        do { return try StoredFiles(input.arguments[argument], log: logs.isEmpty ? "" : logs[argument], takesUncommitted: takesUncommitted) } catch {
            throw ToolError(error.description + ArgumentAdvice.forMissingPath(input, at: argument, of: count), status: error.status)
        }
    }

    /// Says what was taken from a member's log, and what may be missing. It waits for a running member only if `--timeout` is given.
    package func open(_ argument: Int = 0, of count: Int = 1) throws(ToolError) -> StoredKeys {
        let timeout = input.flags.duration("timeout")
        let keys = try StoredKeys(
            files(argument, of: count), identityPath: input.flags.text("identity"), checksDigest: !input.flags.bool("skip-hash-check"),
            timeout: !input.flags.isSet("timeout") ? .zero : timeout > .zero ? timeout : .seconds(1_000_000_000))
        keys.findings.tell()
        return keys
    }

    /// Says that the argument behind the path selects no key, and what may have been meant. Standard output and the exit status stay as they are.
    func noteNothing(in keys: StoredKeys, isPrefix: Bool = true, at revision: Int64, argument: Int = 1, place: String? = nil) throws(ToolError) {
        let (typed, shown) = (bytes(argument), try keys.kept(revision))
        let place = place ?? "\(keys.files.path) at revision \(shown)"
        if !isPrefix, input.arguments.count > argument + 1 {
            let (first, end) = (GoText.quote(typed), GoText.quote(bytes(argument + 1)))
            return Self.note("there is no key from \(first) up to \(end) in \(place); the second key is the end of a range, and is left out")
        }
        guard !typed.isEmpty else { return Self.note("there are no keys in \(place)") }
        let hint = try keys.hint(about: typed, isPrefix: isPrefix, at: shown)
        Self.note("there is no key \(isPrefix ? "that begins with " : "")\(GoText.quote(typed)) in \(place)\(hint)")
    }

    static func note(_ text: String) { StandardStreams.errorLine("Note: " + text) }

    package static func warn(_ text: String) { StandardStreams.errorLine("Warning: " + text) }

    /// Says that a list is not complete. In JSON a field does.
    func noteMore(_ text: String) { if format != .json { StandardStreams.errorLine(text + "; --limit 0 prints all") } }
}
