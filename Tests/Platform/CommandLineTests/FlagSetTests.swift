import CommandLine
import EtcdBase
import Testing

@Suite struct FlagSetTests {
    private let flags = FlagSet(
        program: "tool", environmentPrefix: "TOOL",
        [
            .init("name", .string, "default", "Main", "The name."), .init("count", .int, "3", "Main", "A number."),
            .init("size", .uint, "4", "Main", "A size."), .init("streams", .uint32, "5", "Main", "A limit."),
            .init("verbose", .bool, "false", "Main", "Talk."), .init("wait", .duration, "1s", "Other", "A time."),
            .init("mode", .oneOf(["a", "b"]), "a", "Other", "A word."), .init("hosts", .strings, "*", "Other", "Texts."),
            .init("urls", .urls, "", "Other", "Addresses."), .init("old-name", .string, "", "Other", "", support: .renamed(to: "name")),
            .init("gone", .ignored, "", "Other", "", support: .ignored),
            .init("fading", .int, "0", "Other", "Fades.", support: .deprecated("use nothing")),
            .init("foreign", .int, "0", "Other", "", support: .withoutEffect("it is elsewhere")),
            .init("old-foreign", .int, "0", "Other", "", support: .renamed(to: "foreign")),
            .init("past", .bool, "false", "Other", "", support: .removed("use --verbose")),
        ])

    private func parse(_ arguments: String..., environment: [(name: String, value: String)] = []) throws(UsageError) -> FlagSettings {
        try flags.parse(arguments, environment: environment)
    }

    private func message(_ arguments: String..., environment: [(name: String, value: String)] = []) -> String {
        do throws(UsageError) { _ = try flags.parse(arguments, environment: environment) } catch { return error.message }
        return "accepted"
    }

    @Test func `one and two dashes, values after an equals sign or as the next word`() throws {
        let set = try parse("-name", "a", "--count=-7", "--size", "0x10", "-wait=1m30s", "--hosts=b,a,b", "--")
        #expect(set.text("name") == "a" && set.int("count") == -7 && set.uint("size") == 16)
        #expect(set.duration("wait") == .seconds(90) && set.list("hosts") == ["b", "a"])
        #expect(try parse("--name=").text("name") == "")
        #expect(try parse("--name", "-x").text("name") == "-x")
        #expect(try parse("--name=a=b").text("name") == "a=b")
        #expect(try parse("--name=a", "--name=b").text("name") == "b")
        #expect(set.uint("streams") == 5 && set.text("mode") == "a" && !set.isSet("mode") && set.isSet("name"))
    }

