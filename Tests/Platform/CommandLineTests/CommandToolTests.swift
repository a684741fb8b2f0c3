import EtcdBase
import Synchronization
import Testing

@testable import CommandLine
@testable import TextFormats

/// The output of a tool.
private final class Printed: Sendable {
    let output = Mutex("")
    let errors = Mutex("")
}

@Suite struct CommandToolTests {
    private func tool(_ style: HelpStyle, _ printed: Printed) -> CommandTool {
        let get = Command(
            "get", arguments: "[options] <key> [range_end]", "Read keys", text: "A key that is not there is no error.", examples: "tool get color",
            flags: [
                CommandFlag("limit", nil, .int, "0", "stop after so many"),
                CommandFlag("prefix", nil, .bool, "false", "all that begin so"),
            ]
        ) { input in
            let text = "\(input.path) \(input.arguments) \(input.flags.int("limit")) \(input.flags.bool("prefix")) \(input.flags.text("write-out"))\n"
            printed.output.withLock { $0 += text }
            return 7
        }
        let restore = Command(
            "restore", arguments: "<filename> --data-dir <directory>", "Restore a backup", text: "Run it once for each member.",
            examples: "tool snapshot restore f --data-dir d",
            flags: [CommandFlag("data-dir", nil, .string, "", "directory to make", isRequired: true)]
        ) { _ in 0 }
        let snapshot = Command("snapshot", arguments: "<subcommand>", "Backups", subcommands: [restore])
        let root = Command(
            "tool", "A simple tool.",
            flags: [
                CommandFlag("write-out", "w", .string, "simple", "format of the output"),
                CommandFlag("endpoints", nil, .strings, "127.0.0.1:2379", "members to ask"),
                CommandFlag("debug", nil, .bool, "false", "say more"),
            ], flagsAreGlobal: true, subcommands: [get, snapshot, Command("generate", "", isHidden: true).yieldingAbbreviations])
        return CommandTool(
            root, style: style, print: { text in printed.output.withLock { $0 += text } },
            printError: { text in printed.errors.withLock { $0 += text } })
    }

    private func run(_ arguments: [String], _ style: HelpStyle = .plain) -> (status: Int32, output: String, errors: String) {
        let printed = Printed()
        let status = tool(style, printed).run(arguments)
        return (status, printed.output.withLock { $0 }, printed.errors.withLock { $0 })
    }

    @Test(arguments: [
        ["get", "a", "b", "--limit=3", "-w", "json", "--prefix"], ["-w=json", "get", "--prefix", "a", "--limit", "3", "b"],
        ["--write-out", "json", "ge", "--limit=0x3", "--prefix=true", "--", "a", "b"], ["get", "-wjson", "--prefix", "a", "--limit=3", "b"],
    ])
    func `flags may stand anywhere, and a unique prefix names a command`(_ arguments: [String]) {
        let result = run(arguments)
        #expect(result.status == 7)
        #expect(result.output == "[\"tool\", \"get\"] [\"a\", \"b\"] 3 true json\n")
    }

    @Test(arguments: [
        (["get", "--limit=x"], "invalid argument \"x\" for \"--limit\" flag: strconv.ParseInt: parsing \"x\": invalid syntax"),
        (
            ["get", "--limit=99999999999999999999"],
            "invalid argument \"99999999999999999999\" for \"--limit\" flag: "
                + "strconv.ParseInt: parsing \"99999999999999999999\": value out of range"
        ),
        (["get", "a", "--limit"], "flag needs an argument: --limit"), (["get", "-w"], "flag needs an argument: 'w' in -w"),
        (["get", "-z"], "unknown shorthand flag: 'z' in -z"), (["get", "--lim", "3"], "unknown flag: --lim"),
        (["get", "--=x"], "bad flag syntax: --=x"), (["get", "---x"], "bad flag syntax: ---x"),
        (["get", "--prefix=x"], "invalid argument \"x\" for \"--prefix\" flag: strconv.ParseBool: parsing \"x\": invalid syntax"),
        (["snapshot", "restore", "f"], "required flag(s) \"data-dir\" not set"),
    ])
    func `a bad flag is named before and after the usage`(_ arguments: [String], _ reason: String) {
        let result = run(arguments)
        #expect(result.status == 1 && result.output.isEmpty)
        #expect(result.errors.hasPrefix("Error: \(reason)\nUsage:\n  tool "), "\(result.errors)")
        #expect(result.errors.hasSuffix("\n\nError: \(reason)\n"))
    }

