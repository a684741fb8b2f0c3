import GoRegexp
import Testing

/// The expected results are those of Go's regexp.
@Suite struct RegexpTests {
    private func replace(_ pattern: String, in text: String, with template: String) throws -> String {
        String(decoding: try Regexp(bytes(pattern)).replaceAll(bytes(text), with: bytes(template)), as: UTF8.self)
    }

    private func failure(_ work: () throws -> Any) throws -> String { try #require(throws: RegexpError.self) { try work() }.description }

    /// A pattern, a text, and the text with each match in angle brackets.
    private static let matches: [(String, String, String)] = [
        ("a|ab", "ab", "<a>b"), ("a+?", "aa", "<a><a>"), ("(?U)a+?", "aa", "<aa>"), ("a$", "a\n", "a\n"), ("(?m)^|$", "a\n", "<>a<>\n<>"),
        (".", "é\r\n", "<é><\r>\n"), ("(?s).", "\n", "<\n>"), (#"\s"#, " \u{B}\u{A0}", "< >\u{B}\u{A0}"), (#"\v"#, "\n\u{B}", "\n<\u{B}>"),
        (#"\b"#, "éa", "é<>a<>"), (#"\w+"#, "a_1é", "<a_1>é"), ("(?i)k", "K\u{212A}", "<K><\u{212A}>"), (#"(?i)\W"#, "k\u{212A}-", "k\u{212A}<->"),
        ("(a(?i)b|c)d", "aBd Cd CD", "<aBd> <Cd> CD"), ("(?i)a(?-i:b)", "Ab AB", "<Ab> AB"), (#"\Qa.\E+"#, "a..ab", "<a..>ab"),
        ("[]a-]+", "]-ab", "<]-a>b"), (#"[^\D1]"#, "12a", "1<2>a"), ("[[:^alpha:]]", "a1", "a<1>"), ("[:a:]", "a:b", "<a><:>b"),
        (#"\p{Greek}\PL"#, "α1αb", "<α1>αb"), (#"(?i)\p{Lu}"#, "a1", "<a>1"), (#"\101\x42\x{43}"#, "ABC", "<ABC>"), (#"\x{D800}"#, "a", "a"),
        ("a{,2}", "aa{,2}", "a<a{,2}>"), ("a{2,3}", "aaaa", "<aaa>a"), ("a*", "baaé", "<>b<aa>é<>"), ("", "", "<>"), ("(a||b)*", "ab", "<ab>"),
        (#"\B"#, "aéb€€", "aéb€<>€<>"), (#"[(?<a>]\Q(?<b>\E"#, "<(?<b>", "<<(?<b>>"), (#"^\pL{1,255}$"#, "größe", "<größe>"),
    ]

    @Test(arguments: matches) func `a pattern matches what it matches in Go`(pattern: String, text: String, marked: String) throws {
        #expect(bytes(try replace(pattern, in: text, with: "<$0>")) == bytes(marked))
    }

    @Test(arguments: [
        ("$2$1", "ba"), ("$1x", ""), ("${1}x", "ax"), ("$1é", ""), ("$second.", "b."), ("${second}", "b"), ("$3$9$01$other", ""), ("$$1", "$1"),
        ("${1", "${1"), ("$-$", "$-$"), (#"\1"#, #"\1"#),
    ])
    func `a replacement names groups by number or name`(template: String, expected: String) throws {
        #expect(try replace("(a)(?P<second>b)(c)?", in: "ab", with: template) == expected)
    }

    @Test func `a loop does not end with an empty round`() throws {
        #expect(try replace("(a*)*(b)", in: "aab", with: "$1-$2") == "aa-b")
        #expect(try replace("(a*)+(b)", in: "b", with: "$1-$2") == "-b")
    }

    @Test func `an empty match differs from none`() throws {
        #expect(try Regexp(bytes("a*")).find(bytes("b")) == [])
        #expect(try Regexp(bytes("a")).find([]) == nil)
        #expect(try Regexp(bytes("(?<name>b)")).matches(bytes("abc")))
    }

    @Test func `each invalid byte is one character and is kept`() throws {
        let text: [UInt8] = [0x61, 0xE2, 0x82, 0x00, 0xFF]
        #expect(try Regexp(bytes("a.")).find(text) == [0x61, 0xE2])
        #expect(try Regexp(bytes(#"\x{FFFD}"#)).replaceAll(text, with: bytes("$0$0")) == [0x61, 0xE2, 0xE2, 0x82, 0x82, 0x00, 0xFF, 0xFF])
    }

    @Test(arguments: [
        (#"(a)\1"#, "4: Go's syntax has no backreferences"), ("a(?=b)", "2: Go's syntax has no lookahead"), ("(?<!a)", "lookbehind"),
        ("a++", "nested repetition"), ("a{2}{3}", "nested repetition"), ("*.conf", "missing argument"), ("(*UTF)", "missing argument"),
        ("a{1001}", "repeat count"), ("(a{100}){11}", "repeat count"), ("a{2,1}", "repeat count"), ("a{99999999999999999999}", "repeat count"),
        ("(?>a)", "Perl syntax"), ("(?x)", "Perl syntax"), ("(?i-)", "Perl syntax"), ("(?P<>a)", "named capture"), ("(a", "missing closing )"),
        ("a)", "unexpected )"), ("[a", "missing closing ]"), ("[z-a]", "range"), ("[[:foo:]]", "unknown character class"), (#"\Z"#, "escape"),
        (#"[\b]"#, "escape"), (#"\x{110000}"#, "escape"), ("\\", "trailing"), (#"\p{Klingon}"#, "Unicode class"), (#"\p{L&}"#, "Unicode class"),
        (#"\C"#, "escape"),
    ])
    func `what Go refuses is refused`(pattern: String, message: String) throws {
        #expect(try failure { try Regexp(bytes(pattern)) }.contains(message))
    }

    @Test(arguments: [("(", 5000, "deep"), ("a", 70_000, "64 KiB"), ("(abcdefgh){1000}", 1000, "too large"), (#"\p{Ogham}"#, 1001, "too large")])
    func `a pattern past a limit is refused`(part: String, count: Int, message: String) throws {
        #expect(try failure { try Regexp(bytes("a" + String(repeating: part, count: count))) }.contains(message))
    }

    @Test func `a result past the limit is an error`() throws {
        let letters = [UInt8](repeating: 0x61, count: 100_000)
        #expect(try failure { try Regexp(bytes("a")).replaceAll(letters, with: letters) }.contains("64 MiB"))
    }

    @Test(arguments: [#"^([a-z0-9-]+\.?)+$"#, "(a+)+$", "(a|aa)*b", #"\w+\d"#, #"^.*[a-z]+\d"#, "(.*a){20}b"])
    func `a pattern that would backtrack without end answers for a long text`(pattern: String) throws {
        let text = [UInt8](repeating: 0x61, count: 100_000) + [0x21]
        #expect(try !Regexp(bytes(pattern)).matches(text))
        #expect(try Regexp(bytes(pattern)).replaceAll(text, with: bytes("$1")) == text)
    }

    @Test func `of several groups with one name the one that took part counts`() throws {
        #expect(try replace("(?<x>a)|(?P<x>b)", in: "ab", with: "[$x]") == "[a][b]")
    }

    @Test func `replacing each match of a damaged pattern by itself changes nothing`() throws {
        let patterns = damagedCopies(of: Self.matches.map { bytes($0.0) }, count: 3000)
        var accepted = 0
        for (pattern, text) in zip(patterns, damagedCopies(of: [bytes("aab K\né😀")], count: 3000)) {
            guard let regexp = try? Regexp(pattern) else { continue }
            accepted += 1
            #expect(try regexp.replaceAll(text, with: bytes("$0")) == text, "\(pattern)")
        }
        #expect((1..<3000).contains(accepted))
    }
}