    @Test func `booleans stand alone, or take a value only after an equals sign`() throws {
        #expect(try parse("--verbose").bool("verbose"))
        for text in ["true", "1", "T", "TRUE"] { #expect(try parse("--verbose=\(text)").bool("verbose")) }
        for text in ["false", "0", "f"] { #expect(try !parse("--verbose=\(text)").bool("verbose")) }
        #expect(message("--verbose", "false") == "'false' is not a valid flag; write --verbose=false. See 'tool --help'.")
        #expect(message("--verbose=maybe").contains("expected true or false"))
    }

    @Test func `numbers and durations have Go's syntax`() throws {
        let numbers = [
            ("10", 10), ("0x1F", 31), ("0b101", 5), ("0o17", 15), ("017", 15), ("-3", -3), ("+3", 3), ("0x_ff", 255), ("1_000", 1000), ("0", 0),
        ]
        for (text, value) in numbers {
            #expect(try parse("--count=\(text)").int("count") == Int64(value), "\(text)")
        }
        for text in ["", "a", "1.5", "_1000", "1000_", "1__0", "--3", "9223372036854775808", "0x", "08", "1 "] {
            #expect(message("--count=\(text)") != "accepted", "\(text)")
        }
        #expect(try parse("--size=18446744073709551615").uint("size") == .max)
        #expect(message("--size=-1").contains("not negative"))
        #expect(message("--streams=4294967296").contains("4294967295"))
        #expect(message("--wait=5").contains("100ms"))
    }

    @Test func `an unknown flag is named, and the most similar one is suggested`() {
        #expect(message("--nmae=x") == "unknown flag --nmae (command line); did you mean --name? See 'tool --help'.")
        #expect(message("--completely-different") == "unknown flag --completely-different (command line). See 'tool --help'.")
        #expect(message("name").contains("did you mean --name?"))
        #expect(message("--tool-old").hasSuffix("(command line). See 'tool --help'."))
        #expect(message("---name").contains("bad flag syntax: ---name"))
        #expect(message("--=x").contains("bad flag syntax"))
        #expect(message("-").contains("'-' is not a valid flag"))
        #expect(message("--", "rest").contains("'rest' is not a valid flag"))
        #expect(message("--count") == "flag --count needs a value. See 'tool --help'.")
        #expect(message("--count=x") == "invalid value \"x\" for --count (command line): expected a whole number. See 'tool --help'.")
        #expect(message("--mode=c").contains("expected one of: a, b"))
        #expect(message("--urls=ftp://a:1").contains("URL scheme must be"))
    }

    @Test func `the environment sets what the command line does not, and must not contradict it`() throws {
        let set = try parse(
            "--count=1", environment: [("TOOL_NAME", "env"), ("TOOL_OTHER", "x"), ("OTHER", "y"), ("TOOL_COUNT", ""), ("TOOL_MDOE", "b")])
        #expect(set.text("name") == "env" && set.int("count") == 1)
        #expect(
            set.warnings == [
                "unrecognized environment variable TOOL_MDOE; did you mean TOOL_MODE?", "unrecognized environment variable TOOL_OTHER",
            ])
        #expect(set.describe("name") == "TOOL_NAME \"env\" (environment variable)")
        #expect(set.describe("count") == "--count \"1\" (command line)")
        #expect(set.describe("size") == "--size \"4\" (default)")
        #expect(try parse("--name=a", "--count=16", environment: [("TOOL_NAME", "a"), ("TOOL_COUNT", "0x10")]).int("count") == 16)
        #expect(message("--name=a", environment: [("TOOL_NAME", "b")]).contains("both the environment variable TOOL_NAME and the flag --name"))
        #expect(message(environment: [("TOOL_COUNT", "x")]).contains("for TOOL_COUNT (environment variable)"))
        #expect(message("--old-name=a", environment: [("TOOL_NAME", "b")]).contains("--old-name"))
    }

    @Test func `older names work with a warning, and not together with the new ones`() throws {
        let set = try parse("--old-name=a")
        #expect(set.text("name") == "a" && set.warnings == ["--old-name is deprecated; use --name"])
        for arguments in [["--old-name=a", "--name=a"], ["--name=a", "--old-name=a"]] {
            do throws(UsageError) {
                _ = try flags.parse(arguments, environment: [])
                Issue.record("\(arguments)")
            } catch { #expect(error.message.hasPrefix("cannot set --old-name and --name at the same time: --"), "\(error.message)") }
        }
    }

    @Test func `flags of other releases are accepted or ignored, and removed ones refused`() throws {
        #expect(try parse("--gone", "--gone=1", "--gone", "5", "--count=2").int("count") == 2)
        #expect(try parse("--gone").warnings == ["--gone is no longer used and was ignored"])
        #expect(try parse("--fading=1").warnings == ["--fading is deprecated; use nothing"])
        #expect(try parse("--foreign=0").warnings.isEmpty)
        #expect(try parse("--foreign=1", "--foreign=1").warnings == ["--foreign has no effect here: it is elsewhere"])
        #expect(try parse("--old-foreign=1").warnings.last == "--old-foreign has no effect here: it is elsewhere")
        #expect(message("--past") == "flag --past was removed in release 3.5; use --verbose. See 'tool --help'.")
        #expect(try parse(environment: [("TOOL_PAST", "true")]).warnings == ["--past was removed in release 3.5 and is ignored; use --verbose"])
    }

    @Test func `nothing after the help flag is read`() throws {
        #expect(try parse("--help", "--nonsense").wantsHelp)
        #expect(try parse("-h").wantsHelp)
        #expect(flags.help.contains("\nMain:\n  --name 'default'\n    The name.\n"))
        #expect(flags.help.contains("\nOlder names, which still work:\n  --old-name     now --name\n  --fading       use nothing\n"))
        #expect(flags.help.contains("  --gone     not used since release 3.0\n"))
        #expect(!flags.help.contains("--past"))
    }
}