    @Test func `an unknown command is refused with similar names`() {
        let result = run(["gett"])
        #expect(result.status == 1)
        #expect(
            result.errors == """
                Error: unknown command "gett" for "tool"

                Did you mean this?
                \tget

                Run 'tool --help' for usage.
                Error: unknown command "gett" for "tool"

                Did you mean this?
                \tget


                """)
    }

    @Test(arguments: [["snapshot", "safe", "f"], ["snapshot", ""], ["snapshot", "--", "restore"]])
    func `a group refuses a word that is none of its commands`(_ arguments: [String]) {
        let result = run(arguments)
        #expect(result.status == 1 && result.output.isEmpty)
        #expect(result.errors.contains(" for \"tool snapshot\"\n"))
        #expect(run(["snapshot"]).status == 0)
    }

    @Test func `a command whose usage names no argument refuses one that says something`() {
        let result = run(["completion", "bash", "--debug", "false"])
        #expect(result.status == 128 && result.output.isEmpty)
        #expect(result.errors.hasPrefix("Error: \"false\" is one argument too many for tool completion bash: "))
        #expect(run(["completion", "bash", "true"]).status == 128)
        #expect(run(["completion", "bash", "--debug", "true", ""]).status == 0)
    }

    @Test(arguments: [[0x61, 0xFF, 0xC3], [0xF4, 0x8F, 0xBF, 0xBF], [0xEF, 0xBF, 0xBD], [0xC3, 0xA9, 0x80], []] as [[UInt8]])
    func `any bytes come back from their text`(_ bytes: [UInt8]) {
        #expect(ByteText.bytes(ByteText.text(bytes)) == bytes)
    }

    /// In the form of etcdutl 3.5.16, below what the command is for.
    @Test func `plain help`() {
        #expect(
            run(["snapshot", "restore", "--help"]).output == """
                Restore a backup

                Run it once for each member.

                Usage:
                  tool snapshot restore <filename> --data-dir <directory> [flags]

                Examples:
                  tool snapshot restore f --data-dir d

                Flags:
                      --data-dir string   directory to make
                  -h, --help              show this help

                Global Flags:
                      --debug               say more
                      --endpoints strings   members to ask (default [127.0.0.1:2379])
                  -w, --write-out string    format of the output (default "simple")

                """)
    }

    /// In the form of etcdctl 3.5.1, with examples.
    @Test func `help in sections`() {
        #expect(
            run(["get", "-h"], .sections(version: "3.5.1", apiVersion: "3.5")).output == """
                NAME:
                \tget - Read keys

                USAGE:
                \ttool get [options] <key> [range_end] [flags]

                DESCRIPTION:
                \tA key that is not there is no error.

                EXAMPLES:
                \ttool get color

                OPTIONS:
                  -h, --help[=false]\tshow this help
                      --limit=0\t\tstop after so many
                      --prefix[=false]\tall that begin so

                GLOBAL OPTIONS:
                      --debug[=false]\t\t\tsay more
                      --endpoints=[127.0.0.1:2379]\tmembers to ask
                  -w, --write-out="simple"\t\tformat of the output


                """)
    }

    @Test(arguments: [
        ["help", "get"], ["help", "--endpoints", "x:1", "get"], ["help", "get", "-w", "json"], ["--endpoints", "x:1", "help", "get"],
    ])
    func `help accepts the flags of all commands`(_ arguments: [String]) {
        #expect(run(arguments).output == run(["get", "--help"]).output)
        #expect(run(arguments).errors.isEmpty)
    }

    @Test func `help is a topic too`() { #expect(run(["help", "help"]).output.contains("Show the help of a command")) }

    @Test func `an unknown help topic is named without the flags around it`() {
        #expect(
            "A simple tool.\n\n" + run(["help", "--endpoints", "x:1", "bogus"]).errors.dropFirst("Unknown help topic [`bogus`]\n".count)
                == run(["--help"]).output)
        #expect(run(["help", "bogus"]).status == 1)
        #expect(run(["help", "--bogus"]).errors.hasPrefix("Error: unknown flag: --bogus\n"))
    }

    @Test(arguments: [
        ("a,b", ["a", "b"]), ("a,", ["a", ""]), ("\"a,b\",c", ["a,b", "c"]), ("\"a\"\"b\"", ["a\"b"]), ("", []), (",", ["", ""]),
    ])
    func `commas separate the items of a list, except inside quotes`(text: String, list: [String]) {
        let flag = CommandFlag("endpoints", nil, .strings, "", "")
        var flags = CommandFlags([flag])
        flags.set(flag, text)
        #expect(flags.list("endpoints") == list)
    }

    @Test func `a table has a frame, and its cells are aligned to the right`() {
        var table = TextTable(["ID", "STATUS", "IS LEARNER"])
        table.append(["8211f1d0f64f3269", "started", "false"])
        table.append(["12", "x", "7.5"])
        #expect(
            table.text == """
                +------------------+---------+------------+
                |        ID        | STATUS  | IS LEARNER |
                +------------------+---------+------------+
                | 8211f1d0f64f3269 | started |      false |
                |               12 |       x |        7.5 |
                +------------------+---------+------------+

                """)
    }

    @Test func `a report's table repeats its titles when a column has become wider`() {
        var table = TextTable(["key", "size"], style: .report)
        var out = ByteBuffer()
        table.append(["a", "1"]) { $0 == 1 }
        table.flush(into: &out)
        table.append(["longer", "22"]) { $0 == 1 }
        table.finish(into: &out)
        let text = String(decoding: out.span.array, as: UTF8.self)
        #expect(
            text == """
                +-----+------+
                | KEY | SIZE |
                +-----+------+
                | a   |    1 |
                +--------+------+
                | KEY    | SIZE |
                +--------+------+
                | longer |   22 |
                +--------+------+

                """)
    }

    @Test func `completion scripts name all commands`() {
        for shell in ["bash", "zsh", "fish"] {
            let result = run(["completion", shell])
            #expect(result.status == 0 && result.output.contains("restore") && result.output.contains("data-dir"))
        }
    }
}
